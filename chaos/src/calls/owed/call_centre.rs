//! Generates the shifts of a call centre, and compares its reports with what the phones have seen.

use std::collections::BTreeMap;

use serde_json::json;
use tandem_reports::queues::QueuesBy;

use super::*;
use crate::seeds::{scaled, seeds};
use crate::world::Random;

const SEEDS: u64 = 1_500;
const STEPS: u64 = 40;
const CALLERS: [Party; 3] = [Party::Pstn(1), Party::Pstn(2), Party::Pstn(3)];
const AGENTS: [u16; 2] = [102, 103];
/// Halfway between two steps.
const ANSWER_WITHIN_MS: u64 = 10_500;
const WRAP_UP_S: u64 = 3;

/// The numbers that a supervisor with a stopwatch would note.
#[derive(Debug, Default)]
struct Notes {
    waits_ms: Vec<u64>,
    abandons_ms: Vec<u64>,
    missed: u32,
    talk_ms: u64,
    available_ms: u64,
    pause_ms: u64,
    scores: Vec<u32>,
}

struct Shift {
    office: Office,
    now_ms: u64,
    /// Since when each caller has waited.
    waiting: BTreeMap<Party, u64>,
    /// The agent of each caller who talks, or hears the survey.
    served: BTreeMap<Party, u16>,
    paused: BTreeSet<u16>,
    logged_out: BTreeSet<u16>,
    in_dnd: BTreeSet<u16>,
    /// An agent who has rejected a call is skipped until this time, after so many misses in a row.
    skipped_until_ms: BTreeMap<u16, (u64, u32)>,
    /// By agent. The callers who gave up are under 0.
    notes: BTreeMap<u16, Notes>,
}

impl Shift {
    fn new() -> Shift {
        let queue = json!({"name": "n121", "agents": ["102", "103"], "ring": "10m", "survey": "enter-number",
            "wrap_up": format!("{WRAP_UP_S}s"), "answer_within": format!("{ANSWER_WITHIN_MS}ms")});
        let office = Office::with("").having("queues", json!([queue, {"name": "n122", "agents": []}]));
        let (now_ms, waiting, served, paused, logged_out, in_dnd, skipped_until_ms, notes) =
            Default::default();
        Shift { office, now_ms, waiting, served, paused, logged_out, in_dnd, skipped_until_ms, notes }
    }

    fn possible_steps(&self) -> Vec<String> {
        let (office, mut steps) = (&self.office, Vec::new());
        for caller in CALLERS {
            let is_surveyed =
                self.served.get(&caller).is_some_and(|agent| !office.talk(caller, Party::Phone(*agent)));
            match office.seen.lines.contains_key(&caller) {
                false => steps.extend([format!("dial {caller} +121"), format!("dial {caller} +121")]),
                true if is_surveyed => {
                    return Vec::from_iter(
                        (1..=5)
                            .map(|key| format!("press {caller} {key}"))
                            .chain([format!("hangup {caller}")]),
                    );
                }
                true => steps.push(format!("hangup {caller}")),
            }
        }
        for agent in AGENTS {
            let words: &[&str] = match office.seen.lines.get(&Party::Phone(agent)).map(|lines| lines[0].state)
            {
                Some(LineState::Ringing) => &["answer _", "answer _", "answer _", "answer _", "reject _"],
                Some(_) => &["hangup _", "hangup _"],
                None if self.paused.contains(&agent) => &["toggle _ 45"; 2],
                None if self.logged_out.contains(&agent) => &["toggle _ 46121"; 2],
                None if self.in_dnd.contains(&agent) => &["toggle _ 41"; 2],
                None => &["toggle _ 45", "toggle _ 46121", "toggle _ 41"],
            };
            steps.extend(words.iter().map(|step| step.replace('_', &agent.to_string())));
        }
        steps
    }

    fn take(&mut self, step: &str, fault: &str) {
        let (began_ms, clock_ms) = (self.now_ms, self.office.simulation.now().cluster);
        self.office.take(&format!("{step}{fault}"));
        let (words, length_ms) =
            (Vec::from_iter(step.split(' ')), self.office.simulation.now().cluster.since_ms(clock_ms));
        self.now_ms += length_ms;
        let party = party_named(words[1]);
        let agent = party.extension().or_else(|| self.served.remove(&party)).unwrap_or(0);
        let notes = self.notes.entry(agent).or_default();
        match words[..] {
            ["dial", ..] => drop(self.waiting.insert(party, began_ms)),
            ["hangup", _] => {
                notes.abandons_ms.extend(self.waiting.remove(&party).map(|since| began_ms - since))
            }
            ["reject", _] => {
                notes.missed += 1;
                let (until_ms, misses) = self.skipped_until_ms.entry(agent).or_default();
                (*until_ms, *misses) = (began_ms + (10_000 << (*misses).min(5)), *misses + 1);
            }
            ["toggle", _, "41"] => self.in_dnd = &self.in_dnd ^ &[agent].into(),
            ["press", _, key] => notes.scores.push(key.parse().unwrap()),
            ["toggle", _, "45"] => self.paused = &self.paused ^ &[agent].into(),
            ["toggle", ..] => self.logged_out = &self.logged_out ^ &[agent].into(),
            _ => {
                let caller = CALLERS
                    .into_iter()
                    .find(|one| self.office.talk(*one, party))
                    .expect(&self.office.transcript);
                notes.waits_ms.push(began_ms - self.waiting.remove(&caller).unwrap());
                self.served.insert(caller, agent);
            }
        }
        if matches!(words[..], ["answer", _] | ["toggle", _, "45" | "46121"]) {
            self.skipped_until_ms.remove(&agent);
        }
        for agent in AGENTS {
            let (notes, phone) = (self.notes.entry(agent).or_default(), Party::Phone(agent));
            let is_paused = self.paused.contains(&agent) || self.in_dnd.contains(&agent);
            let is_out = self.logged_out.contains(&agent);
            let skipped_ms = self
                .skipped_until_ms
                .get(&agent)
                .map_or(0, |(until_ms, _)| until_ms.saturating_sub(began_ms));
            let paused_ms =
                if is_paused { length_ms } else { skipped_ms.min(length_ms) * u64::from(!is_out) };
            notes.talk_ms += length_ms * u64::from(CALLERS.iter().any(|one| self.office.talk(*one, phone)));
            notes.pause_ms += paused_ms;
            notes.available_ms += (length_ms - paused_ms) * u64::from(!is_out);
            assert!(
                !((is_paused || is_out) && self.office.has(phone, LineState::Ringing)),
                "{}",
                self.office.transcript
            );
        }
        let mut present = self.waiting.keys().chain(self.served.keys());
        assert!(
            present.all(|one| self.office.seen.lines.contains_key(one)),
            "a caller is lost\n{}",
            self.office.transcript
        );
    }

    /// The statistics of a row that differ from the notes. A time may be off by a second, and a little for each call.
    fn differences(&self, by: QueuesBy, key: &str, agents: &[u16], earlier_s: u64) -> Vec<String> {
        let (row, all) = (self.office.simulation.queue_report(1, by, key), || {
            agents.iter().filter_map(|one| self.notes.get(one))
        });
        let waits = Vec::from_iter(all().flat_map(|notes| notes.waits_ms.clone()));
        let abandons = Vec::from_iter(all().flat_map(|notes| notes.abandons_ms.clone()));
        let scores =
            Vec::from_iter(all().flat_map(|notes| notes.scores.clone()).map(|score| u64::from(score) * 10));
        let (count, sum) =
            (|all: &[u64]| all.len() as u64, |of: fn(&Notes) -> u64| all().map(of).sum::<u64>());
        let mean = |all: &[u64]| all.iter().sum::<u64>() / count(all).max(1);
        let in_time = waits.iter().filter(|ms| **ms <= ANSWER_WITHIN_MS).count() as u64;
        let busy_ms = sum(|notes| notes.talk_ms) + count(&waits) * WRAP_UP_S * 1_000;
        let tenths = format!("{:.0}", row.score.unwrap_or(0.0) * 10.0).parse().unwrap();
        let mut pairs: Vec<(&str, u64, u64, u64)> = vec![
            ("answered", row.answered.into(), count(&waits), 0),
            ("abandoned", row.abandoned.into(), count(&abandons), 0),
            (
                "service level",
                row.service_level_percent.unwrap_or(0).into(),
                in_time * 100 / (count(&waits) + count(&abandons)).max(1),
                0,
            ),
            ("speed of answer", row.answer_speed_s.unwrap_or(0), mean(&waits) / 1_000, 1),
            ("longest wait", row.longest_wait_s, waits.iter().max().unwrap_or(&0) / 1_000, 1),
            ("time to abandon", row.abandon_wait_s.unwrap_or(0), mean(&abandons) / 1_000, 1),
            ("talk time", row.talk_s, sum(|notes| notes.talk_ms) / 1_000, 1 + count(&waits) / 4),
            ("handle time", row.handle_s.unwrap_or(0), busy_ms / count(&waits).max(1) / 1_000, 1),
            ("scores", row.scores.into(), count(&scores), 0),
            ("score", tenths, mean(&scores), 1),
        ];
        let available_ms = sum(|notes| notes.available_ms) + earlier_s * 1_000;
        if by == QueuesBy::Agent {
            pairs.extend([
                ("missed", row.missed.into(), sum(|notes| notes.missed.into()), 0),
                // The leader notices the end of a backoff within two seconds.
                (
                    "pause time",
                    row.pause_s,
                    sum(|notes| notes.pause_ms) / 1_000,
                    1 + 2 * u64::from(row.missed),
                ),
                ("available time", row.available_s, available_ms / 1_000, 2 + 2 * u64::from(row.missed)),
                (
                    "occupancy",
                    row.occupancy_percent.unwrap_or(0),
                    (busy_ms * 100 / available_ms.max(1)).min(100),
                    3,
                ),
            ]);
        }
        let wrong =
            pairs.into_iter().filter(|(_, reported, noted, slack)| reported.abs_diff(*noted) > *slack);
        wrong
            .map(|(name, reported, noted, _)| format!("{name} of {key} is {reported}, not {noted}"))
            .collect()
    }
}

#[test]
fn the_reports_of_a_shift_are_what_its_phones_have_seen() {
    let (mut wrong, mut scores) = (Vec::new(), 0);
    for seed in seeds(scaled(SEEDS)) {
        let (mut shift, mut random) = (Shift::new(), Random::new(seed));
        let earlier_s = shift.office.simulation.queue_report(1, QueuesBy::Agent, "102").available_s;
        let (fault, at) = (
            format!(" & {} {} 900", if random.chance(500) { "kill" } else { "drain" }, seed % 3 + 1),
            random.between(0, STEPS),
        );
        for nth in 0..STEPS {
            shift.take(random.pick(&shift.possible_steps()).unwrap(), if nth == at { &fault } else { "" });
        }
        while let Some(caller) = shift.served.keys().chain(shift.waiting.keys()).next() {
            shift.take(&format!("hangup {caller}"), "");
        }
        let mut found = shift.differences(QueuesBy::Queue, "n121", &[0, 102, 103], 0);
        found.extend(
            AGENTS
                .iter()
                .flat_map(|one| shift.differences(QueuesBy::Agent, &one.to_string(), &[*one], earlier_s)),
        );
        wrong.extend(
            (!found.is_empty()).then(|| format!("# seed {seed}: {found:?}\n{}", shift.office.transcript)),
        );
        scores += shift.notes.values().map(|notes| notes.scores.len()).sum::<usize>();
    }
    assert_none(&wrong);
    assert!(scores > 0);
}
