//! Reads the rooms of `meetme.conf`, and the profiles of `confbridge.conf`.

use super::conf::{self, Section};
use crate::model::{Action, Conference, Route};
use crate::report::{Item, Report};

/// Reads the lines `conf => NUMBER,PIN,ADMINISTRATOR'S PIN`. The dialplan gives them their internal numbers.
pub(super) fn meetme(sections: &[Section], has_dialplan: bool, system: Item, report: &Report) -> Vec<Route> {
    let mut rooms = Vec::new();
    for section in sections.iter().filter(|one| one.name == "rooms") {
        report.part_of(section.item, system);
        for entry in section.entries().filter(|one| one.key == "conf") {
            let [name, pin, moderator_pin] = conf::fields(&entry.value, ',').map(str::to_owned);
            let item = report.add("conference", format!("{name} ({})", entry.place));
            if !has_dialplan {
                report.approximate(item, "Its internal number is a guess from its name.");
            }
            let action = Action::Conference(Conference { pin, moderator_pin, ..Conference::default() });
            let numbers = Vec::from_iter((!has_dialplan).then(|| name.clone()));
            rooms.push(Route { item, id: format!("conference-{name}"), name, numbers, action });
        }
    }
    rooms
}

/// Applies the bridge profile and the user profile that a `ConfBridge` step names.
pub(super) fn apply_profiles(
    room: &mut Conference,
    item: Item,
    names: [&str; 2],
    all: &[Section],
    report: &Report,
) {
    for (kind, written) in ["bridge", "user"].into_iter().zip(names) {
        let name = if written.is_empty() { format!("default_{kind}") } else { written.to_owned() };
        match all.iter().find(|one| one.name == name && one.get("type") == kind) {
            Some(profile) => {
                report.part_of(profile.item, item);
                apply_profile(room, profile, report);
            }
            None if written.is_empty() => {}
            None => {
                report.approximate(item, format!("Its profile {name} is missing, which may have had a PIN."))
            }
        }
    }
}

fn apply_profile(room: &mut Conference, profile: &Section, report: &Report) {
    let pin = if profile.is_on("admin") { &mut room.moderator_pin } else { &mut room.pin };
    if !profile.get("pin").is_empty() {
        profile.get("pin").clone_into(pin);
    }
    room.most = profile.number("max_members").filter(|most| *most > 0).or(room.most);
    room.record |= profile.is_on("record_conference");
    room.announce_names |= profile.is_on("announce_join_leave");
    profile.report_unused(report, &["startmuted", "wait_marked", "end_marked", "announcement", "timeout"]);
}
