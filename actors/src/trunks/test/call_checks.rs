//! The checks of answered calls.

use std::time::Duration;

use tandem_media::processor::TONE_LOST_MS;
use tandem_sip::header::Header;
use tandem_sip::method::Method;
use tandem_state::{ClusterTime, NodeId};

use super::line::{Line, Pair, STEP_TIME, Seen};
use super::probe::{Order, Side, Sighting};
use super::setup_checks::fate;
use super::{Grade, Run, advice};

/// ITU-T E.721 allows this for 95% of national calls.
const POST_DIAL_MAX_MS: u64 = 8_000;
/// The longest silence after a planned move that passes.
const GAP_MAX_MS: u64 = 2_000;
/// A repeated digit shows whether two presses are kept apart.
const DIGITS: &str = "1550#";
/// Past the refresh of a session of 90 s, and past the 32 s after which a gateway ends a call without an ACK.
const SESSION_TIME: Duration = Duration::from_secs(48);
/// The time in which a lost tone is noticed and reported.
const SETTLE_TIME: Duration = Duration::from_millis(500);
const ASK_CARRIER: &str = "No setting fixes this. Send the ladder to the carrier.";
const AUDIO_REMEDY: &str = "Check that the firewall admits the RTP ports, and the node's `rtp.advertise`. \
    Add the carrier's media hosts to `from`.";

/// An answered test call.
struct Talk {
    pair: Pair,
    back: Side,
    /// The time from the INVITE to the carrier's ringing, if it has sent any.
    post_dial_ms: Option<u64>,
    audio: Result<(), &'static str>,
}

/// Grades `post_dial_delay` to `move`. Returns why any further checks are skipped.
pub(super) async fn run(run: &mut Run, nodes: &[NodeId]) -> &'static str {
    let (mut talks, mut byes) = (Vec::new(), Vec::new());
    for (index, node) in nodes.iter().enumerate() {
        let talk = match talk(&mut run.line, *node).await {
            Ok(talk) => talk,
            Err(failure) => {
                run.grade(Grade::Skipped("A call is not answered.")).await;
                run.grade(failure).await;
                return "A call is not answered.";
            }
        };
        // The last call stays up for the further checks.
        if index + 1 < nodes.len() {
            byes.push(bye(&mut run.line, &talk, index % 2 == 0).await);
            run.report(Vec::new()).await;
        }
        talks.push(talk);
    }
    let Some(last) = talks.last() else { return "No call comes back." };
    run.grade(post_dial_delay(&run.line, &talks)).await;
    run.grade(audio(&run.line, &talks)).await;
    let grade = dtmf(&mut run.line, last).await;
    run.grade(grade).await;
    let grade = hold(&mut run.line, last).await;
    run.grade(grade).await;
    let grade = session_timer(&mut run.line, last).await;
    run.grade(grade).await;
    if run.line.is_active(&last.pair.out) {
        byes.push(bye(&mut run.line, last, byes.len() % 2 == 0).await);
    } else {
        run.line.hang_up(&last.pair).await;
    }
    while byes.len() < 2 {
        byes.push(match talk(&mut run.line, last.pair.out.node).await {
            Ok(talk) => bye(&mut run.line, &talk, byes.is_empty()).await,
            Err(failure) => Some(failure),
        });
    }
    let passed = || Grade::Pass("A BYE from either side ends both calls.".to_owned());
    run.grade(byes.into_iter().flatten().next().unwrap_or_else(passed)).await;
    let grade = move_call(&mut run.line, nodes).await;
    run.grade(grade).await;
    ""
}

/// Places a call, answers it, and listens in both directions.
async fn talk(line: &mut Line, node: NodeId) -> Result<Talk, Grade> {
    let pair = line
        .dial(&[node], line.plain(), false)
        .await
        .pop()
        .ok_or(Grade::Skipped("The call cannot be placed."))?;
    let mut post_dial_ms = None;
    if let Some(back) = &pair.back {
        let ringing = |line: &Line| {
            let mut messages = line.messages(&pair.out);
            let sent = messages.next()?.entry.at;
            Some(messages.find(|seen| seen.status(&Method::Invite) > Some(100))?.entry.at.since_ms(sent))
        };
        post_dial_ms = line.until(STEP_TIME, ringing).await;
        line.order(back, Order::Answer).await;
    }
    let status = |line: &Line| line.final_response(&pair.out, 0)?.message.status();
    match (line.until(STEP_TIME, status).await, pair.back.clone()) {
        (Some(200..300), Some(back)) => {
            let audio = hear_both(line, &pair.out, &back).await;
            Ok(Talk { pair, back, post_dial_ms, audio })
        }
        _ => {
            line.hang_up(&pair).await;
            let detail =
                format!("The call of {} that the DID is to answer {}.", line.name(node), fate(line, &pair));
            Err(Grade::fail(detail, "Check `codecs` and `srtp`, and send the ladder to the carrier.", &pair))
        }
    }
}

/// The times at which a call has begun or ceased to hear the other side, in order.
fn tones(line: &Line, side: &Side) -> Vec<(ClusterTime, bool)> {
    let of_side = |sighting: &Sighting| match sighting {
        Sighting::Tone(call, is_heard, at) if *call == side.call => Some((*at, *is_heard)),
        _ => None,
    };
    let mut tones: Vec<_> = line.sightings().iter().filter_map(of_side).collect();
    tones.sort_by_key(|(at, _)| *at);
    tones
}

fn hears(line: &Line, side: &Side) -> bool {
    line.is_active(side) && tones(line, side).last().is_some_and(|(_, is_heard)| *is_heard)
}

async fn hear_both(line: &mut Line, out: &Side, back: &Side) -> Result<(), &'static str> {
    line.until(STEP_TIME, |line| (hears(line, out) && hears(line, back)).then_some(())).await;
    silence(hears(line, out), hears(line, back))
}

fn silence(caller_hears: bool, callee_hears: bool) -> Result<(), &'static str> {
    match (caller_hears, callee_hears) {
        (true, true) => Ok(()),
        (true, false) => Err("the callee hears nothing"),
        (false, true) => Err("the caller hears nothing"),
        (false, false) => Err("neither side hears the other"),
    }
}

fn post_dial_delay(line: &Line, talks: &[Talk]) -> Grade {
    let most_ms = line.trunk.expected.rings_within.map_or(POST_DIAL_MAX_MS, |most| most.0);
    let Some(slowest) = talks.iter().max_by_key(|talk| talk.post_dial_ms.unwrap_or(u64::MAX)) else {
        return Grade::Skipped("No call comes back.");
    };
    match slowest.post_dial_ms {
        Some(ms) if ms <= most_ms => Grade::Pass(format!("The slowest call rings after {ms} ms.")),
        Some(ms) => Grade::fail(
            format!("A call rings after {ms} ms, and not within {most_ms} ms."),
            "Check that the first `proxy` responds. If the delay is usual for this route, raise `expected.rings_within`.",
            &slowest.pair,
        ),
        None => Grade::fail(
            "The carrier passes no 180 or 183 on, so callers hear no ringing.",
            ASK_CARRIER,
            &slowest.pair,
        ),
    }
}

fn audio(line: &Line, talks: &[Talk]) -> Grade {
    let failed = || talks.iter().filter_map(|talk| Some((talk, talk.audio.err()?)));
    let describe = |(talk, fault): (&Talk, &str)| {
        format!(
            "In the call from {} to {}, {fault}.",
            line.name(talk.pair.out.node),
            line.name(talk.back.node)
        )
    };
    match failed().next() {
        Some((talk, _)) => {
            Grade::fail(failed().map(describe).collect::<Vec<_>>().join(" "), AUDIO_REMEDY, &talk.pair)
        }
        None => {
            let nodes = line.names(talks.iter().map(|talk| talk.pair.out.node));
            Grade::Pass(format!("Both sides hear each other in the calls of {nodes}."))
        }
    }
}

async fn dtmf(line: &mut Line, talk: &Talk) -> Grade {
    if talk.audio.is_err() {
        return Grade::Skipped("The call has no audio.");
    }
    for (from, to, who) in [(&talk.pair.out, &talk.back, "callee"), (&talk.back, &talk.pair.out, "caller")] {
        let digits = |line: &Line| -> String {
            let own = line.sightings().iter().filter_map(|sighting| match sighting {
                Sighting::Digit(call, digit) if *call == to.call => Some(digit.as_str()),
                _ => None,
            });
            own.collect()
        };
        line.order(from, Order::Dtmf(DIGITS.to_owned())).await;
        line.until(STEP_TIME, |line| digits(line).ends_with('#').then_some(())).await;
        let received = digits(line);
        if received != DIGITS {
            let remedy =
                "Ask the carrier for RFC 4733 events. Without them, try `dtmf_fallback: inband` or `info`.";
            return Grade::fail(
                format!("The {who} gets \"{received}\" for the digits {DIGITS}."),
                remedy,
                &talk.pair,
            );
        }
    }
    Grade::Pass("DTMF arrives in both directions.".to_owned())
}

/// Gives an order that sends a re-INVITE. An error says what has become of that, as the end of a sentence.
async fn reinvite(line: &mut Line, out: &Side, order: Order) -> Result<(), String> {
    let cseq = line.next_cseq(out);
    line.order(out, order).await;
    accepted(line, out, cseq).await
}

async fn accepted(line: &mut Line, out: &Side, cseq: u32) -> Result<(), String> {
    let response = |line: &Line| line.final_response(out, cseq).map(|seen| seen.message.clone());
    match line.until(STEP_TIME, response).await {
        Some(response) if response.status() < Some(300) => Ok(()),
        Some(response) => Err(format!("gets {}", advice::status_line(&response))),
        None => Err("gets no response".to_owned()),
    }
}

fn in_dialog_failure(line: &Line, talk: &Talk, detail: String) -> Grade {
    Grade::fail(
        detail,
        advice::dialog_hosts(line, &talk.pair).unwrap_or_else(|| ASK_CARRIER.to_owned()),
        &talk.pair,
    )
}

/// Whether the audio that the call had is back.
async fn has_audio_again(line: &mut Line, talk: &Talk) -> Result<(), &'static str> {
    line.pause(SETTLE_TIME).await;
    if talk.audio.is_ok() { hear_both(line, &talk.pair.out, &talk.back).await } else { Ok(()) }
}

async fn hold(line: &mut Line, talk: &Talk) -> Grade {
    for (is_on, what) in [(true, "hold"), (false, "resume")] {
        if let Err(fate) = reinvite(line, &talk.pair.out, Order::Hold(is_on)).await {
            return in_dialog_failure(line, talk, format!("The re-INVITE to {what} the call {fate}."));
        }
        line.pause(SETTLE_TIME).await;
    }
    match has_audio_again(line, talk).await {
        Ok(()) => Grade::Pass("The carrier accepts a hold, and the audio returns after it.".to_owned()),
        Err(fault) => Grade::fail(format!("After a hold, {fault}."), ASK_CARRIER, &talk.pair),
    }
}

async fn session_timer(line: &mut Line, talk: &Talk) -> Grade {
    if line.order.is_quick {
        return Grade::Skipped("It takes 50 s.");
    }
    let out = &talk.pair.out;
    if let Err(fate) = reinvite(line, out, Order::ShortenSession).await {
        return in_dialog_failure(line, talk, format!("A session refresh {fate}."));
    }
    let granted = line.final_response(out, 0).and_then(|seen| seen.message.header(Header::SessionExpires));
    let granted = granted.and_then(|value| value.split(';').next()?.trim().parse::<u32>().ok());
    let cseq = line.next_cseq(out);
    line.until(SESSION_TIME, |line| (!line.is_active(out) || !line.is_active(&talk.back)).then_some(()))
        .await;
    if let Some(refused) = line.final_response(out, cseq).filter(|seen| seen.message.status() >= Some(300)) {
        let detail = format!("A session refresh gets {}.", advice::status_line(&refused.message));
        return in_dialog_failure(line, talk, detail);
    }
    if !line.is_active(out) || !line.is_active(&talk.back) {
        return in_dialog_failure(line, talk, "The carrier ends the call within a minute.".to_owned());
    }
    match (has_audio_again(line, talk).await, granted) {
        (Err(fault), _) => Grade::fail(format!("After a session refresh, {fault}."), ASK_CARRIER, &talk.pair),
        (Ok(()), Some(seconds)) => {
            Grade::Pass(format!("The carrier refreshes a session of {seconds} s, and the call lasts."))
        }
        (Ok(()), None) => Grade::Pass(
            "The carrier accepts a refresh but has no session timer, and the call lasts.".to_owned(),
        ),
    }
}

fn carriers_bye<'a>(line: &'a Line, side: &'a Side) -> Option<&'a Seen> {
    line.messages(side).find(|seen| seen.is_request(&Method::Bye, false))
}

/// Hangs up at one side. Returns the failure, if the other side does not learn of it.
async fn bye(line: &mut Line, talk: &Talk, by_caller: bool) -> Option<Grade> {
    let (from, to, who) = if by_caller {
        (&talk.pair.out, &talk.back, "caller")
    } else {
        (&talk.back, &talk.pair.out, "callee")
    };
    line.order(from, Order::HangUp).await;
    let has_arrived = line.until(STEP_TIME, |line| carriers_bye(line, to).map(drop)).await.is_some();
    let response = line.messages(from).rfind(|seen| seen.status(&Method::Bye) >= Some(200));
    let fate = response.map_or("no response".to_owned(), |seen| advice::status_line(&seen.message));
    line.hang_up(&talk.pair).await;
    let detail = format!("The {who}'s BYE gets {fate}, and the other side stays up.");
    (!has_arrived).then(|| in_dialog_failure(line, talk, detail))
}

/// Moves a call as a takeover would. It begins at a node that does not hold the trunk's source, if there is one.
async fn move_call(line: &mut Line, working: &[NodeId]) -> Grade {
    let holder = line.trunk.source().and(line.last_sender());
    let from = working.iter().copied().min_by_key(|node| Some(*node) == holder);
    let others = line.calling_nodes().into_iter().filter(|node| Some(*node) != from);
    let to = others.min_by_key(|node| (Some(*node) == holder, !working.contains(node)));
    let Some((from, to)) = from.zip(to) else { return Grade::Skipped("No other node takes calls.") };
    let talk = match talk(line, from).await {
        Ok(talk) => talk,
        Err(failure) => return failure,
    };
    let grade = grade_move(line, &talk, to).await;
    line.hang_up(&talk.pair).await;
    grade
}

async fn grade_move(line: &mut Line, talk: &Talk, to: NodeId) -> Grade {
    let (out, (from_name, to_name)) = (&talk.pair.out, (line.name(talk.pair.out.node), line.name(to)));
    let (cseq, began) = (line.next_cseq(out), line.now());
    // A call moves only between two transactions.
    for _ in 0..10 {
        line.order(out, Order::Move(to)).await;
        if line
            .until(SETTLE_TIME, |line| (line.owner(out) == to || line.next_cseq(out) > cseq).then_some(()))
            .await
            .is_some()
        {
            break;
        }
    }
    let fail = |line: &Line, detail: String| {
        let source = || advice::source(line, out.node);
        let routing = advice::dialog_hosts(line, &talk.pair).filter(|advice| !advice.contains("proxy`"));
        Grade::fail(detail, routing.unwrap_or_else(source), &talk.pair)
    };
    if let Err(fate) = accepted(line, out, cseq).await {
        return fail(
            line,
            format!("The re-INVITE that moves the call from {from_name} to {to_name} {fate}."),
        );
    }
    let gap_ms = match audio_gap_ms(line, talk, began).await {
        Ok(gap_ms) if gap_ms <= GAP_MAX_MS => gap_ms,
        fault => {
            let fault =
                fault.map_or_else(str::to_owned, |gap_ms| format!("the audio pauses for {gap_ms} ms"));
            let remedy =
                format!("Ask the carrier to follow a new media address in a re-INVITE. {AUDIO_REMEDY}");
            return Grade::fail(
                format!("After the move from {from_name} to {to_name}, {fault}."),
                remedy,
                &talk.pair,
            );
        }
    };
    let contact = line.final_response(out, cseq).map(|seen| seen.entry.node);
    line.order(&talk.back, Order::HangUp).await;
    match line.until(STEP_TIME, |line| carriers_bye(line, out).map(|seen| seen.entry.node)).await {
        Some(node) if Some(node) == contact => Grade::Pass(format!(
            "The call moves from {from_name} to {to_name} with an audio gap of {gap_ms} ms, and the carrier's BYE \
             arrives at {}.",
            line.name(node)
        )),
        Some(node) => {
            let detail = format!(
                "The carrier accepts the move to {to_name}, but sends its BYE to {}.",
                line.name(node)
            );
            fail(line, detail)
        }
        None => {
            fail(line, format!("The carrier accepts the move to {to_name}, but its BYE does not arrive."))
        }
    }
}

/// The longer of the two sides' silences since `began`. The moved call starts to listen again, so its first tone ends its gap.
async fn audio_gap_ms(line: &mut Line, talk: &Talk, began: ClusterTime) -> Result<u64, &'static str> {
    if talk.audio.is_err() {
        return Err("the call still has no audio");
    }
    line.pause(SETTLE_TIME).await;
    let since =
        |line: &Line, side| tones(line, side).into_iter().filter(|(at, _)| *at >= began).collect::<Vec<_>>();
    let caller_at = |line: &Line| {
        since(line, &talk.pair.out).into_iter().find(|(_, is_heard)| *is_heard).map(|(at, _)| at)
    };
    line.until(STEP_TIME, |line| caller_at(line).filter(|_| hears(line, &talk.back))).await;
    silence(caller_at(line).is_some(), hears(line, &talk.back))?;
    let callee = since(line, &talk.back);
    let lost =
        callee.first().zip(callee.last()).map(|((lost, _), (back, _))| back.since_ms(*lost) + TONE_LOST_MS);
    Ok(caller_at(line).map(|at| at.since_ms(began)).max(lost).unwrap_or(0))
}
