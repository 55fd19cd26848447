//! Reads Asterisk's configuration files and its voicemail spool. FreePBX's reader shares most parts.

pub(crate) mod conf;
mod dialplan;
pub(crate) mod peers;
mod pjsip;
pub(crate) mod queues;
mod sip;
pub(crate) mod sounds;
pub(crate) mod voicemail;

use self::conf::Section;
use self::dialplan::Dialplan;
use self::peers::Peers;
use self::sounds::Sounds;
use crate::error::{Error, Result};
use crate::model::{Action, Conference, Pbx, Reading, Route};
use crate::report::{Item, Report};
use crate::tree::Tree;

/// The folder of the first of these files is the configuration folder.
const MAIN_FILES: [&str; 5] =
    ["pjsip.conf", "sip.conf", "pjsip_wizard.conf", "voicemail.conf", "queues.conf"];

pub(crate) fn read(tree: &Tree, report: &Report) -> Result<Reading> {
    name_lone_file(tree)?;
    let unknown = || Error::of(MAIN_FILES.join(", ").as_str(), "none of these files is in the source");
    let folder = MAIN_FILES.iter().filter_map(|name| conf::folder_of(tree, name)).min_by_key(String::len);
    let folder = folder.ok_or_else(unknown)?;
    let load = |name: &str| conf::load(tree, report, &folder, name);
    let mut pbx = Pbx { item: report.add("system", "Asterisk"), ..Pbx::default() };
    let dialplan = Dialplan::read(load("extensions.conf"), report);

    let mut peers = Peers::default();
    pjsip::read(&load("pjsip.conf")?, &load("pjsip_wizard.conf")?, &mut peers, &mut pbx, report);
    sip::read(&load("sip.conf")?, &mut peers, &mut pbx, report);
    let mailboxes = voicemail::mailboxes(&load("voicemail.conf")?, pbx.item, report);
    pbx.mailboxes = voicemail::with_spool(tree, mailboxes, report)?;
    let numbers = peers.into_extensions(&dialplan, &mut pbx, report);

    for section in load("queues.conf")?.iter().filter(|one| one.name != "general") {
        report.describe(section.item, "queue", "");
        report.approximate(section.item, "Its longest wait and the next destination are in the dialplan.");
        let queue = queues::queue(section, &|device| numbers.get(device).cloned(), report);
        let numbers = dialplan.numbers_of("queue", &section.name, section.item, report);
        pbx.routes.push(route(section.item, "queue", &section.name, numbers, Action::Queue(queue)));
    }
    pbx.routes.extend(meetme_rooms(&load("meetme.conf")?, pbx.item, report));
    pbx.routes.extend(confbridge_rooms(&load("confbridge.conf")?, &dialplan, report));

    let sounds = Sounds::new(tree);
    pbx.prompts = sounds.custom_prompts(report);
    for section in load("musiconhold.conf")?.iter().filter(|one| one.name != "general") {
        report.describe(section.item, "music", "");
        let (mode, folder) = (section.get("mode"), section.get("directory"));
        pbx.music.extend(sounds.music(section.item, &section.name, mode, folder, report));
    }
    Ok(Reading { version: None, systems: vec![pbx] })
}

/// An upload has lost its name. If the source is one file, the `type` of its sections says which one it is.
fn name_lone_file(tree: &Tree) -> Result<()> {
    let paths = tree.paths();
    let [path] = paths.as_slice() else { return Ok(()) };
    if MAIN_FILES.iter().any(|name| conf::folder_of(tree, name).is_some()) || tree.is_too_large(path) {
        return Ok(());
    }
    let bytes = tree.bytes(path)?;
    let text = String::from_utf8_lossy(&bytes);
    let name = text.lines().find_map(|line| {
        let (key, value) = line.split(';').next()?.split_once('=')?;
        match (key.trim(), value.trim_start_matches('>').trim()) {
            ("type", "friend" | "peer") => Some("sip.conf"),
            ("type", "endpoint") => Some("pjsip.conf"),
            ("type", "wizard") => Some("pjsip_wizard.conf"),
            _ => None,
        }
    });
    name.map_or(Ok(()), |name| tree.store(name, &mut bytes.as_slice()))
}

fn route(item: Item, kind: &str, name: &str, numbers: Vec<String>, action: Action) -> Route {
    Route { item, id: format!("{kind}-{name}"), name: name.to_owned(), numbers, action }
}

/// Reads the lines `conf => NUMBER,PIN,ADMINISTRATOR'S PIN`.
fn meetme_rooms(sections: &[Section], system: Item, report: &Report) -> Vec<Route> {
    let mut rooms = Vec::new();
    for section in sections.iter().filter(|one| one.name == "rooms") {
        report.part_of(section.item, system);
        for entry in section.entries().filter(|one| one.key == "conf") {
            let [number, pin, moderator_pin] = conf::fields(&entry.value, ',').map(str::to_owned);
            let item = report.add("conference", format!("{number} ({})", entry.place));
            let room = Conference { pin, moderator_pin, ..Conference::default() };
            rooms.push(route(item, "conference", &number, vec![number.clone()], Action::Conference(room)));
        }
    }
    rooms
}

/// `confbridge.conf` has only profiles. A room exists because the dialplan says `ConfBridge(ROOM,BRIDGE,USER)`.
fn confbridge_rooms(profiles: &[Section], dialplan: &Dialplan, report: &Report) -> Vec<Route> {
    let mut rooms: Vec<Route> = Vec::new();
    for call in dialplan.calls("confbridge") {
        let [name, bridge, user] = conf::fields(&call.arguments, ',');
        let name = if name == "${EXTEN}" { call.number.as_str() } else { name };
        if name.is_empty() || name.contains('$') {
            continue;
        }
        if !rooms.iter().any(|room| room.name == name) {
            let item = report.add("conference", format!("{name} ({})", call.place));
            report.approximate(
                item,
                "What the dialplan does before the room, such as asking for a PIN, is not taken.",
            );
            rooms.push(route(
                item,
                "conference",
                name,
                Vec::new(),
                Action::Conference(Conference::default()),
            ));
        }
        let Some(Route { item, numbers, action: Action::Conference(room), .. }) =
            rooms.iter_mut().find(|room| room.name == name)
        else {
            continue;
        };
        numbers.extend(call.internal_number().filter(|number| !numbers.contains(number)));
        for (kind, name) in [("bridge", bridge), ("user", user)] {
            let name = if name.is_empty() { format!("default_{kind}") } else { name.to_owned() };
            if let Some(profile) = profiles.iter().find(|one| one.name == name && one.get("type") == kind) {
                report.part_of(profile.item, *item);
                apply_profile(room, profile, report);
            }
        }
    }
    rooms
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

#[cfg(test)]
pub(crate) mod tests;
