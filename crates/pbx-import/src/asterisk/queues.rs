//! Reads a queue in the settings of `queues.conf`.

use std::collections::BTreeMap;

use super::conf::{Section, fields, is_digits};
use crate::model::{Action, Queue, Route, Strategy};
use crate::report::Report;

/// Asterisk's default for how long an agent rings.
const RING_SECONDS: u32 = 15;

/// The queues of `queues.conf`. The dialplan gives them their numbers, longest waits and overflows.
pub(super) fn routes(
    sections: &[Section],
    numbers: &BTreeMap<String, String>,
    report: &Report,
) -> Vec<Route> {
    let route = |section: &Section| {
        report.describe(section.item, "queue", "");
        let queue = queue(section, &|device| numbers.get(device).cloned(), report);
        if queue.agents.is_empty() {
            report.approximate(section.item, "It has no static members. Add the agents who log in to it.");
        }
        let (item, name) = (section.item, section.name.clone());
        Route { item, id: format!("queue-{name}"), name, numbers: Vec::new(), action: Action::Queue(queue) }
    };
    sections.iter().filter(|one| one.name != "general").map(route).collect()
}

/// `number_of` gives the extension of a device by its name.
pub(crate) fn queue(section: &Section, number_of: &dyn Fn(&str) -> Option<String>, report: &Report) -> Queue {
    let positive = |key: &str| section.number(key).filter(|value| *value > 0);
    let mut agents: Vec<(String, u32)> = Vec::new();
    for entry in section.entries().filter(|one| one.key == "member") {
        let [interface, penalty] = fields(&entry.value, ',');
        match agent(interface, number_of) {
            Some(number) if agents.iter().any(|(other, _)| *other == number) => report
                .approximate(section.item, format!("Its members with the extension {number} are merged.")),
            Some(number) => agents.push((number, penalty.parse().unwrap_or(0))),
            None => report.approximate(section.item, format!("The member {interface} is no extension.")),
        }
    }
    let unused =
        ["announce", "periodic-announce", "context", "weight", "leavewhenempty", "memberdelay", "autopause"];
    section.report_unused(report, &unused);
    if !["", "yes", "true", "on", "1"].contains(&section.get("joinempty")) {
        report.approximate(
            section.item,
            "`joinempty` is not taken: a caller waits although no agent is there.",
        );
    }
    Queue {
        strategy: strategy(section, report),
        agents,
        ring: positive("timeout").or(Some(RING_SECONDS)),
        wrap_up: section.number("wrapuptime").or(Some(0)),
        places: positive("maxlen"),
        announce: positive("announce-frequency"),
        record: !section.get("monitor-format").is_empty(),
        music: section.first(&["musicclass", "musiconhold", "music"]).to_owned(),
        ..Queue::default()
    }
}

/// The extension of `PJSIP/ann` or of `Local/101@from-queue/n`.
fn agent(interface: &str, number_of: &dyn Fn(&str) -> Option<String>) -> Option<String> {
    let [technology, name] = fields(interface, '/');
    let [name] = fields(name, '@');
    match technology.to_ascii_lowercase().as_str() {
        "local" | "agent" => is_digits(name).then(|| name.to_owned()),
        _ => number_of(name),
    }
}

fn strategy(section: &Section, report: &Report) -> Strategy {
    let name = section.get("strategy").to_ascii_lowercase();
    let (strategy, how) = match name.as_str() {
        "" | "ringall" => return Strategy::AtOnce,
        "leastrecent" => return Strategy::LongestIdle,
        "rrmemory" | "rrordered" | "roundrobin" => return Strategy::Rotating,
        "linear" => return Strategy::InTurn,
        "fewestcalls" => (Strategy::LongestIdle, "the longest idle agent"),
        _ => (Strategy::Rotating, "the agents in turn"),
    };
    report.approximate(section.item, format!("It rings {how}, in place of the strategy {name}."));
    strategy
}
