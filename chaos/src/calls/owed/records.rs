//! Compares the records of a call with what its phones have seen.

use tandem_reports::history::{CallOutcome, Callback, OutcomeDetail};
use tandem_state::Cdr;

use super::*;

const CALLER: Party = Party::Pstn(1);

impl Office {
    /// Everybody hangs up. Returns the transcript if the records are wrong about a call that has ended so.
    fn close(mut self, ending: &Ending, to: &str) -> Option<String> {
        self.take(&format!("hangup {CALLER}"));
        for party in self.seen.lines.keys().copied().collect::<Vec<Party>>() {
            self.take(&format!("hangup {party}"));
        }
        self.simulation.remains();
        let faults = self.misrecorded(ending.talks_with.first().copied(), to);
        (!faults.is_empty()).then(|| format!("# {}\n{}", faults.join("; "), self.transcript))
    }

    /// The differences between the records and a call that has reached `talks_with` in the end.
    fn misrecorded(&self, talks_with: Option<Party>, to: &str) -> Vec<String> {
        let history = self.simulation.history(1);
        let [call] = &history[..] else { return vec![format!("the history has {} calls", history.len())] };
        let mut wrong = Vec::new();
        // A conference or a menu is all that its caller has asked for, and another tenant's answer is an answer.
        let is_open =
            talks_with.is_none() && (["141", "+141", "131", "152"].contains(&to) || to.starts_with("+2"));
        let readers = match call.mailbox.as_deref() {
            Some("190") => vec![101, 102, 103, 104],
            own => Vec::from_iter(own.and_then(|own| own.parse().ok())),
        };
        let mwi = BTreeSet::from_iter(readers.into_iter().flat_map(Party::phones_of));
        if self.seen.mwi != mwi || (to.starts_with("vm") && mwi.is_empty()) {
            wrong.push(format!(
                "the message is for {:?}, and the mwi {:?} are lit",
                call.mailbox, self.seen.mwi
            ));
        }
        if !is_open && (call.outcome == CallOutcome::Answered) != talks_with.is_some() {
            wrong.push(format!("the outcome is {:?}", call.outcome));
        }
        if !is_open && call.needs_callback() == talks_with.is_some() {
            wrong.push(format!("it needs a callback: {}", call.needs_callback()));
        }
        let own =
            talks_with.and_then(Party::extension).filter(|number| *number < 200).map(|one| one.to_string());
        if own.is_some() && call.answered_by.as_ref().map(|by| &by.number) != own.as_ref() {
            wrong.push(format!("it was answered by {:?}", call.answered_by));
        }
        if own.is_some() && call.handled_by.last() != own.as_ref() {
            wrong.push(format!("it was handled by {:?}", call.handled_by));
        }
        let queue = self.simulation.queue_stats(121);
        let (queued, answered) = (u32::from(to.ends_with("121")), u32::from(talks_with.is_some()));
        if (queue.offered, queue.answered, queue.missed)
            != (queued, queued * answered, queued * (1 - answered))
        {
            wrong.push(format!("the queue has {queue:?}"));
        }
        wrong
    }
}

#[test]
fn the_history_and_the_queue_tell_what_became_of_a_transferred_caller() {
    let mut wrong = Vec::new();
    for (settings, to) in TARGETS {
        for (how, is_answered) in
            [("blind", true), ("blind", false), ("semi", true), ("semi", false), ("full", true)]
        {
            let mut office = Office::with(settings);
            let kind = match how {
                "blind" => Transfer::Blind,
                "semi" => Transfer::SemiAttended,
                _ => Transfer::Attended,
            };
            office.answers = is_answered;
            let Some(ending) = transfer(&mut office, CALLER, to, kind, "") else { continue };
            wrong.extend(office.close(&ending, to));
        }
    }
    assert_none(&wrong);
}

#[test]
fn the_history_and_the_queue_tell_what_became_of_a_direct_caller() {
    let mut wrong = Vec::new();
    let has_did = |to: &str| to.bytes().all(|b| b.is_ascii_digit()) && to != "131";
    for (settings, to) in TARGETS.iter().filter(|(settings, to)| has_did(to) && !settings.contains("+2")) {
        for (is_answered, fault) in
            [(true, ""), (false, ""), (true, " & kill 3 900"), (false, " & kill 3 900")]
        {
            let mut office = Office::with(settings);
            office.answers = is_answered;
            office.take(&format!("dial {CALLER} +{to}{fault}"));
            let ending = office.answered(CALLER);
            wrong.extend(office.close(&ending, to));
        }
    }
    assert_none(&wrong);
}

#[test]
fn only_a_call_that_reaches_the_callers_network_or_comes_from_the_caller_settles_a_missed_one() {
    for (settings, steps, expected) in [
        ("", "dial 103 p1, answer p1, hangup 103", Some((true, false))),
        ("", "dial 103 p1, hangup 103", Some((false, false))),
        ("", "dial p1 +103, answer 103, hangup 103", Some((true, true))),
        ("", "dial p1 +103, hangup p1", None),
        ("limit 1 1", "dial 101 104, dial 103 p1, hangup 101", None),
    ] {
        let mut office = Office::with(settings);
        ["dial p1 +102", "hangup p1"].into_iter().chain(steps.split(", ")).for_each(|step| office.take(step));
        let history = office.simulation.history(1);
        let mut cdrs = history.iter().flat_map(|call| &call.cdrs);
        let found = cdrs.find_map(|cdr| Callback::of(&history[0], cdr));
        assert_eq!(found.map(|one| (one.is_answered, one.is_by_caller)), expected, "{steps}");
    }
}

#[test]
fn the_blocking_code_takes_the_caller_of_the_call_that_has_just_ended() {
    for (steps, expected) in [
        ("dial p1 +102, hangup p1", Some(CALLER)),
        ("dial p1 +103, pickup 102 103, hangup p1", Some(CALLER)),
        ("dial p1 +103, answer 103, park 103, retrieve 102, hangup 102", Some(CALLER)),
        ("dial p1 +103, answer 103, blind-transfer 103 102, answer 102, hangup p1", Some(CALLER)),
        (
            "dial p1 +103, answer 103, hold 103, dial 103 102, answer 102, attended-transfer 103, hangup p1",
            Some(CALLER),
        ),
        (
            "dial p1 +103, answer 103, hold 103, dial 103 102, semi-attended-transfer 103, answer 102, hangup p1",
            Some(CALLER),
        ),
        ("dial p1 +102, answer 102, dial p3 +102, hangup p1, hangup p3", Some(CALLER)),
        ("dial p1 +102, answer 102, blind-transfer 102 103, answer 103", Some(CALLER)),
        ("dial 103 102, answer 102, hangup 103", None),
        ("dial 102 p1, answer p1, hangup p1", Some(Party::Pstn(2))),
        ("dial-withheld 201 +103, pickup 102 103, hangup 102", None),
    ] {
        let mut office = Office::with("");
        let customer = ["dial p2 +102", "answer 102", "hangup p2"];
        customer.into_iter().chain(steps.split(", ")).for_each(|step| office.take(step));
        assert_eq!(office.simulation.caller_to_block(102), expected.map(Party::number).as_deref(), "{steps}");
    }
}

#[test]
fn each_party_that_a_call_rings_has_one_cdr() {
    let attended = "answer 102, hold 102, dial 102 103, answer 103, attended-transfer 102";
    for (settings, steps, expected) in [
        ("", "answer 102, hangup 102", "101 102 answered"),
        ("", "reject 102", "101 102 unanswered"),
        ("", "redirect 102 103, answer 103, hangup 101", "101 102 unanswered, 101 103 answered"),
        (
            "no-replaces 103",
            &format!("{attended}, wait 1 & kill 2 900, hangup 101"),
            "101 102 answered, 101 103 answered, 102 103 answered",
        ),
    ] {
        let mut office = Office::with(settings);
        ["dial 101 102"].into_iter().chain(steps.split(", ")).for_each(|step| office.take(step));
        let cdrs = office.simulation.history(1).into_iter().flat_map(|call| call.cdrs);
        let status = |cdr: &Cdr| if cdr.answer.is_some() { "answered" } else { "unanswered" };
        let mut cdrs =
            Vec::from_iter(cdrs.map(|cdr| format!("{} {} {}", cdr.from.number, cdr.to.number, status(&cdr))));
        cdrs.sort();
        assert_eq!(cdrs.join(", "), expected, "{steps}");
    }
}

#[test]
fn an_unanswered_call_ends_after_a_minute() {
    let mut office = Office::with("");
    office.take("dial 101 102");
    office.simulation.pass(60_000);
    let history = office.simulation.history(1);
    assert!(
        matches!(&history[0].cdrs[..], [cdr] if cdr.answer.is_none() && (60..=61).contains(&cdr.duration_s)),
        "{history:?}"
    );
}

#[test]
fn a_fax_is_no_missed_call_and_the_wait_for_a_key_is_no_talk() {
    let mut office = Office::with("forward 102 always m102");
    let steps = ["dial p2 +152", "dial p1 +111", "answer m102", "wait 0", "press m102 1", "hangup p1"];
    steps.into_iter().chain(["wait 0"; 6]).for_each(|step| office.take(step));
    let history = office.simulation.history(1);
    assert_eq!((history[0].detail, history[0].needs_callback()), (Some(OutcomeDetail::Fax), false));
    assert_eq!(u64::from(history[1].talk_s), STEP_MS / 1_000);
}
