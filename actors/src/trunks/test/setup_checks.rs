//! The checks whose calls only ring, and so cost nothing.

use tandem_sip::method::Method;
use tandem_state::NodeId;
use tandem_state::config::{ANONYMOUS, Asserts, CallerIn, ForwardedCallerId};
use tandem_switching::features::trunk_test::caller_numbers;

use super::line::{Line, Pair, STEP_TIME};
use super::probe::{Dial, Order, is_same_number};
use super::{Grade, Run, advice};

/// Grades `connect` to `rate`, and returns the nodes whose calls come back. An error says why the rest is skipped.
pub(super) async fn run(run: &mut Run) -> Result<Vec<NodeId>, &'static str> {
    let line = &mut run.line;
    let (mut working, mut failed, mut first) = (Vec::new(), Vec::new(), None);
    line.open().await;
    for node in line.calling_nodes() {
        let pair = line.dial(&[node], line.plain(), first.is_none()).await.pop();
        match pair {
            Some(pair) if pair.back.is_some() => {
                if first.is_none() {
                    first = Some([cancel(line, &pair).await, caller_id(line, &pair)]);
                }
                line.hang_up(&pair).await;
                working.push(node);
            }
            Some(pair) => {
                line.hang_up(&pair).await;
                failed.push((node, Some(pair)));
            }
            None => failed.push((node, None)),
        }
    }
    let grade = connect(line, &working, &failed).await;
    run.grade(grade).await;
    let (Some(grades), Some(node)) = (first, working.first().copied()) else {
        return Err("No call comes back.");
    };
    for grade in grades {
        run.grade(grade).await;
    }
    let grade = privacy(&mut run.line, node).await;
    run.grade(grade).await;
    let grade = forwarding(&mut run.line, node).await;
    run.grade(grade).await;
    if run.line.callers.iter().any(|caller| caller == ANONYMOUS) {
        return Err("Without a caller ID, the test cannot tell its calls from real ones.");
    }
    let grade = rate(&mut run.line, &working).await;
    run.grade(grade).await;
    Ok(working)
}

/// The status with which a call has failed. A challenge counts only here, because Tandem could not meet it.
fn status_of(line: &Line, pair: &Pair) -> Option<(u16, String)> {
    let mut responses = line
        .messages(&pair.out)
        .filter(|seen| !seen.entry.is_sent && *seen.message.method() == Method::Invite);
    let last =
        responses.rfind(|seen| seen.message.status().is_some_and(|status| status >= 200 && status != 487))?;
    Some((last.message.status()?, advice::status_line(&last.message)))
}

/// The outcome of a call that did not come back, as the end of a sentence.
pub(super) fn fate(line: &Line, pair: &Pair) -> String {
    let has = |is_sent: bool| line.messages(&pair.out).any(|seen| seen.entry.is_sent == is_sent);
    match status_of(line, pair) {
        Some((_, status)) => format!("gets {status}"),
        None if has(false) => "is accepted, but does not come back to the DID".to_owned(),
        None if has(true) => "gets no response".to_owned(),
        None => "cannot leave, because the trunk has no free channel or no connection".to_owned(),
    }
}

async fn connect(line: &mut Line, working: &[NodeId], failed: &[(NodeId, Option<Pair>)]) -> Grade {
    let Some((_, first)) = failed.first() else {
        return Grade::Pass(format!(
            "The calls of {} come back to the DID.",
            line.names(working.iter().copied())
        ));
    };
    let describe = |(node, pair): &(NodeId, Option<Pair>)| {
        let fate = pair.as_ref().map_or("cannot be placed".to_owned(), |pair| fate(line, pair));
        format!("The call of {} {fate}.", line.name(*node))
    };
    let detail = failed.iter().map(describe).collect::<Vec<_>>().join(" ");
    let remedy = match (working.first(), first) {
        (_, None) => {
            "Run `tandem doctor`: the node cannot resolve `proxy`, or may not reach carriers.".to_owned()
        }
        (Some(node), _) => format!("The carrier admits only some nodes. {}", advice::source(line, *node)),
        (None, Some(pair)) => find_setting(line, pair).await,
    };
    Grade::Fail {
        detail,
        remedy,
        calls: failed.iter().filter_map(|(_, pair)| pair.clone()).take(2).collect(),
    }
}

/// Repeats a refused call with one other setting at a time, from the node that the carrier is likeliest to admit.
async fn find_setting(line: &mut Line, refused: &Pair) -> String {
    let status = status_of(line, refused).map(|(status, _)| status);
    let is_about_invite =
        status.is_some_and(|status| status >= 400 && !matches!(status, 401 | 402 | 407 | 408 | 488));
    let registered = line.calls.node.cluster.view().trunks.registered_flow(&line.trunk).map(|flow| flow.node);
    let candidates = advice::candidates(&line.trunk).into_iter().filter(|_| is_about_invite);
    for (setting, trunk) in candidates.take(if line.order.is_scheduled { 0 } else { usize::MAX }) {
        let node = registered.unwrap_or(refused.out.node);
        let Some(pair) = line.dial(&[node], Dial { trunk, ..line.plain() }, true).await.pop() else {
            continue;
        };
        line.hang_up(&pair).await;
        if pair.back.is_some() {
            return format!("Set {setting}. A trial call with that setting came back.");
        }
    }
    let has_rung = status.is_none() && line.messages(&refused.out).any(|seen| !seen.entry.is_sent);
    advice::refusal(status.or(has_rung.then_some(404))).to_owned()
}

async fn cancel(line: &mut Line, pair: &Pair) -> Grade {
    line.order(&pair.out, Order::HangUp).await;
    let has_arrived = |line: &Line| {
        pair.back.iter().any(|back| line.messages(back).any(|seen| seen.is_request(&Method::Cancel, false)))
    };
    let has_ended = |line: &Line| line.final_response(&pair.out, 0).is_some();
    line.until(STEP_TIME, |line| (has_arrived(line) && has_ended(line)).then_some(())).await;
    let remedy = "No setting fixes this. Send the ladder to the carrier.";
    match (has_arrived(line), has_ended(line)) {
        (true, true) => Grade::Pass("A CANCEL stops the ringing.".to_owned()),
        (false, _) => Grade::fail("The callee rings on after a CANCEL.", remedy, pair),
        (true, false) => Grade::fail("The carrier does not end a cancelled INVITE with 487.", remedy, pair),
    }
}

/// Also notes the number that the carrier shows, by which the later calls are recognised.
fn caller_id(line: &mut Line, pair: &Pair) -> Grade {
    let (did, Some(back)) = (line.order.did.clone(), &pair.back) else {
        return Grade::Skipped("No call comes back.");
    };
    if back.caller == did {
        return Grade::Pass(format!("The callee sees {did}."));
    }
    let invite = line.messages(back).next().map(|seen| caller_numbers(&seen.message));
    let [in_from, in_pai] = invite.unwrap_or_default().map(|number| is_same_number(&did, &number));
    let remedy = match line.trunk.dialect().caller_in {
        _ if is_same_number(&did, &back.caller) => {
            "Set `country` and `inbound_format` to the way the carrier writes numbers."
        }
        CallerIn::Pai if in_from && back.caller != ANONYMOUS => {
            "That is the network number. Set `caller_in: from`."
        }
        CallerIn::From if in_pai && back.caller != ANONYMOUS => "Set `caller_in: pai`.",
        _ => {
            "The carrier does not pass the caller ID on. Check `caller_format`, `identity_header` and `from_user`, and \
             that the account may present this DID."
        }
    };
    line.callers.extend((!in_from && !in_pai).then(|| back.caller.clone()));
    Grade::fail(format!("The callee sees {}, and not {did}.", back.caller), remedy, pair)
}

async fn ring(line: &mut Line, node: NodeId, dial: Dial) -> Option<Pair> {
    let pair = line.dial(&[node], dial, true).await.pop()?;
    line.hang_up(&pair).await;
    Some(pair)
}

async fn privacy(line: &mut Line, node: NodeId) -> Grade {
    let Some(pair) = ring(line, node, Dial { is_private: true, ..line.plain() }).await else {
        return Grade::Skipped("The call cannot be placed.");
    };
    match &pair.back {
        Some(back) if back.caller == ANONYMOUS => {
            Grade::Pass("The callee does not see a withheld number.".to_owned())
        }
        Some(back) => Grade::fail(
            format!("The callee of a withheld call sees {}.", back.caller),
            "Try another `identity_header`, and ask the carrier to honour `Privacy: id` on the account.",
            &pair,
        ),
        None => Grade::fail(
            format!("A withheld call {}.", fate(line, &pair)),
            "The carrier cannot tell who calls. Set `identity_header: pai`, `from_domain` or `from_user: username`.",
            &pair,
        ),
    }
}

async fn forwarding(line: &mut Line, node: NodeId) -> Grade {
    if line.trunk.shows != ForwardedCallerId::Caller {
        return Grade::Skipped("Forwarded calls show the tenant's own number.");
    }
    // Both are reserved for fiction.
    let caller = if line.order.did.starts_with("+44") { "+447700900123" } else { "+12025550123" };
    let Some(pair) = ring(line, node, Dial { forwarded: Some(caller.to_owned()), ..line.plain() }).await
    else {
        return Grade::Skipped("The call cannot be placed.");
    };
    match (&pair.back, line.trunk.dialect().asserts) {
        (Some(back), _) => {
            Grade::Pass(format!("A call that is forwarded for {caller} shows {}.", back.caller))
        }
        (None, asserts) => Grade::fail(
            format!("A call that is forwarded for {caller} {}.", fate(line, &pair)),
            if asserts == Asserts::Own {
                "Set `shows: own`."
            } else {
                "Set `asserts: own`, or else `shows: own`."
            },
            &pair,
        ),
    }
}

async fn rate(line: &mut Line, nodes: &[NodeId]) -> Grade {
    if line.trunk.channels.is_some_and(|channels| channels < 4) {
        return Grade::Skipped("Two test calls at once need four channels.");
    }
    let two: Vec<NodeId> = nodes.iter().copied().cycle().take(2).collect();
    let pairs = line.dial(&two, line.plain(), false).await;
    for pair in &pairs {
        line.order(&pair.out, Order::HangUp).await;
    }
    for pair in &pairs {
        line.hang_up(pair).await;
    }
    match pairs.iter().find(|pair| pair.back.is_none()) {
        None => Grade::Pass("Two calls that start at once both come back.".to_owned()),
        Some(pair) => Grade::fail(
            format!("One of two calls that start at once {}.", fate(line, pair)),
            "Set `calls_per_second: 1`, and `channels` to the number of calls in the contract.",
            pair,
        ),
    }
}
