//! Renders a call's outputs as transcript lines.

use tandem_media::plan::{EndPlan, MediaKind, MediaPlan, ProcessorPlan};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::config::StoredAudio;
use tandem_state::{Attempt, CallChange, Command, LegRecord};

use crate::call::Effect;
use crate::features::Request;

/// Headers that a transcript shows, in this order.
const SHOWN: [Header<'static>; 20] = [
    Header::Via,
    Header::Route,
    Header::From,
    Header::To,
    Header::CallId,
    Header::CSeq,
    Header::Require,
    Header::RSeq,
    Header::RAck,
    Header::ProxyAuthorization,
    Header::Contact,
    Header::MaxForwards,
    Header::Expires,
    Header::SessionExpires,
    Header::MinSe,
    Header::Reason,
    Header::RetryAfter,
    Header::Unsupported,
    Header::Allow,
    Header::ContentType,
];

/// Renders the start line, the relevant headers and the significant SDP lines.
pub(super) fn message(message: &Message, whole: bool) -> Vec<String> {
    let text = String::from_utf8_lossy(message.bytes()).into_owned();
    let mut lines = vec![text.lines().next().unwrap_or_default().to_owned()];
    for header in SHOWN {
        let always = matches!(
            header,
            Header::CSeq
                | Header::ProxyAuthorization
                | Header::Reason
                | Header::RetryAfter
                | Header::Unsupported
                | Header::MinSe
        );
        let is_irrelevant = matches!(header, Header::Allow | Header::ContentType | Header::MaxForwards);
        for value in message.headers(header).filter(|_| always || (whole && !is_irrelevant)) {
            lines.push(format!("  {}: {value}", header.as_str()));
        }
    }
    // The identity in a 200 is left out unless it is asked for, because nearly every transcript has one.
    let connected =
        message.header(Header::PAssertedIdentity).filter(|_| *message.method() == Method::Update || whole);
    lines.extend(connected.map(|identity| format!("  P-Asserted-Identity: {identity}")));
    let body = message.body_text().unwrap_or_default();
    let sdp = message.has_body_of("application/sdp");
    let significant =
        |line: &&str| !sdp || ["o=", "c=", "m="].iter().any(|p| line.starts_with(p)) || is_direction(line);
    lines.extend(body.lines().filter(significant).map(|line| format!("  | {line}")));
    lines
}

fn is_direction(line: &str) -> bool {
    matches!(line, "a=sendrecv" | "a=sendonly" | "a=recvonly" | "a=inactive")
}

pub(super) fn plan(plan: &MediaPlan) -> String {
    let ends: Vec<String> = plan.ends.iter().map(end).collect();
    let watched = if plan.detect_media_timeout { ", silence is watched" } else { "" };
    let nodes: String = plan.processors.iter().map(node).collect();
    let pairs: Vec<String> = ends.chunks(2).map(|pair| pair.join(" <> ")).collect();
    format!("media {}{nodes}{watched}", pairs.join(" and "))
}

/// Renders a plan with one more line for each end: its source, its payload types, and its DTMF.
pub(super) fn plan_in_detail(of: &MediaPlan) -> Vec<String> {
    let details = |end: &EndPlan| {
        let source = of.source_of(end.end).map_or_else(|| "nobody".to_owned(), |source| source.0.to_string());
        let mut line = format!("  {} hears {source}", end.end.0);
        for payload in &end.payloads {
            let direction = if payload.is_receive_only { " inbound only" } else { "" };
            line.push_str(&format!(", {} is {}{direction}", payload.number, payload.codec.name));
        }
        line.extend(end.dtmf_payload_type.map(|number| format!(", reports digits of {number}")));
        line.extend(end.outgoing_dtmf.as_ref().map(|dtmf| {
            format!(", gets digits {} as {} {}", dtmf.latest, dtmf.payload.codec.name, dtmf.payload.number)
        }));
        line
    };
    [plan(of)].into_iter().chain(of.ends.iter().map(details)).collect()
}

fn node(node: &ProcessorPlan) -> String {
    match node {
        ProcessorPlan::TestTone { to, sends_hz, .. } => format!(", sends {sends_hz} Hz to {}", to.0),
        ProcessorPlan::Filler { from, to, clip, resumes } => {
            let until = if *resumes { "" } else { " until then" };
            let names = clip.iter().flat_map(|clip| &clip.segments).map(|segment| segment.name.as_str());
            format!(
                ", passes {} to {} or plays {}{until}",
                from.0,
                to.0,
                names.collect::<Vec<_>>().join(" and ")
            )
        }
        ProcessorPlan::Player { clip: Some(clip), .. } => {
            let names: Vec<&str> = clip.segments.iter().map(|source| source.name.as_str()).collect();
            format!(", plays {}{}", names.join(" and "), if clip.repeats { " again and again" } else { "" })
        }
        ProcessorPlan::Player { clip: None, .. } => ", plays silence".to_owned(),
        ProcessorPlan::External { t38: Some(_), .. } => ", faxes by T.38".to_owned(),
        ProcessorPlan::DtmfDetector { .. } => String::new(),
        ProcessorPlan::Stream(_) => ", streams".to_owned(),
        ProcessorPlan::Recorder { .. } | ProcessorPlan::CallRecorder { .. } => ", records".to_owned(),
        ProcessorPlan::Transcoder { from, to } => format!(", transcodes {} to {}", from.0, to.0),
        ProcessorPlan::External { .. } => ", speaks to a machine".to_owned(),
        ProcessorPlan::Participant { conference, says, .. } => {
            format!(", sits in {}, says {says:?}", conference.0)
        }
    }
}

fn end(end: &EndPlan) -> String {
    let remote = end.remote.map_or("?".to_owned(), |remote| remote.to_string());
    let direction = match (end.may_send, end.may_receive) {
        (true, true) => "",
        (true, false) => " only sends",
        (false, true) => " only receives",
        (false, false) => " is silent",
    };
    let what = if end.carries == MediaKind::Datagrams { " fax" } else { "" };
    let keepalive = if end.keepalive.is_some() { " with keep-alives" } else { "" };
    format!("{}={remote}{what}{direction}{keepalive}", end.end.0)
}

pub(super) fn command(command: &Command) -> String {
    match command {
        Command::CreateCall { call, .. } => {
            format!("CreateCall {} to {}: {}", call.from.number, call.to.number, change(&call.change))
        }
        Command::Checkpoint { change: it, .. } => format!("Checkpoint: {}", change(it)),
        Command::MoveCall { to, change: it, .. } => format!("MoveCall to node {}: {}", to.0, change(it)),
        Command::EndCall { change: it, .. } => format!("EndCall: {}", change(it)),
        Command::RefuseCall { node_epoch, refused } => {
            let under = if node_epoch.0 == 1 { String::new() } else { format!(" under epoch {node_epoch}") };
            format!("RefuseCall {} to {}: {:?}{under}", refused.from.number, refused.to.number, refused.cause)
        }
        other => format!("{other:?}"),
    }
}

fn change(change: &CallChange) -> String {
    let phase = change.phase.map(|phase| format!("{phase:?}"));
    let note = change.event.map(|note| format!("note {note:?}"));
    let legs = change.legs.iter().map(leg);
    let attempts = change.attempts.iter().map(attempt);
    let step = change.program.as_ref().map(|program| match (&*program.flow, program.path.last()) {
        ("", _) | (_, None) => "no flow".to_owned(),
        (flow, Some(step)) => format!("{flow} at {}", step.id),
    });
    let longer = change.paid_s.iter().map(|(number, paid_s)| format!("attempt {number} paid for {paid_s} s"));
    let parts = phase.into_iter().chain(step).chain(note).chain(legs).chain(attempts).chain(longer);
    let parts: Vec<String> = parts.collect();
    parts.join("; ")
}

fn leg(leg: &LegRecord) -> String {
    let held = format!("{}{}", if leg.held { " held" } else { "" }, super::control::show(&leg.control()));
    let answered = leg.answered.map(|at| format!(" answered {}", at.0)).unwrap_or_default();
    let codec = if leg.media.codec.is_empty() { String::new() } else { format!(" {}", leg.media.codec) };
    let cseq = (leg.dialog.local_cseq, leg.dialog.remote_cseq);
    format!("leg {} cseq {cseq:?}{answered}{held}{codec}", leg.id)
}

fn attempt(attempt: &Attempt) -> String {
    let answer = attempt.answer.map(|at| format!(" answered {}", at.0)).unwrap_or_default();
    let end =
        attempt.end.as_ref().map(|end| format!(" ended {} {:?}", end.at.0, end.cause)).unwrap_or_default();
    let paid = attempt.charge.as_ref().map(|charge| format!(" paid for {} s", charge.paid_s));
    format!("attempt {} from {}{answer}{end}{}", attempt.number, attempt.start.0, paid.unwrap_or_default())
}

/// Renders an effect that a call requests from its node.
pub(super) fn effect(effect: &Effect) -> String {
    match effect {
        Effect::Propose { kind, command } => {
            format!("propose {kind:?}: {}", self::command(command))
        }
        Effect::ResolveTargets(wanted) => match wanted.replaces_leg {
            None => format!("seek {}", wanted.to.join(", ")),
            Some((_, leg)) => format!("seek who talks to {leg}"),
        },
        Effect::OpenEnds(count) => format!("open {count} ends"),
        Effect::OpenPort(end) => format!("open another port for end {}", end.0),
        Effect::SetMedia(of) => plan(of),
        Effect::Record { metadata, .. } => match &**metadata {
            StoredAudio::Message(message) => {
                format!("record for {}: message of {}", message.extension, message.from)
            }
            StoredAudio::Greeting(greeting) => format!("record the greeting {}", greeting.file.name),
            StoredAudio::Call(recording) => {
                let parties: Vec<&str> = recording.parties.iter().map(|one| one.number.as_str()).collect();
                format!("record {}", parties.join(" and "))
            }
        },
        Effect::RecordingEnded(_) => "recorded".into(),
        Effect::RecordingAbandoned(_) => "recording abandoned".into(),
        Effect::RecordName => "record the caller's name".into(),
        Effect::StreamDigit(digit) => format!("pass {digit} to the bot"),
        Effect::Webhook { webhook, .. } => {
            format!("ask {} with {:?}", webhook.url, webhook.values)
        }
        Effect::Feature(request) => feature(request),
        Effect::Fax(fax) if fax.sends.is_empty() => format!("take a fax for {}", fax.of),
        Effect::Fax(fax) => format!("fax {}", fax.sends),
        Effect::CloseMedia => "close media".into(),
        Effect::CloseMediaAfterHandover => "leave media".into(),
        Effect::MoveElsewhere => "move to another node".into(),
        Effect::EndMonitoring(_) => "end the monitoring".into(),
        Effect::HangUpConsultation(_) => "hang up the consultation call".into(),
        Effect::CountPackets(end) => format!("count the packets of end {}", end.0),
        Effect::ForwardHangUp(cause) => format!("pass on the hang-up: {cause:?}"),
        Effect::AvoidAddress(address) => format!("avoid: {address}"),
        Effect::TakeoverRefused(trunk) => format!("takeover refused: {trunk}"),
        Effect::TestDigit(digit) => format!("test digit: {digit}"),
        Effect::Emergency(call) => format!("report emergency call: {:?}", call.failure),
        Effect::Push(push) => format!("push to {}: {} {}", push.leg, push.from.number, push.from.name),
        Effect::UnregisterLeg(leg) => format!("forget {leg}"),
        Effect::Send { message, .. } => message.method().as_str().to_owned(),
    }
}

fn feature(request: &Request) -> String {
    match request {
        Request::ListVoicemail { mailbox, .. } => format!("look for messages of {mailbox}"),
        Request::Mailbox { request, .. } => format!("ask the mailbox: {request:?}"),
        Request::UpdateVoicemail { id, is_deleted: true } => format!("message {id} is deleted"),
        Request::UpdateVoicemail { id, is_deleted: false } => format!("message {id} was heard"),
        Request::FindExtension(search) => format!("search the extensions for {search:?}"),
        Request::RingTurn(wanted) => format!("ask the ring group {} for a turn", wanted.group),
        Request::QueueStatus(name, _) => format!("look up the position in queue {name}"),
        Request::LookUp { lookup, caller } => format!("look up {lookup:?} for {caller}"),
        Request::ChangeSetting { setting, .. } => format!("change the setting {setting:?}"),
        Request::JoinConference { conference, pin, .. } => {
            format!("ask for admission to {conference} with PIN {pin:?}")
        }
        Request::ControlConference(order) => format!("control the conference: {order:?}"),
        Request::Monitor { target, .. } => format!("find the call of {target} to monitor"),
        Request::ToggleRecording { extension } => format!("{extension} toggles the recording"),
        Request::InspectLinks { numbers, .. } => format!("inspect the links to {}", numbers.join(", ")),
        Request::HandOver { extension, .. } => format!("{extension} asks for its mobile"),
    }
}
