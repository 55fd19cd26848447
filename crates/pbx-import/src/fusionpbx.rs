//! Reads FusionPBX from a plain `pg_dump` of its database and from its audio folders. Each domain is one PBX.
//!
//! Columns are read by name, because they differ between versions. FusionPBX generates a dialplan for each ring group,
//! IVR and so on; those count as parts of their objects, and only the others are interpreted.

mod database;
mod devices;
mod dialplans;
mod dump;
mod extensions;
mod regex;
mod routes;
#[cfg(test)]
mod tests;
mod times;

use std::collections::BTreeMap;

use self::database::{Database, is_off};
use crate::model::{Pbx, Reading};
use crate::report::{Item, Report};
use crate::table::Row;
use crate::{Error, Result, Tree};

/// The tables that the importer lists row by row, and takes nothing from.
const NOT_TAKEN: [(&str, &str); 4] = [
    ("users", "Tandem cannot use its password hash. Invite the person to the console."),
    ("device_settings", "Add it as a phone override."),
    ("domain_settings", "Tandem has no such setting, or takes it from elsewhere."),
    ("bridges", "It is a dial string of FreeSWITCH."),
];

/// The reading of one domain.
struct Domain<'a> {
    database: &'a Database,
    report: &'a Report,
    uuid: &'a str,
    pbx: Pbx,
    /// The extensions' numbers by their user names.
    numbers: BTreeMap<&'a str, &'a str>,
    /// The objects that FusionPBX has generated dialplans for, by the UUID of the dialplan.
    generated: BTreeMap<&'a str, Item>,
}

/// `only` selects one domain, unless it is empty.
pub(crate) fn read(tree: &Tree, report: &Report, only: &str) -> Result<Reading> {
    let database = Database::read(tree, report)?;
    let mut domains: Vec<&Row> = database.rows("domains", "").iter().collect();
    // Of two domains with one DID or phone, the first gets it.
    domains.sort_by_key(|row| (is_off(row, "domain_enabled"), row.get("domain_name")));
    let is_chosen = |row: &Row| only.is_empty() || row.get("domain_name").eq_ignore_ascii_case(only);
    if !domains.iter().any(|row| is_chosen(row)) {
        return Err(Error::of("--domain", format!("the dump has no domain {only}")));
    }
    let by_uuid: BTreeMap<&str, &Row> = domains.iter().map(|row| (row.get("domain_uuid"), *row)).collect();
    for (table, row) in database.all().filter(|(table, _)| *table != "domains") {
        match (by_uuid.get(row.get("domain_uuid")), NOT_TAKEN.iter().find(|(name, _)| *name == table)) {
            (Some(domain), _) if !is_chosen(domain) => report.exclude(row.item),
            (None, _) if !row.get("domain_uuid").is_empty() => {
                report.reject(row.item, "Its domain does not exist.")
            }
            (_, Some((_, why))) => report.unless_taken(row.item, why),
            _ => {}
        }
        by_uuid
            .get(row.get("domain_uuid"))
            .into_iter()
            .for_each(|domain| report.belongs_to(row.item, domain.item));
    }
    let (mut systems, country) = (Vec::new(), usual_country(database.all().map(|(_, row)| row)));
    for row in domains {
        let uuid = row.get("domain_uuid");
        if !is_chosen(row) {
            report.reject(row.item, "--domain selects another domain.");
        } else if uuid.is_empty() || by_uuid.get(uuid).is_some_and(|known| known.item != row.item) {
            report.reject(row.item, "It has no UUID of its own.");
        } else {
            let (numbers, generated, pbx) =
                (BTreeMap::new(), BTreeMap::new(), Pbx { item: row.item, ..Pbx::default() });
            systems.push(
                Domain { database: &database, report, uuid, pbx, numbers, generated }.read(row, &country),
            );
        }
    }
    report_shared(&database, report);
    Ok(Reading { version: database.version, systems })
}

const DISABLED: &str = "It is disabled.";

/// The calling code that most of these destinations have.
fn usual_country<'a>(rows: impl Iterator<Item = &'a Row>) -> String {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    let codes = rows.map(|row| row.get("destination_prefix").trim().trim_start_matches('+'));
    codes.filter(|code| (1..=3).contains(&code.len())).for_each(|code| *counts.entry(code).or_default() += 1);
    counts.into_iter().max_by_key(|(_, count)| *count).map(|(code, _)| code.to_owned()).unwrap_or_default()
}

/// Explains the rows that belong to no domain.
fn report_shared(database: &Database, report: &Report) {
    let settings = database.rows("default_settings", "");
    settings.iter().for_each(|row| report.exclude(row.item));
    if !settings.is_empty() {
        let why = "Only the time zone, the language, the country code and the provisioning login are taken.";
        report.reject(report.add("table", format!("v_default_settings, {} rows", settings.len())), why);
    }
    for row in database.rows("gateways", "") {
        let why = "All domains share it, so it would register before any tenant is activated. \
            Add it as a trunk of the provider.";
        report.reject(row.item, why);
    }
    for row in database.rows("music_on_hold", "") {
        report.unless_taken(row.item, "All domains share it. Callers hear Tandem's own music.");
    }
    dialplans::report_own(report, database.rows("dialplans", "").iter(), Item::default());
}

impl<'a> Domain<'a> {
    fn read(mut self, row: &Row, country: &str) -> Pbx {
        (self.pbx.domain, self.pbx.display_name) = (row.text("domain_name"), row.text("domain_description"));
        if is_off(row, "domain_enabled") {
            self.report
                .approximate(row.item, "It is disabled in FusionPBX. Delete the tenant, or leave it staged.");
        }
        self.pbx.code_preset = "fusionpbx";
        self.pbx.timezone = self.setting("domain", "time_zone");
        let language = self.setting("domain", "language").to_ascii_lowercase();
        self.pbx.language =
            ["es", "fr", "de"].into_iter().find(|code| language.starts_with(code)).unwrap_or_default().into();
        let countries = [
            self.setting("domain", "country_code"),
            usual_country(self.rows("destinations").iter()),
            country.into(),
        ];
        self.pbx.is_country_guessed = countries.iter().position(|code| !code.is_empty()) > Some(0);
        self.pbx.country = countries.into_iter().find(|code| !code.is_empty()).unwrap_or_default();
        let login = (
            self.setting("provision", "http_auth_username"),
            self.setting("provision", "http_auth_password"),
        );
        self.pbx.provisioning =
            Some(login).filter(|(username, password)| !username.is_empty() && !password.is_empty());
        self.read_audio();
        self.read_extensions();
        self.read_mailboxes();
        self.read_blocklist();
        self.read_routes();
        self.read_devices();
        self.read_destinations();
        self.read_gateways();
        self.read_dialplans();
        self.bar_unknown_permissions();
        self.pbx
    }

    fn rows(&self, table: &str) -> &'a [Row] {
        self.database.rows(table, self.uuid)
    }

    /// The domain's rows that are enabled. A table without a switch has an empty `switch`.
    fn enabled(&mut self, table: &str, switch: &str) -> Vec<&'a Row> {
        let mut rows: Vec<&Row> = self.rows(table).iter().collect();
        self.generated.extend(rows.iter().map(|row| (row.get("dialplan_uuid"), row.item)));
        rows.retain(|row| self.is_enabled(row, switch));
        rows
    }

    fn is_enabled(&self, row: &Row, switch: &str) -> bool {
        if is_off(row, switch) {
            self.report.reject(row.item, DISABLED);
        }
        !is_off(row, switch)
    }

    /// The enabled rows of a table that belong to `whole`, in the order of these columns.
    fn parts(&self, table: &str, whole: &Row, key: &str, order: &[&str]) -> Vec<&'a Row> {
        let mut rows = if whole.get(key).is_empty() {
            Vec::new()
        } else {
            self.database.sorted(table, whole.get(key), order)
        };
        rows.iter().for_each(|row| self.report.part_of(row.item, whole.item));
        let switches = ["enabled", "destination_enabled", "ivr_menu_option_enabled"];
        rows.retain(|row| switches.iter().all(|switch| self.is_enabled(row, switch)));
        rows
    }

    /// The domain's setting, or else the default.
    fn setting(&self, category: &str, name: &str) -> String {
        let own = [
            "domain_setting_category",
            "domain_setting_subcategory",
            "domain_setting_value",
            "domain_setting_enabled",
        ];
        let default = [
            "default_setting_category",
            "default_setting_subcategory",
            "default_setting_value",
            "default_setting_enabled",
        ];
        let value = |(rows, [of, key, value, switch]): (&[Row], [&str; 4])| {
            let is_it = |row: &&Row| row.get(key) == name && row.get(of) == category && !is_off(row, switch);
            let row = rows.iter().filter(is_it).find(|row| !row.get(value).is_empty())?;
            self.report.part_of(row.item, self.pbx.item);
            Some(row.text(value))
        };
        let tables =
            [(self.rows("domain_settings"), own), (self.database.rows("default_settings", ""), default)];
        tables.into_iter().find_map(value).unwrap_or_default()
    }

    /// The number to dial for a user name or a number.
    fn number(&self, written: &str) -> String {
        let written = written.trim();
        self.numbers.get(written).copied().unwrap_or(written).to_owned()
    }
}
