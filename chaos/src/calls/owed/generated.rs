//! Rules that hold amid any generated scenario: with its settings and devices, and while its calls go on.

use serde_json::{Value, json};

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

/// For each feature: the extension's settings, those of queue 122, the steps, and who then talks with the PSTN party.
/// `E` stands for the extension, and `P` for that party. `N` is its number.
const FEATURES: [[&str; 4]; 14] = [
    [r#""ring_mobile": true"#, "", "dial P +E, answer mE, press mE 1", "mE"],
    [r#""ring_mobile": true"#, r#""agents": ["E"]"#, "dial P +122, answer mE, press mE 1", "mE"],
    [r#""do_not_disturb": true"#, "", "from-mobile, answer mE, press mE 1, answer P", "mE"],
    [r#""forward": {"always": "voicemail"}, "forward_except": ["N"]"#, "", "dial P +E, answer E", "E"],
    [r#""forward_internal": {"always": "voicemail"}"#, "", "dial P +E, answer E", "E"],
    [r#""call_barring": ["deny N"]"#, "", "dial E P, wait 0, dial P +E, answer E", "E"],
    ["", r#""unstaffed": {"extension": "E"}"#, "dial P +122, answer E", "E"],
    ["", "", "dial P +E, answer E, dtmf-transfer E mE, answer mE, hangup E", "mE"],
    ["", "", "dial P +E, answer E, dtmf-transfer E mE, answer mE, hangup mE", "E"],
    [r#""call_barring": ["deny +447X."]"#, "", "dial P +E, answer E, dtmf-transfer E mE", "E"],
    [
        "",
        r#""longest_wait": "5s""#,
        "dial P +E, answer E, blind-transfer E 122, wait 0, wait 0, answer E",
        "E",
    ],
    [
        r#""ring_mobile": true"#,
        r#""agents": ["E"], "exit_key": "0", "exit": {"extension": "E"}"#,
        "dial P +122, press P 0, answer E",
        "E",
    ],
    ["", r#""exit_key": "0", "exit": {"extension": "E"}"#, "dial P +122, press P 0, answer E", "E"],
    [
        "",
        r#""agents": ["E"], "survey": "enter-number", "wrap_up": "0s""#,
        "dial P +122, answer E, hangup E, press P 5, dial P +122, answer E",
        "E",
    ],
];

#[test]
fn the_features_of_queues_and_mobiles_connect_their_callers() {
    amid_scenarios(|office, setup, _, fault| {
        // A call that still looks for a party could take the chosen ones, so only the conversations go on.
        let seeker = |office: &Office| {
            let talks = |party: Party| {
                office.seen.hears.iter().any(|(one, other)| *one == party && office.talk(*one, *other))
            };
            let mut all = office
                .seen
                .lines
                .iter()
                .filter(|(party, lines)| lines.len() > 1 || !talks(**party))
                .map(|(party, _)| *party);
            all.next().map(|party| {
                format!("{} {party}", if office.has(party, LineState::Ringing) { "reject" } else { "hangup" })
            })
        };
        for _ in 0..10 {
            seeker(office).into_iter().for_each(|step| office.take(&step));
        }
        // A conference that was transferred to the queue waits there without a phone that could hang up.
        if seeker(office).is_some() || office.simulation.waiting_callers(122) > 0 {
            return Ok(false);
        }
        let is_free = |party: &Party| {
            let is_plain = !setup.is_offline(*party)
                && setup.redirect(*party).is_none()
                && setup.forwards_back(*party).is_none();
            is_plain && !setup.has(&Setting::Mailbox { of: *party }) && !office.seen.lines.contains_key(party)
        };
        let is_idle = |of: &u16| {
            office.seen.agents.get(of).is_none_or(|state| *state == crate::calls::system::AgentState::Idle)
        };
        let of = [102, 103, 104]
            .into_iter()
            .filter(is_idle)
            .find(|of| [Party::Phone(*of), Party::Mobile(*of)].iter().all(is_free));
        let parties = of.zip((1..=3).map(Party::Pstn).find(is_free));
        let is_limited = setup.0.iter().any(|one| matches!(one, Setting::Limit { .. }));
        let Some((of, outside)) = parties.filter(|_| !is_limited) else { return Ok(false) };
        let [own, queue, steps, taker] = FEATURES[office.transcript.len() % FEATURES.len()].map(|text| {
            text.replace('E', &of.to_string())
                .replace('P', &outside.to_string())
                .replace('N', &outside.number())
        });
        let [mut own, mut queue] =
            [own, queue].map(|fields| serde_json::from_str::<Value>(&format!("{{{fields}}}")).unwrap());
        (own["number"], own["mobile"]) = (of.to_string().into(), Party::Mobile(of).number().into());
        (own["srtp"], queue["name"]) = (setup.has_srtp(Party::Phone(of)).into(), "n122".into());
        own["forward"] = own["forward"].as_object().cloned().unwrap_or_default().into();
        own["do_not_disturb"] = (own["do_not_disturb"] == true).into();
        queue["agents"] = queue["agents"].as_array().cloned().unwrap_or_default().into();
        office.transcript += &format!("# {own} {queue}\n");
        let (codes, shares) = (json!({"codes": {"attended_transfer": "*2"}}), json!({"voicemail": 1}));
        let tenant = json!({"name": "acme", "extensions": [own], "queues": [queue], "feature_codes": codes, "shares": shares});
        office.simulation.configure(json!({"tenants": [tenant]}));
        for step in steps.split(", ") {
            if step == "from-mobile" {
                office.simulation.originate(of, outside.number(), true);
            }
            office.take(&step.replace("from-mobile", "wait 0"));
        }
        office.take(&format!("wait 0{fault}"));
        let is_single = office.seen.lines.get(&outside).is_some_and(|lines| lines.len() == 1);
        require(is_single && office.talk(outside, party_named(&taker)), "the caller is not connected")?;
        Ok(true)
    });
}
