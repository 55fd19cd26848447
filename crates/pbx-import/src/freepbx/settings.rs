//! Reads what belongs to the whole system: time zone, language, feature codes, blocklist, recordings and music.

use std::collections::BTreeMap;

use super::database::{Database, code_of};
use crate::asterisk::sounds::Sounds;
use crate::model::{Audio, Blocked, FeatureCode, Pbx, is_on};
use crate::report::Item;

/// FreePBX's name of each feature code that Tandem has, and Tandem's.
const FEATURES: [(&str, &str); 25] = [
    ("myvoicemail", "voicemail"),
    ("dialvoicemail", "mailbox_login"),
    ("directdialvoicemail", "leave_voicemail"),
    ("pickupexten", "group_pickup"),
    ("pickup", "pickup"),
    ("intercom-prefix", "intercom"),
    ("callspeeddial", "speed_dial"),
    ("app-pbdirectory", "directory"),
    ("dnd_toggle", "dnd"),
    ("dnd_on", "dnd_on"),
    ("dnd_off", "dnd_off"),
    ("cfon", "forward_always"),
    ("cfoff", "forward_always_off"),
    ("cfbon", "forward_busy"),
    ("cfboff", "forward_busy_off"),
    ("cfuon", "forward_no_answer"),
    ("cfuoff", "forward_no_answer_off"),
    ("que_pause_toggle", "queue_pause"),
    ("que_toggle", "queue_toggle"),
    ("cwon", "call_waiting_on"),
    ("cwoff", "call_waiting_off"),
    ("userlogon", "hot_desk"),
    ("userlogoff", "hot_desk_logout"),
    ("calltrace", "call_return"),
    ("blacklist_last", "block_last_caller"),
];

pub(super) fn read(database: &Database<'_>, sounds: &Sounds<'_>, pbx: &mut Pbx) {
    database.setting("PHPTIMEZONE").clone_into(&mut pbx.timezone);
    let language = Some(database.setting("language")).filter(|language| !language.is_empty()).unwrap_or("en");
    pbx.language = language.chars().take(2).collect();
    pbx.codes = feature_codes(database);
    pbx.blocklist = blocklist(database);
    pbx.prompts = recordings(database, sounds, language);
    pbx.music = music(database, sounds);
}

/// The codes that differ from FreePBX's defaults, which the preset has.
fn feature_codes(database: &Database<'_>) -> Vec<FeatureCode> {
    let (report, mut codes) = (database.report, Vec::new());
    for row in database.rows("featurecodes") {
        let (name, code) = (row.get("featurename"), code_of(row));
        report.describe(
            row.item,
            "feature code",
            format!("{code} {}", row.first(&["description", "featurename"])).trim(),
        );
        match FEATURES.iter().find(|(own, _)| *own == name) {
            Some(_) if code == row.get("defaultcode") => report.part_of(row.item, database.system),
            Some((_, feature)) => {
                codes.push(FeatureCode { item: row.item, feature: (*feature).to_owned(), code })
            }
            None => {}
        }
    }
    codes
}

/// The list also holds two settings: `blocked` for anonymous callers, and `dest`.
fn blocklist(database: &Database<'_>) -> Vec<Blocked> {
    let rows =
        database.rows("blacklist").iter().map(|row| (row.get("number"), row.get("description"), row.item));
    let mut blocklist = Vec::new();
    for (number, value, item) in rows.chain(database.keys("blacklist/")) {
        database.report.describe(item, "blocked caller", number);
        let caller = match number {
            "blocked" if is_on(value) => "anonymous",
            "blocked" | "dest" => {
                database
                    .report
                    .reject(item, "It is a setting of the list. Tandem rejects a blocked caller's call.");
                continue;
            }
            _ => number,
        };
        blocklist.push(Blocked { item, caller: caller.to_owned(), extension: String::new() });
    }
    blocklist
}

fn recordings(database: &Database<'_>, sounds: &Sounds<'_>, language: &str) -> Vec<Audio> {
    let (report, mut prompts) = (database.report, BTreeMap::<String, Audio>::new());
    for row in database.rows("recordings") {
        report.describe(row.item, "prompt", row.get("displayname"));
        if row.get("displayname") == "__invalid" {
            report.reject(row.item, "It only marks the module as installed.");
            continue;
        }
        if row.get("filename").contains('&') {
            report.approximate(row.item, "Only the first of its files plays.");
        }
        let name = database.prompt(row.get("id"));
        match prompts.get(&name) {
            Some(same) => report.part_of(row.item, same.item),
            None => {
                _ = prompts
                    .insert(name.clone(), Audio { item: row.item, audio: sounds.find(&name, language), name })
            }
        }
    }
    prompts.into_values().collect()
}

fn music(database: &Database<'_>, sounds: &Sounds<'_>) -> Vec<Audio> {
    let (report, rows) = (database.report, database.rows("music"));
    let class = |item: Item, name: &str, mode: &str| {
        let folder = if name == "default" { "moh".to_owned() } else { format!("moh/{name}") };
        sounds.music(item, name, mode, &folder, report)
    };
    if rows.is_empty() {
        // Old versions have no table: a class is only a folder.
        let names = sounds.music_folders();
        return names.into_iter().filter_map(|name| class(report.add("music", name), name, "")).collect();
    }
    rows.iter().for_each(|row| report.describe(row.item, "music", row.get("category")));
    rows.iter().filter_map(|row| class(row.item, row.get("category"), row.get("type"))).collect()
}
