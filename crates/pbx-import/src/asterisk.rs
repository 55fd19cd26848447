//! Reads Asterisk's configuration files and its voicemail spool. FreePBX's reader shares most parts.

pub(crate) mod conf;
mod dialplan;
pub(crate) mod peers;
mod pjsip;
pub(crate) mod queues;
mod rooms;
mod sip;
pub(crate) mod sounds;
mod users;
pub(crate) mod voicemail;

use self::dialplan::Dialplan;
use self::dialplan::translation::{Sources, translate};
use self::peers::Peers;
use self::sounds::Sounds;
use crate::error::{Error, Result};
use crate::model::{Pbx, Reading};
use crate::report::Report;
use crate::tree::Tree;

/// The folder of the first of these files is the configuration folder.
const MAIN_FILES: [&str; 6] =
    ["pjsip.conf", "sip.conf", "pjsip_wizard.conf", "users.conf", "voicemail.conf", "queues.conf"];

pub(crate) fn read(tree: &Tree, report: &Report) -> Result<Reading> {
    name_lone_file(tree)?;
    let unknown = || Error::of(MAIN_FILES.join(", ").as_str(), "none of these files is in the source");
    let folder = MAIN_FILES.iter().filter_map(|name| conf::folder_of(tree, name)).min_by_key(String::len);
    let folder = folder.ok_or_else(unknown)?;
    let load = |name: &str| conf::load(tree, report, &folder, name);
    let mut pbx = Pbx { item: report.add("system", "Asterisk"), ..Pbx::default() };
    let contexts = load("extensions.conf").unwrap_or_else(|error| {
        report.reject(report.add("dialplan", error.to_string()), "A damaged dialplan is not translated.");
        Vec::new()
    });
    let mut dialplan = Dialplan::read(&contexts, pbx.item, report);
    let has_dialplan = !dialplan.is_empty();
    let users = users::with_defaults(&load("users.conf")?, &pbx, report);
    if has_dialplan {
        users::add_extens(&users, &mut dialplan, report);
    }

    let mut peers = Peers::default();
    let (endpoints, wizards, friends) = (load("pjsip.conf")?, load("pjsip_wizard.conf")?, load("sip.conf")?);
    dialplan.forget_variables_of([&endpoints, &wizards, &friends, &users].into_iter().flatten());
    pjsip::read(&endpoints, &wizards, &mut peers, &mut pbx, report);
    sip::read(&friends, &users, &mut peers, &mut pbx, report);
    let voicemail_conf = load("voicemail.conf")?;
    let mut mailboxes = voicemail::mailboxes(&voicemail_conf, pbx.item, report);
    dialplan.lost_mailboxes = voicemail::lost(&voicemail_conf, &mailboxes);
    users::add_mailboxes(&users, &mut mailboxes, report);
    pbx.mailboxes = voicemail::with_spool(tree, mailboxes, report)?;
    pbx.routes.extend(rooms::meetme(&load("meetme.conf")?, has_dialplan, pbx.item, report));
    let sounds = Sounds::new(tree);
    pbx.prompts = sounds.custom_prompts(report);
    let (queues, profiles) = (load("queues.conf")?, load("confbridge.conf")?);
    translate(
        &dialplan,
        peers,
        &Sources { queues: &queues, profiles: &profiles, sounds: &sounds },
        &mut pbx,
        report,
    );
    pbx.warnings.extend(unread_sources(tree, &folder, has_dialplan));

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

/// Says where phones and routes may be that the importer cannot see.
fn unread_sources(tree: &Tree, folder: &str, has_dialplan: bool) -> Vec<String> {
    let mut warnings = Vec::new();
    if !has_dialplan {
        let effect = "so it has no DID or outbound route, and what its phones may call is not known";
        warnings.push(format!("the source has no readable extensions.conf, {effect}"));
        let programs = ["extensions.ael", "extensions.lua"].into_iter();
        let programs = programs.filter(|name| tree.has(&format!("{folder}{name}")));
        warnings.extend(programs.map(|name| format!("{name} is not read")));
    }
    for name in ["extconfig.conf", "sorcery.conf"] {
        let sections = conf::load(tree, &Report::default(), folder, name).unwrap_or_default();
        let mut entries =
            sections.iter().filter(|one| !one.name.starts_with("test_")).flat_map(|one| one.entries());
        if let Some(entry) = entries.find(|one| name == "extconfig.conf" || one.value.starts_with("realtime"))
        {
            warnings.push(format!("{} names a realtime database, whose objects are not read", entry.place));
        }
    }
    warnings
}

#[cfg(test)]
pub(crate) mod tests;
