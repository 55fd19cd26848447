//! Recognises the files of the source, and fills the database from them.

use super::database::Database;
use super::{backup, mysql, php};
use crate::error::{Error, Result};
use crate::table;
use crate::tree::{Tree, decode};

/// A table, and two columns by which its bulk CSV file is recognised.
const BULK_FILES: [(&str, [&str; 2]); 5] = [
    ("incoming", ["cidnum", "destination"]),
    ("users", ["extension", "name"]),
    ("meetme", ["exten", "userpin"]),
    ("trunks", ["trunkid", "sip_server"]),
    ("blacklist", ["number", "description"]),
];
/// Dumps of call logs, which can be huge.
const LOGS: [&str; 4] = ["cdr", "cel", "queuelog", "asteriskcdrdb"];

/// Returns whether the source is a backup of version 15 or later, whose modules bring their parts of AstDB.
pub(super) fn read(tree: &Tree, database: &mut Database<'_>) -> Result<bool> {
    let is_current = backup::read(tree, database)?;
    let mut logs = LOGS.map(str::to_owned).to_vec();
    let manifest = at_top(tree, "manifest").filter(|_| !is_current);
    if let Some(path) = &manifest {
        for (key, value) in php::read(path, &tree.bytes(path)?)? {
            match key.as_str() {
                "/pbx_version" => database.set("version", &value),
                "/fpbx_cdrdb" => logs.push(value),
                _ => {}
            }
        }
    }
    for path in tree.paths() {
        let name = path.rsplit('/').next().unwrap_or_default();
        let Some(stem) = name.trim_end_matches(".gz").strip_suffix(".sql") else { continue };
        // A backup can also hold the web root, with the install scripts of modules.
        let is_dump = match manifest {
            Some(_) => stem.starts_with("mysql-"),
            None => !is_current || path.contains("dump/"),
        };
        if is_dump && !logs.iter().any(|log| log.eq_ignore_ascii_case(stem)) {
            dump(tree, &path, database)?;
        }
    }
    if let Some(path) = at_top(tree, "astdb") {
        serialised_astdb(tree, &path, database)?;
    }
    if let Some(path) = at_top(tree, "astdb.txt") {
        listed_astdb(&path, &tree.text(&path)?, database)?;
    }
    if database.is_empty() {
        tree.paths().iter().try_for_each(|path| bulk_file(tree, path, database))?;
    }
    if database.is_empty() {
        unnamed_dump(tree, database)?;
    }
    Ok(is_current)
}

/// The file with this name at the top of the tree, or of a folder at its top.
fn at_top(tree: &Tree, name: &str) -> Option<String> {
    tree.ending(name)
        .into_iter()
        .find(|path| path.split_once('/').map_or(path.as_str(), |(_, own)| own) == name)
}

fn dump(tree: &Tree, path: &str, database: &mut Database<'_>) -> Result<()> {
    mysql::read(path, &tree.text(path)?, &mut |table, line, names, values| {
        database.add(table, &format!("{path}:{line}"), names, values);
    })
}

/// A single file that is nothing else is read as a dump, whatever its name.
fn unnamed_dump(tree: &Tree, database: &mut Database<'_>) -> Result<()> {
    let paths = tree.paths();
    let unknown = "is no FreePBX backup, SQL dump of its database, or CSV file of its Bulk Handler";
    let [path] = paths.as_slice() else { return Err(Error::of("the source", unknown)) };
    if !path.ends_with(".csv") {
        dump(tree, path, database)?;
    }
    if database.is_empty() { Err(Error::at(path, 1, unknown)) } else { Ok(()) }
}

fn serialised_astdb(tree: &Tree, path: &str, database: &mut Database<'_>) -> Result<()> {
    database.expect_astdb();
    php::read(path, &tree.bytes(path)?)?.iter().for_each(|(key, value)| database.put(key, value, path));
    Ok(())
}

/// Reads the output of `asterisk -rx 'database show'`: lines `/FAMILY/KEY : VALUE`, and their count.
fn listed_astdb(path: &str, text: &str, database: &mut Database<'_>) -> Result<()> {
    database.expect_astdb();
    for (line, number) in text.lines().zip(1..) {
        match line.split_once(": ").or_else(|| line.split_once(':')).filter(|_| line.starts_with('/')) {
            Some((key, value)) => database.put(key, value, &format!("{path}:{number}")),
            None if line.trim().is_empty() || line.trim_end().ends_with("results found.") => {}
            None => return Err(Error::at(path, number, "is no line of `database show`")),
        }
    }
    Ok(())
}

fn bulk_file(tree: &Tree, path: &str, database: &mut Database<'_>) -> Result<()> {
    let start = decode(&tree.start(path, 1 << 14)).to_ascii_lowercase();
    let header = start.lines().next().unwrap_or_default();
    let names: Vec<&str> = header.split(|one: char| !one.is_ascii_alphanumeric() && one != '_').collect();
    let Some((kind, _)) =
        BULK_FILES.iter().find(|(_, columns)| columns.iter().all(|one| names.contains(one)))
    else {
        return Ok(());
    };
    for row in table::csv(database.report, path, kind, &tree.text(path)?)? {
        database.add_row(kind, row);
    }
    Ok(())
}
