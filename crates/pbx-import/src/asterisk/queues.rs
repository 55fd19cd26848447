//! Reads a queue in the settings of `queues.conf`.

use super::conf::{Section, fields, is_digits};
use crate::model::{Queue, Strategy};
use crate::report::Report;

/// Asterisk's default for how long an agent rings.
const RING_SECONDS: u32 = 15;

/// `number_of` gives the extension of a device by its name.
pub(crate) fn queue(section: &Section, number_of: &dyn Fn(&str) -> Option<String>, report: &Report) -> Queue {
    let positive = |key: &str| section.number(key).filter(|value| *value > 0);
    let mut agents: Vec<(String, u32)> = Vec::new();
    for entry in section.entries().filter(|one| one.key == "member") {
        let [interface, penalty] = fields(&entry.value, ',');
        match agent(interface, number_of) {
            Some(number) if agents.iter().any(|(other, _)| *other == number) => {}
            Some(number) => agents.push((number, penalty.parse().unwrap_or(0))),
            None => report.approximate(section.item, format!("The member {interface} is no extension.")),
        }
    }
    let unused =
        ["announce", "periodic-announce", "context", "weight", "leavewhenempty", "memberdelay", "autopause"];
    section.report_unused(report, &unused);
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
