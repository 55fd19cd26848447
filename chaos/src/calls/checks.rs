//! Compares what a cluster shows with what the model expects.

use std::collections::BTreeSet;

use super::model::{Expectation, ExpectedLine, Model};
use super::scenario::{Party, TENANTS, Target, Word, tenant_name};
use super::system::{Charge, LineState, Observation, Remains, SeenLine};

/// A carrier's and a CDR's duration of a call differ by at most this many seconds.
const DURATION_SLACK_S: u64 = 2;

/// A promise that does not hold.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// The name of the check.
    pub check: &'static str,
    pub detail: String,
}

type Check = fn(&Expectation, &Observation) -> Result<(), String>;

/// The checks of each moment. A later one makes sense only if the earlier ones pass.
const CHECKS: [(&str, Check); 11] = [
    ("sip", sip),
    ("status", statuses),
    ("lines", lines),
    ("loop", loops),
    ("audio", audio),
    ("recording", recordings),
    ("display", displays),
    ("blf", blf),
    ("agents", agents),
    ("slots", slots),
    ("explain", explanations),
];

/// The first violation, after the number of checks that have passed. A step with a kill repeats some of its work.
pub(super) fn check(
    expected: &Expectation,
    seen: &Observation,
    has_kill: bool,
) -> Result<(), (usize, Violation)> {
    let checks = CHECKS.iter().enumerate().filter(|(_, (check, _))| !(has_kill && *check == "loop"));
    for (passed, (check, run)) in checks {
        run(expected, seen).map_err(|detail| (passed, Violation { check, detail }))?;
    }
    Ok(())
}

fn require(holds: bool, detail: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(detail()) }
}

fn sip(_: &Expectation, seen: &Observation) -> Result<(), String> {
    seen.errors.first().cloned().map_or(Ok(()), Err)
}

fn explanations(_: &Expectation, seen: &Observation) -> Result<(), String> {
    seen.unexplained.first().cloned().map_or(Ok(()), Err)
}

/// A carrier takes a 5xx or a `Retry-After` as the state of the whole server (RFC 3261 section 21.5.4).
fn statuses(expected: &Expectation, seen: &Observation) -> Result<(), String> {
    for refusal in &seen.refusals {
        let (party, status) = (refusal.party, refusal.status);
        let blames_server = (500..600).contains(&status) || refusal.has_retry_after;
        require(status != 500 && !(party.carrier().is_some() && blames_server), || {
            format!("{party} got {status}")
        })?;
        let named = expected.statuses.iter().find(|(to, _)| *to == party);
        if let Some((_, named)) = named.filter(|(_, named)| !named.contains(&status)) {
            return Err(format!("{party} got {status} instead of one of {named:?}"));
        }
    }
    Ok(())
}

/// The right devices ring and are connected, so no caller is dropped while somebody could answer.
fn lines(expected: &Expectation, seen: &Observation) -> Result<(), String> {
    let parties: BTreeSet<&Party> = expected.lines.keys().chain(seen.lines.keys()).collect();
    let sorted = |mut states: Vec<LineState>| {
        states.sort();
        states
    };
    let differences = parties.into_iter().filter_map(|party| {
        let wanted = sorted(expected.lines.get(party).into_iter().flatten().map(|line| line.state).collect());
        let found = sorted(seen.lines.get(party).into_iter().flatten().map(|line| line.state).collect());
        (wanted != found).then(|| format!("{party} has {found:?} instead of {wanted:?}"))
    });
    let differences: Vec<String> = differences.collect();
    require(differences.is_empty(), || differences.join("; "))
}

/// A loop ends after one round.
fn loops(expected: &Expectation, seen: &Observation) -> Result<(), String> {
    for (party, count) in &seen.diversions {
        let most = expected.diversions.get(party).copied().unwrap_or_default();
        require(*count <= most, || format!("{party} diverted the call {count} times instead of {most}"))?;
    }
    // A call may begin before the loop shows, and a phone tries each node before it accepts a limit.
    let (count, most) = (seen.calls_begun, expected.calls_begun);
    require(count <= 2 * most + 3, || format!("{count} calls began instead of {most}"))
}

fn audio(expected: &Expectation, seen: &Observation) -> Result<(), String> {
    if let Some((listener, speaker)) = seen.hears.difference(&expected.may_hear).next() {
        return Err(format!("{listener} hears {speaker}"));
    }
    if let Some((listener, speaker)) = expected.must_hear.difference(&seen.hears).next() {
        return Err(format!("{listener} does not hear {speaker}"));
    }
    let deaf = expected.hear_music.difference(&seen.hear_music).next();
    deaf.map_or(Ok(()), |party| Err(format!("{party} hears no music on hold")))
}

fn recordings(expected: &Expectation, seen: &Observation) -> Result<(), String> {
    if seen.lacks_recordings {
        return Ok(());
    }
    let voices =
        seen.recordings.iter().flat_map(|(tenant, voices)| voices.iter().map(|party| (*tenant, *party)));
    for (tenant, party) in voices.clone().chain(expected.recordings.keys().copied()) {
        let count = voices.clone().filter(|voice| *voice == (tenant, party)).count();
        let wanted = expected.recordings.get(&(tenant, party)).cloned().unwrap_or(0..=0);
        require(wanted.contains(&count), || {
            format!("{party} is in {count} recordings of {} instead of {}", tenant_name(tenant), wanted.end())
        })?;
    }
    Ok(())
}

fn displays(expected: &Expectation, seen: &Observation) -> Result<(), String> {
    let fits = |wanted: &ExpectedLine, line: &SeenLine| {
        wanted.state == line.state
            && (wanted.shows.is_empty() || wanted.shows.iter().any(|one| one.dialled() == line.shows))
    };
    for (party, wanted) in &expected.lines {
        for line in seen.lines.get(party).into_iter().flatten() {
            require(wanted.iter().any(|wanted| fits(wanted, line)), || {
                let numbers = wanted
                    .iter()
                    .filter(|wanted| wanted.state == line.state)
                    .flat_map(|wanted| &wanted.shows);
                format!(
                    "{party} shows {} instead of {}",
                    line.shows,
                    numbers.map(Target::written).collect::<Vec<_>>().join(" or ")
                )
            })?;
        }
    }
    Ok(())
}

fn blf(expected: &Expectation, seen: &Observation) -> Result<(), String> {
    expected.blf.iter().try_for_each(|(key, wanted)| {
        let shown = seen.blf.get(key);
        require(shown.is_some_and(|shown| wanted.contains(shown)), || {
            format!("the key for {} shows {shown:?} instead of {wanted:?}", key.1)
        })
    })
}

fn agents(expected: &Expectation, seen: &Observation) -> Result<(), String> {
    expected.agents.iter().try_for_each(|(agent, wanted)| {
        let shown = seen.agents.get(agent);
        require(shown == Some(wanted), || format!("agent {agent} is {shown:?} instead of {wanted:?}"))
    })
}

fn slots(expected: &Expectation, seen: &Observation) -> Result<(), String> {
    expected.slots.iter().try_for_each(|(tenant, wanted)| {
        let used = seen.slots.get(tenant).copied().unwrap_or_default();
        require(used == *wanted, || format!("{} uses {used} slots instead of {wanted}", tenant_name(*tenant)))
    })
}

/// The checks after the last call. With a kill, a leg that lasted only until the takeover may be free.
pub(super) fn check_end(model: &Model, remains: &Remains, has_kill: bool) -> Result<(), Violation> {
    let leftovers = require(remains.leftovers.is_empty(), || remains.leftovers.join("; "));
    leftovers.map_err(|detail| Violation { check: "leftovers", detail })?;
    charges(model, remains, has_kill).map_err(|detail| Violation { check: "charges", detail })?;
    let records = require(remains.misrecorded.is_empty(), || remains.misrecorded.join("; "));
    records.map_err(|detail| Violation { check: "records", detail })
}

/// Each leg that a carrier has answered is charged once, for its duration, to the right payer.
fn charges(model: &Model, remains: &Remains, has_kill: bool) -> Result<(), String> {
    let mut open: Vec<&Charge> = remains.charges.iter().collect();
    let mut carried = remains.carried.clone();
    carried.sort_by_key(|(_, seconds)| std::cmp::Reverse(*seconds));
    for (party, seconds) in carried {
        let slack = DURATION_SLACK_S * (1 + u64::from(has_kill));
        let fitting = open
            .iter()
            .enumerate()
            .filter(|(_, charge)| charge.to == party.number() && charge.seconds.abs_diff(seconds) <= slack);
        let Some((at, _)) = fitting.max_by_key(|(_, charge)| charge.seconds) else {
            let is_free = seconds == 0 || (has_kill && seconds <= DURATION_SLACK_S);
            require(is_free, || {
                format!("the call of {seconds} s to {party} is not among the charges {open:?}")
            })?;
            continue;
        };
        let charge = open.remove(at);
        let mut payers = model.payers.iter().filter(|(to, ..)| *to == party).peekable();
        let is_payer = |payer: Option<u16>| payer.is_none_or(|payer| payer.to_string() == charge.payer);
        let is_lost = has_kill && (payers.peek().is_none() || seconds <= DURATION_SLACK_S);
        require(
            is_lost || payers.any(|(_, tenant, payer)| *tenant == charge.tenant && is_payer(*payer)),
            || format!("{} pays for the call to {party}, instead of {:?}", charge.payer, model.payers),
        )?;
    }
    require(open.is_empty(), || format!("no carrier has carried {open:?}"))?;
    TENANTS.into_iter().try_for_each(|tenant| {
        let sum: i64 =
            remains.charges.iter().filter(|charge| charge.tenant == tenant).map(|charge| charge.cost).sum();
        let spent = remains.spent.get(&tenant).copied().unwrap_or_default();
        require(spent == sum, || format!("{} has paid {spent} for CDRs of {sum}", tenant_name(tenant)))
    })
}
