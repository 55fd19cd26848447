//! Checks calls from the caller's side, without the model. Each rule either compares two ways that must end alike, or
//! looks only at the phones.

mod call_centre;
mod generated;
mod impact;
mod queues;
mod reach;
mod records;
mod transfers;

use std::collections::BTreeSet;

use super::scenario::{Party, Scenario};
use super::system::{LineState, Observation, System};
use super::{Mutant, Simulation};

/// Longer than a takeover and a prompt, and shorter than half of any ring time.
const STEP_MS: u64 = 4_000;
/// The phone that answers first, and then transfers.
const RECEPTION: Party = Party::Phone(104);

/// Each kind of target, after the settings that it needs. Lines are separated by commas.
const TARGETS: &[(&str, &str)] = &[
    ("", "102"),
    ("", "+102"),
    ("", "109"),
    ("", "+202"),
    ("", "m102"),
    ("", "vm102"),
    ("", "vm190"),
    ("", "121"),
    ("", "131"),
    ("", "141"),
    ("", "111"),
    ("", "151"),
    ("mailbox m102", "151"),
    ("", "152"),
    ("forward 103 always 151, members 111 101,103", "111"),
    ("", "+211"),
    ("", "+221"),
    ("one-call 102", "102"),
    ("one-call 102", "121"),
    ("one-call 202", "+202"),
    ("dnd 102", "102"),
    ("offline 102", "102"),
    ("forward 102 always 109", "102"),
    ("forward 102 always 103, forward 103 always 104", "102"),
    ("forward 102 always m102", "102"),
    ("forward 102 always vm102", "102"),
    ("forward 102 always +202", "102"),
    ("forward 102 always 122", "102"),
    ("forward 102 no_answer vm102, one-call 102", "102"),
    ("forward 102 busy vm102, one-call 102", "102"),
    ("forward 102 busy 109, dnd 102", "102"),
    ("forward 102 unreachable m102, offline 102", "102"),
    ("redirects 102 109", "102"),
    ("in-turn 111", "111"),
    ("ring-group 111", "111"),
    ("ring-group 111, one-call 102", "111"),
    ("ring-group 111, forward 102 always m102", "111"),
    ("greeting 111", "111"),
    ("greeting 111, one-call 102", "111"),
    ("greeting 111, one-line 102", "111"),
    ("one-line 102", "121"),
    ("greeting 111, in-turn 111, one-call 102", "111"),
    ("greeting 211, one-call 202", "+211"),
    ("ring-mobile 102", "102"),
    ("ring-mobile 102, offline 102", "102"),
    ("ring-mobile 102, offline 102", "121"),
    ("ring-mobile 102, offline 102, offline 103", "111"),
    ("offline 103, queue-overflow 122 102", "122"),
];

fn party_named(name: &str) -> Party {
    Party::all().into_iter().find(|one| one.to_string() == name).unwrap()
}

/// How a call ends for its caller.
#[derive(Debug, PartialEq, Eq)]
struct Ending {
    rung: BTreeSet<Party>,
    is_connected: bool,
    talks_with: BTreeSet<Party>,
}

/// A cluster whose users follow a script.
struct Office {
    simulation: Simulation,
    seen: Observation,
    transcript: String,
    /// A user answers a phone that rings.
    answers: bool,
}

impl Office {
    fn with(settings: &str) -> Office {
        let transcript = settings.replace(", ", "\n") + "\n";
        let simulation = Simulation::new(&transcript.parse::<Scenario>().unwrap().setup, Mutant::None);
        Office { simulation, seen: Observation::default(), transcript, answers: true }
    }

    /// Replaces entries in one of the first tenant's lists.
    fn having(mut self, list: &str, entries: serde_json::Value) -> Office {
        self.transcript += &format!("# {entries}\n");
        self.simulation.configure(serde_json::json!({"tenants": [{"name": "acme", list: entries}]}));
        self
    }

    /// Takes the steps, and returns the parties whose phones then ring.
    fn ringing_after(&mut self, steps: &str) -> String {
        steps.split(", ").for_each(|step| self.take(step));
        assert_eq!([&self.seen.errors[..], &self.seen.unexplained].concat(), [""; 0], "{}", self.transcript);
        let ringing = Party::all().into_iter().filter(|one| self.has(*one, LineState::Ringing));
        Vec::from_iter(ringing.map(|one| one.to_string())).join(" ")
    }

    fn take(&mut self, line: &str) {
        self.transcript += &format!("{line}\n");
        self.simulation.begin(&line.parse::<Scenario>().unwrap().steps[0]).unwrap();
        self.simulation.pass(STEP_MS);
        self.seen = self.simulation.observe();
    }

    fn has(&self, party: Party, state: LineState) -> bool {
        self.seen.lines.get(&party).is_some_and(|lines| lines.iter().any(|line| line.state == state))
    }

    /// The first party whose phone rings takes the call. Returns all of them.
    fn answer(&mut self) -> BTreeSet<Party> {
        // A follow-me first records a name.
        if self.transcript.contains("151") {
            self.take("wait 0");
        }
        let rung =
            BTreeSet::from_iter(Party::all().into_iter().filter(|one| self.has(*one, LineState::Ringing)));
        if let Some(first) = rung.first().filter(|_| self.answers) {
            self.take(&format!("answer {first}"));
            if first.carrier().is_some() || self.transcript.contains("151") {
                self.take(&format!("press {first} 1"));
            }
        }
        rung
    }

    fn ending(&self, caller: Party, rung: BTreeSet<Party>) -> Ending {
        let hears = &self.seen.hears;
        let mutual = hears.iter().filter(|(one, other)| *one == caller && hears.contains(&(*other, *one)));
        let talks_with = mutual.map(|(_, other)| *other).collect();
        Ending { rung, is_connected: self.has(caller, LineState::Connected), talks_with }
    }

    fn answered(&mut self, caller: Party) -> Ending {
        let rung = self.answer();
        self.ending(caller, rung)
    }
}

#[derive(Debug, Clone, Copy)]
enum Transfer {
    Blind,
    SemiAttended,
    Attended,
}

/// `None` if the target refuses the consultation, so that there is nothing to transfer.
fn transfer(office: &mut Office, caller: Party, to: &str, kind: Transfer, fault: &str) -> Option<Ending> {
    office.take(&format!("dial {caller} +104"));
    office.take("answer 104");
    if let Transfer::Blind = kind {
        office.take(&format!("blind-transfer 104 {to}{fault}"));
        return Some(office.answered(caller));
    }
    office.take("hold 104");
    office.take(&format!("dial 104 {to}"));
    let rung = matches!(kind, Transfer::Attended).then(|| office.answer());
    let is_ringing = office.has(RECEPTION, LineState::Calling);
    if !is_ringing && !office.has(RECEPTION, LineState::Connected) {
        return None;
    }
    office.take(&format!("{}attended-transfer 104{fault}", if is_ringing { "semi-" } else { "" }));
    let rung = rung.unwrap_or_else(|| office.answer());
    Some(office.ending(caller, rung))
}

#[track_caller]
fn assert_none(wrong: &[String]) {
    assert!(wrong.is_empty(), "{} calls are wrong:\n\n{}", wrong.len(), wrong.join("\n"));
}

/// Compares each kind of transfer, with these faults in its last step, with a blind one without a fault.
fn compare_transfers(faults: impl Fn(usize) -> Vec<String>) {
    let mut wrong = Vec::new();
    for (nth, (settings, to)) in TARGETS.iter().enumerate() {
        let caller = if nth % 2 == 0 { Party::Pstn(1) } else { Party::Phone(101) };
        let blind = transfer(&mut Office::with(settings), caller, to, Transfer::Blind, "").unwrap();
        if !blind.is_connected {
            wrong.push(format!("# The caller is hung up.\n{settings}\nblind-transfer 104 {to}\n"));
        }
        for kind in [Transfer::Blind, Transfer::SemiAttended, Transfer::Attended] {
            for fault in faults(nth) {
                let mut office = Office::with(settings);
                let ending =
                    transfer(&mut office, caller, to, kind, &fault).filter(|ending| *ending != blind);
                wrong.extend(
                    ending.map(|one| format!("# {one:?}\n# instead of {blind:?}\n{}", office.transcript)),
                );
            }
        }
    }
    assert_none(&wrong);
}

#[test]
fn blind_semi_attended_and_attended_transfers_end_alike() {
    compare_transfers(|_| vec![String::new()]);
}

#[test]
fn a_kill_or_a_drain_changes_no_transfer() {
    compare_transfers(|_| {
        ["kill", "drain"]
            .iter()
            .flat_map(|fault| (1..=3).map(move |node| format!(" & {fault} {node} 900")))
            .collect()
    });
}

#[test]
fn a_kill_changes_no_call_that_rings() {
    let mut wrong = Vec::new();
    for (settings, to) in TARGETS {
        let call = |fault: String| {
            let mut office = Office::with(settings);
            office.take(&format!("dial 101 {to}{fault}"));
            (office.answered(Party::Phone(101)), office.transcript)
        };
        let (plain, _) = call(String::new());
        let others = (1..=3).map(|node| call(format!(" & kill {node} 900"))).filter(|(one, _)| *one != plain);
        wrong.extend(
            others.map(|(one, transcript)| format!("# {one:?}\n# instead of {plain:?}\n{transcript}")),
        );
    }
    assert_none(&wrong);
}

#[test]
fn a_forward_and_a_phones_redirect_end_alike() {
    let mut wrong = Vec::new();
    let plain =
        TARGETS.iter().filter(|(settings, to)| settings.is_empty() && *to != "vm102" && *to != "vm190");
    for to in plain.map(|(_, to)| *to).chain(["vm103"]) {
        for dialled in ["+103", "+112", "+122"] {
            let [forward, redirect] = ["forward 103 always", "redirects 103"].map(|how| {
                let mut office =
                    Office::with(&format!("members 111 101,102, members 112 103,104, {how} {to}"));
                office.take(&format!("dial p1 {dialled}"));
                (office.answered(Party::Pstn(1)), office.transcript)
            });
            // An agent's forward to a queue does not apply, and a phone that redirects cannot ring instead.
            if forward.0 != redirect.0 && !forward.0.rung.contains(&Party::Phone(103)) {
                wrong.push(format!("# {:?}\n# instead of {:?}\n{}", redirect.0, forward.0, redirect.1));
            }
        }
    }
    assert_none(&wrong);
}

#[test]
fn a_mobiles_voicemail_takes_no_call_of_a_group_or_a_queue() {
    let mut wrong = Vec::new();
    let groups = ["", "in-turn 111", "ring-group 111", "ring-group 111, rotating 111", "overflow 111 vm190"];
    for (group, dialled) in groups.map(|group| (group, "+111")).into_iter().chain([("", "+121")]) {
        for diversion in ["forward 102 always", "redirects 102", "offline 102, forward 102 unreachable"] {
            for colleague in ["", "dnd 103", "offline 103"] {
                let mut office =
                    Office::with(&format!("{group}, {colleague}, mailbox m102, {diversion} m102"));
                office.take(&format!("dial p1 {dialled}"));
                if office.seen.hears.contains(&(Party::Mobile(102), Party::Pstn(1))) {
                    wrong.push(office.transcript);
                }
            }
        }
    }
    assert_none(&wrong);
}

#[test]
fn a_setting_that_is_switched_on_and_off_changes_no_call() {
    let mut wrong = Vec::new();
    let toggles = [41, 45, 46, 48, 49, 64].map(|code| [(); 2].map(|()| format!("toggle 102 {code}")));
    let forwards = ["always", "busy", "no_answer", "unreachable"]
        .map(|when| [format!("set-forward 102 {when} 109"), format!("clear-forward 102 {when}")]);
    for (settings, to) in TARGETS.iter().filter(|(settings, _)| !settings.contains("forward 102")) {
        let call = |steps: &[String]| {
            let mut office = Office::with(settings);
            steps.iter().for_each(|step| office.take(step));
            office.take(&format!("dial-withheld 101 {to}"));
            (office.answered(Party::Phone(101)), office.transcript)
        };
        let (plain, _) = call(&[]);
        let others =
            toggles.iter().chain(&forwards).map(|steps| call(steps)).filter(|(one, _)| *one != plain);
        wrong.extend(
            others.map(|(one, transcript)| format!("# {one:?}\n# instead of {plain:?}\n{transcript}")),
        );
    }
    assert_none(&wrong);
}

#[test]
fn the_first_party_of_an_originated_call_hears_that_it_has_failed() {
    for settings in ["dnd 102", "offline 102", "one-line 102"] {
        let mut office = Office::with(settings);
        office.simulation = office.simulation.with_trace();
        ["dial 102 103", "api-originate 104 102", "answer 104"]
            .into_iter()
            .for_each(|step| office.take(step));
        assert!(office.simulation.trace().contains("not-available"), "{settings}");
        assert!(!office.seen.lines.contains_key(&RECEPTION), "{settings}");
    }
}
