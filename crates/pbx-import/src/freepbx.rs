//! Reads a FreePBX backup, an SQL dump of its database, or the CSV files of its Bulk Handler.
//!
//! Each format first becomes a [`Database`] with FreePBX's own tables, which the other modules interpret.

mod backup;
mod database;
mod extensions;
pub(crate) mod hours;
mod mysql;
mod phones;
mod php;
mod routes;
mod settings;
mod sources;
mod trunks;

use self::database::Database;
use crate::asterisk::sounds::Sounds;
use crate::asterisk::{conf, voicemail};
use crate::error::Result;
use crate::model::{Pbx, Reading};
use crate::report::Report;
use crate::tree::Tree;

pub(crate) fn read(tree: &Tree, report: &Report) -> Result<Reading> {
    let mut pbx = Pbx { item: report.add("system", "FreePBX"), code_preset: "freepbx", ..Pbx::default() };
    let mut database = Database::new(report, pbx.item);
    let is_current_backup = sources::read(tree, &mut database)?;
    database.report_rest();
    if !database.has_astdb() && !is_current_backup {
        let how =
            "The source lacks AstDB, which holds forwards, DND, the blocklist and the state of night modes.";
        report.approximate(pbx.item, how);
    }

    let mut mailboxes = match conf::folder_of(tree, "voicemail.conf") {
        Some(folder) => {
            voicemail::mailboxes(&conf::load(tree, report, &folder, "voicemail.conf")?, pbx.item, report)
        }
        None => extensions::mailboxes(&database),
    };
    mailboxes.extend(extensions::group_mailboxes(&database));
    pbx.mailboxes = voicemail::with_spool(tree, mailboxes, report)?;

    settings::read(&database, &Sounds::new(tree), &mut pbx);
    extensions::read(&database, &mut pbx);
    routes::read(&database, &mut pbx);
    hours::read(&database, &mut pbx);
    trunks::read(&database, &mut pbx);
    pbx.devices = phones::read(&database);
    let version = Some(database.setting("version").to_owned()).filter(|version| !version.is_empty());
    Ok(Reading { version, systems: vec![pbx] })
}

#[cfg(test)]
mod tests;
