//! Rules that hold amid any generated scenario: with its settings and devices, and while its calls go on.

use super::*;
use crate::calls::Generator;
use crate::calls::model::Model;
use crate::calls::scenario::{Action, Setting, Setup};
use crate::seeds::{scaled, seeds};

const SEEDS: u64 = 2_000;

/// Takes the steps of each seed, and then applies the rule, which returns whether it could. Fails on a wrong result.
fn amid_scenarios(rule: impl Fn(&mut Office, &Setup, &Model, &str) -> Result<bool, String>) {
    let (mut wrong, mut applied) = (Vec::new(), 0);
    for seed in seeds(scaled(SEEDS)) {
        let generator = Generator::new(seed);
        let mut simulation = Simulation::new(&generator.setup, Mutant::None);
        let Ok(run) = generator.take_steps(&mut simulation) else { continue };
        let (scenario, model) = (run.scenario().clone(), run.model().clone());
        let seen = simulation.observe();
        let mut office = Office { simulation, seen, transcript: scenario.to_string(), answers: true };
        let node = seed / 3 % 3 + 1;
        let faults = [String::new(), format!(" & kill {node} 900"), format!(" & drain {node} 900")];
        match rule(&mut office, &scenario.setup, &model, &faults[usize::try_from(seed % 3).unwrap()]) {
            Ok(is_applied) => applied += u64::from(is_applied),
            Err(what) => wrong.push(format!("# seed {seed}: {what}\n{}", office.transcript)),
        }
    }
    assert_none(&wrong);
    assert!(10 * applied >= seeds(scaled(SEEDS)).count() as u64, "the rule has applied only {applied} times");
}

impl Office {
    pub(super) fn talk(&self, one: Party, other: Party) -> bool {
        self.seen.hears.contains(&(one, other)) && self.seen.hears.contains(&(other, one))
    }
}

fn require(holds: bool, what: &str) -> Result<(), String> {
    if holds { Ok(()) } else { Err(what.to_owned()) }
}

#[test]
fn an_emergency_call_connects_and_its_callback_rings_the_phone() {
    amid_scenarios(|office, setup, _, fault| {
        let is_idle = |party: &Party| !setup.is_offline(*party) && !office.seen.lines.contains_key(party);
        let idle = Party::all().into_iter().filter(|party| party.extension().is_some()).filter(is_idle);
        // The extension with the most settings.
        let settings = |party: &Party| office.transcript.matches(&format!(" {party} ")).count();
        let Some(by) = idle.max_by_key(settings) else { return Ok(false) };
        office.take(&format!("dial {by} psap{fault}"));
        office.take("answer psap");
        require(office.talk(by, Party::Psap), "the emergency call has no audio")?;
        office.take("hangup psap");
        office.take(&format!("dial psap +{}", by.number()));
        let shows = |line: &crate::calls::system::SeenLine| line.shows == Party::Psap.number();
        let rings = office.seen.lines.get(&by).is_some_and(|lines| lines.iter().any(shows));
        require(rings || setup.redirect(by).is_some(), "the callback does not ring the phone")?;
        Ok(true)
    });
}

#[test]
fn a_handover_takes_the_conversation_to_a_person_and_never_to_a_mailbox() {
    amid_scenarios(|office, setup, model, fault| {
        let pairs = office.seen.hears.iter().copied().filter(|(one, other)| office.talk(*one, *other));
        let mut movable = pairs.filter_map(|(by, other)| Some((by, other, Party::Mobile(by.extension()?))));
        let Some((by, other, mobile)) = movable.find(|(by, _, mobile)| {
            let is_free = !office.seen.lines.contains_key(mobile) && setup.forwards_back(*mobile).is_none();
            is_free && !by.is_pbx() && model.allows(&Action::ToggleRecording { by: *by })
        }) else {
            return Ok(false);
        };
        office.take(&format!("handover {by}"));
        require(office.talk(by, other), "the conversation stops while the mobile rings")?;
        if setup.has(&Setting::Mailbox { of: mobile }) {
            return Ok(true);
        }
        office.take(&format!("answer {mobile}"));
        office.take(&format!("press {mobile} 1"));
        office.take(&format!("wait 0{fault}"));
        require(
            office.talk(mobile, other) && !office.talk(by, other),
            "the mobile has not got the conversation",
        )?;
        Ok(true)
    });
}
