//! Renders a call's outputs as transcript lines.

use tandem_media::plan::{Carries, EndPlan, MediaPlan, NodePlan};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::config::Taken;
use tandem_state::{Attempt, CallChange, Command, LegRecord};

use crate::call::Chore;
use crate::features::Request;

/// Headers that a transcript shows, in this order.
const SHOWN: [Header<'static>; 18] = [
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
        );
        let dull = matches!(header, Header::Allow | Header::ContentType | Header::MaxForwards);
        for value in message.headers(header).filter(|_| always || (whole && !dull)) {
            lines.push(format!("  {}: {value}", header.as_str()));
        }
    }
    let body = message.body_text().unwrap_or_default();
    let sdp = message.has_body_of("application/sdp");
    let telling =
        |line: &&str| !sdp || ["o=", "c=", "m="].iter().any(|p| line.starts_with(p)) || is_direction(line);
    lines.extend(body.lines().filter(telling).map(|line| format!("  | {line}")));
    lines
}

fn is_direction(line: &str) -> bool {
    matches!(line, "a=sendrecv" | "a=sendonly" | "a=recvonly" | "a=inactive")
}

pub(super) fn plan(plan: &MediaPlan) -> String {
    let ends: Vec<String> = plan.ends.iter().map(end).collect();
    let watched = if plan.watch_silence { ", silence is watched" } else { "" };
    let nodes: String = plan.nodes.iter().map(node).collect();
    let pairs: Vec<String> = ends.chunks(2).map(|pair| pair.join(" <> ")).collect();
    format!("media {}{nodes}{watched}", pairs.join(" and "))
}

fn node(node: &NodePlan) -> String {
    match node {
        NodePlan::Player { clip: Some(clip), .. } => {
            let names: Vec<&str> = clip.sounds.iter().map(|sound| sound.name.as_str()).collect();
            format!(", plays {}{}", names.join(" and "), if clip.repeats { " again and again" } else { "" })
        }
        NodePlan::Player { clip: None, .. } => ", plays silence".to_owned(),
        NodePlan::Wired { t38: Some(_), .. } => ", faxes by T.38".to_owned(),
        NodePlan::Digits { .. } => String::new(),
        NodePlan::Recorder { .. } | NodePlan::Conversation { .. } => ", records".to_owned(),
        NodePlan::Transcoder { from, to } => format!(", transcodes {} to {}", from.0, to.0),
        NodePlan::Wired { .. } => ", speaks to a machine".to_owned(),
        NodePlan::Seat { room, says, .. } => format!(", sits in {}, says {says:?}", room.0),
    }
}

fn end(end: &EndPlan) -> String {
    let remote = end.remote.map_or("?".to_owned(), |remote| remote.to_string());
    let way = match (end.may_send, end.may_receive) {
        (true, true) => "",
        (true, false) => " only sends",
        (false, true) => " only receives",
        (false, false) => " is silent",
    };
    let what = if end.carries == Carries::Datagrams { " fax" } else { "" };
    let keepalive = if end.keepalive.is_some() { " with keep-alives" } else { "" };
    format!("{}={remote}{what}{way}{keepalive}", end.end.0)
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
    let note = change.note.map(|note| format!("note {note:?}"));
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
    let held = if leg.held { " held" } else { "" };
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
pub(super) fn chore(chore: &Chore) -> String {
    match chore {
        Chore::Propose { what, command } => {
            format!("propose {what:?}: {}", self::command(command))
        }
        Chore::Seek(wanted) => match wanted.instead_of {
            None => format!("seek {}", wanted.to.join(", ")),
            Some((_, leg)) => format!("seek who talks to {leg}"),
        },
        Chore::OpenEnds(count) => format!("open {count} ends"),
        Chore::SetMedia(of) => plan(of),
        Chore::Record { taken, .. } => match &**taken {
            Taken::Message(message) => {
                format!("record for {}: message of {}", message.extension, message.from)
            }
            Taken::Call(recording) => {
                let parties: Vec<&str> = recording.parties.iter().map(|one| one.number.as_str()).collect();
                format!("record {}", parties.join(" and "))
            }
        },
        Chore::Recorded(_) => "recorded".into(),
        Chore::RecordName => "record the caller's name".into(),
        Chore::Question { question, .. } => {
            format!("ask {} with {:?}", question.url, question.values)
        }
        Chore::Feature(request) => feature(request),
        Chore::Fax(fax) if fax.sends.is_empty() => format!("take a fax for {}", fax.of),
        Chore::Fax(fax) => format!("fax {}", fax.sends),
        Chore::CloseMedia => "close media".into(),
        Chore::LeaveMedia => "leave media".into(),
        Chore::PassOnHangUp(cause) => format!("pass on the hang-up: {cause:?}"),
        Chore::Avoid(address) => format!("avoid: {address}"),
        Chore::Forget(leg) => format!("forget {leg}"),
        Chore::Send { message, .. } => message.method().as_str().to_owned(),
    }
}

fn feature(request: &Request) -> String {
    match request {
        Request::ListVoicemail(of) => format!("look for messages of {of}"),
        Request::UpdateVoicemail { id, is_deleted: true } => format!("message {id} is deleted"),
        Request::UpdateVoicemail { id, is_deleted: false } => format!("message {id} was heard"),
        Request::QueueStatus(name) => format!("look up the position in queue {name}"),
        Request::ChangeSetting(setting) => format!("change the setting {setting:?}"),
        Request::JoinConference { room, pin, .. } => format!("ask for admission to {room} with PIN {pin:?}"),
        Request::ControlConference(order) => format!("control the conference: {order:?}"),
        Request::Monitor { target, .. } => format!("find the call of {target} to monitor"),
        Request::ToggleRecording { extension } => format!("{extension} toggles the recording"),
    }
}
