//! The tables of a FusionPBX dump that the importer reads, and its audio files.

use std::collections::BTreeMap;

use base64::Engine;

use super::dump::{self, Sink};
use crate::report::Report;
use crate::table::{Columns, Row};
use crate::tree::audio_stem;
use crate::{Error, Result, Tree};

/// Each table without its `v_`, with the kind of its rows, the column that finds them, and the one that names them.
const TABLES: [(&str, &str, &str, &str); 38] = [
    ("bridges", "bridge", "domain_uuid", "bridge_name"),
    ("call_block", "blocked caller", "domain_uuid", "call_block_number"),
    ("call_center_agents", "agent", "domain_uuid", "agent_name"),
    ("call_center_queues", "queue", "domain_uuid", "queue_extension"),
    ("call_center_tiers", "queue member", "domain_uuid", "agent_name"),
    ("call_flows", "call flow", "domain_uuid", "call_flow_extension"),
    ("conference_centers", "conference centre", "domain_uuid", "conference_center_extension"),
    ("conference_rooms", "conference room", "domain_uuid", "conference_room_name"),
    ("conferences", "conference", "domain_uuid", "conference_extension"),
    ("default_settings", "setting", "", "default_setting_subcategory"),
    ("destinations", "destination", "domain_uuid", "destination_number"),
    ("device_keys", "key", "device_uuid", "device_key_id"),
    ("device_lines", "line", "device_uuid", "user_id"),
    ("device_profile_keys", "key", "device_profile_uuid", "profile_key_id"),
    ("device_profiles", "device profile", "domain_uuid", "device_profile_name"),
    ("device_settings", "device setting", "device_uuid", "device_setting_subcategory"),
    ("devices", "device", "domain_uuid", "device_address"),
    ("dialplan_details", "", "dialplan_uuid", ""),
    ("dialplans", "dialplan", "domain_uuid", "dialplan_name"),
    ("domain_settings", "setting", "domain_uuid", "domain_setting_subcategory"),
    ("domains", "domain", "", "domain_name"),
    ("extension_settings", "extension setting", "extension_uuid", "extension_setting_name"),
    ("extensions", "extension", "domain_uuid", "extension"),
    ("fax", "fax server", "domain_uuid", "fax_extension"),
    ("follow_me", "follow-me", "follow_me_uuid", ""),
    ("follow_me_destinations", "follow-me number", "follow_me_uuid", "follow_me_destination"),
    ("gateways", "gateway", "domain_uuid", "gateway"),
    ("ivr_menu_options", "IVR option", "ivr_menu_uuid", "ivr_menu_option_digits"),
    ("ivr_menus", "IVR", "domain_uuid", "ivr_menu_extension"),
    ("music_on_hold", "music", "domain_uuid", "music_on_hold_name"),
    ("recordings", "recording", "domain_uuid", "recording_filename"),
    ("ring_group_destinations", "group member", "ring_group_uuid", "destination_number"),
    ("ring_groups", "ring group", "domain_uuid", "ring_group_extension"),
    ("users", "user", "domain_uuid", "username"),
    ("voicemail_greetings", "greeting", "domain_uuid", "voicemail_id"),
    ("voicemail_messages", "message", "voicemail_uuid", "voicemail_message_uuid"),
    ("voicemail_options", "mailbox option", "voicemail_uuid", "voicemail_option_digits"),
    ("voicemails", "mailbox", "domain_uuid", "voicemail_id"),
];
/// Columns that nothing reads, and that make up much of a dump.
const BULK: [&str; 7] = [
    "dialplan_xml",
    "dialplan_detail_uuid",
    "insert_date",
    "insert_user",
    "update_date",
    "update_user",
    "message_transcription",
];

#[derive(Default)]
pub(super) struct Database {
    /// By table, and by the value of its column in [`TABLES`].
    tables: BTreeMap<&'static str, BTreeMap<String, Vec<Row>>>,
    pub(super) version: Option<String>,
    /// The audio files by the last two, three and four parts of their paths.
    audio: BTreeMap<String, String>,
}

impl Database {
    pub(super) fn read(tree: &Tree, report: &Report) -> Result<Database> {
        let (mut database, paths) = (Database::default(), tree.paths());
        for path in paths.iter().filter(|path| audio_stem(path).is_some()) {
            let starts = path.rmatch_indices('/').map(|(at, _)| at + 1).chain([0]);
            let ends = starts.skip(1).take(3).filter_map(|start| path.get(start..));
            database.audio.extend(ends.map(|end| (end.to_owned(), path.clone())));
        }
        let file = find_dump(tree, &paths)?;
        let mut reader = Reader { file, tree, report, database, columns: (Vec::new(), Columns::default()) };
        let skipped = dump::read(file, &mut *tree.reader(file)?, &mut reader)?;
        if !reader.database.tables.contains_key("domains") {
            return Err(Error::of(
                file,
                "has no rows of v_domains, so it is not a dump of FusionPBX's database",
            ));
        }
        // The order of a dump changes with each update of a row, and must not decide who gets a name or a number.
        let unordered = reader.database.tables.iter_mut().filter(|(table, _)| **table != "dialplan_details");
        unordered
            .flat_map(|(_, rows)| rows.values_mut())
            .for_each(|rows| rows.sort_by(|one, other| one.content().cmp(other.content())));
        for (table, rows) in skipped.into_iter().filter(|(_, rows)| *rows > 0) {
            let item =
                report.add("table", format!("{table}, {rows} row{}", if rows == 1 { "" } else { "s" }));
            report.reject(item, why_skipped(&table));
        }
        Ok(reader.database)
    }

    /// The rows of a table that have this value in its column in [`TABLES`].
    pub(super) fn rows(&self, table: &str, key: &str) -> &[Row] {
        self.tables.get(table).and_then(|rows| rows.get(key)).map_or(&[], Vec::as_slice)
    }

    /// Like [`Database::rows`], sorted by the numbers in these columns.
    pub(super) fn sorted(&self, table: &str, key: &str, columns: &[&str]) -> Vec<&Row> {
        let mut rows: Vec<&Row> = self.rows(table, key).iter().collect();
        rows.sort_by_cached_key(|row| {
            columns.iter().map(|column| whole(row, column)).collect::<Vec<Option<u32>>>()
        });
        rows
    }

    pub(super) fn all(&self) -> impl Iterator<Item = (&str, &Row)> {
        self.tables.iter().flat_map(|(table, rows)| rows.values().flatten().map(move |row| (*table, row)))
    }

    /// The file whose path ends so, or an empty path.
    pub(super) fn audio(&self, end: &str) -> String {
        self.audio.get(end).cloned().unwrap_or_default()
    }

    /// The files in a folder whose path ends so.
    pub(super) fn audio_in(&self, folder: &str) -> Vec<&String> {
        let start = format!("{folder}/");
        let found = self.audio.range(start.clone()..).take_while(|(end, _)| end.starts_with(&start));
        found.map(|(_, path)| path).collect()
    }
}

/// A `numeric` column, which can have decimals.
pub(super) fn whole(row: &Row, column: &str) -> Option<u32> {
    row.get(column).trim().split('.').next()?.parse().ok()
}

/// A switch that is on unless it says otherwise, because older versions lack many.
pub(super) fn is_off(row: &Row, column: &str) -> bool {
    !row.get(column).is_empty() && !row.is_on(column)
}

fn find_dump<'a>(tree: &Tree, paths: &'a [String]) -> Result<&'a str> {
    let mut found: Vec<&String> = paths.iter().filter(|path| audio_stem(path).is_none()).collect();
    let is_sql =
        |path: &&String| [".sql", ".sql.gz", ".dump", ".pgsql"].iter().any(|end| path.ends_with(end));
    let is_given = |path: &&String| !path.contains('/');
    let is_named = |path: &&String| path.rsplit('/').next().is_some_and(|name| name.contains("fusion"));
    let is_dump =
        |path: &&String| String::from_utf8_lossy(&tree.start(path, 200)).contains("PostgreSQL database");
    for test in [&is_sql as &dyn Fn(&&String) -> bool, &is_given, &is_dump, &is_named] {
        if found.len() > 1 && found.iter().any(test) {
            found.retain(test);
        }
    }
    match found.as_slice() {
        [only] => Ok(only),
        [] => Err(Error::of("DUMP", "has no dump of FusionPBX's database")),
        [one, other, ..] => {
            Err(Error::of(one, format!("may be the dump, and so may {other}; give only one")))
        }
    }
}

fn why_skipped(table: &str) -> &'static str {
    match table.strip_prefix("v_").unwrap_or(table) {
        name if name.starts_with("xml_cdr") => "CDRs stay in the old system.",
        name if name.starts_with("contact") => {
            "Export the contacts as CSV or vCard, and import them into the phone book."
        }
        name if name.starts_with("phrase") => "Record each phrase as one prompt.",
        name if name.starts_with("access_control") => {
            "List each carrier's addresses in the `from` of its trunk."
        }
        _ => "The importer does not read this table.",
    }
}

struct Reader<'a> {
    file: &'a str,
    tree: &'a Tree,
    report: &'a Report,
    database: Database,
    /// Those of the last row.
    columns: (Vec<String>, Columns),
}

fn known(table: &str) -> Option<(&'static str, &'static str, &'static str, &'static str)> {
    TABLES.into_iter().find(|(name, ..)| table.strip_prefix("v_") == Some(name))
}

impl Sink for Reader<'_> {
    fn wants(&self, table: &str) -> bool {
        table == "v_software" || known(table).is_some()
    }

    fn row(&mut self, table: &str, columns: &[String], mut values: Vec<String>, line: usize) -> Result<()> {
        if self.columns.0 != columns {
            self.columns = (columns.to_vec(), Columns::new(columns.iter().map(String::as_str)));
        }
        for (column, value) in columns.iter().zip(&mut values).filter(|(_, value)| !value.is_empty()) {
            if BULK.contains(&column.as_str()) {
                value.clear();
            } else if column.ends_with("_base64") {
                *value = self.store(value)?;
            }
        }
        let columns = &self.columns.1;
        let Some((table, kind, key, name)) = known(table) else {
            self.database.version =
                Some(Row::part(columns, &values).text("software_version")).filter(|one| !one.is_empty());
            return Ok(());
        };
        let row = match kind {
            "" => Row::part(columns, &values),
            _ => Row::new(self.report, kind, format!("{}:{line}", self.file), columns, &values),
        };
        self.report.describe(row.item, kind, row.first(&[name, "device_mac_address"]));
        self.database.tables.entry(table).or_default().entry(row.text(key)).or_default().push(row);
        Ok(())
    }
}

impl Reader<'_> {
    /// Moves audio out of memory, and returns its path. That is empty if the text is not Base64.
    fn store(&self, text: &str) -> Result<String> {
        let text: Vec<u8> = text.bytes().filter(|byte| !byte.is_ascii_whitespace()).collect();
        let Ok(audio) = base64::engine::general_purpose::STANDARD.decode(text) else {
            return Ok(String::new());
        };
        let path = format!("base64/{}", crate::writer::hash(&audio));
        if !self.tree.has(&path) {
            self.tree.store(&path, &mut audio.as_slice())?;
            self.tree.mark_used(&path);
        }
        Ok(path)
    }
}
