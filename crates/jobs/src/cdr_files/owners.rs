//! The tenants of the rows in `classic` files, whose layout names none. An erasure needs them once the CDRs have
//! expired.
//!
//! A feed's folder has the file `tenants/DAY` for each day. A line there has a row's tenant, direction and end, and
//! then the row without its two parties, so it names no person. After a crash, lines can repeat or be incomplete.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::path::{Path, PathBuf};

use tandem_billing::cdr::CdrView;

const FOLDER: &str = "tenants";

fn path(folder: &Path, day: &str) -> PathBuf {
    folder.join(FOLDER).join(day)
}

/// Notes the owners of `rows`, which were formatted from `cdrs`. Call this before the rows are written.
pub(super) fn note(folder: &Path, day: &str, cdrs: &[CdrView], rows: &str) -> io::Result<()> {
    // The rows may follow a header line.
    let lines = cdrs.iter().rev().zip(rows.lines().rev()).map(|(cdr, row)| {
        let rest = row.splitn(3, '\t').nth(2).unwrap_or_default();
        format!("\n{}\t{}\t{}\t{rest}", cdr.tenant, cdr.direction, cdr.end)
    });
    fs::create_dir_all(folder.join(FOLDER))?;
    let mut file = File::options().create(true).append(true).open(path(folder, day))?;
    file.write_all(Vec::from_iter(lines).concat().as_bytes())?;
    file.sync_data()
}

pub(super) fn delete(folder: &Path, day: &str) -> io::Result<()> {
    match fs::remove_file(path(folder, day)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

/// The rows of some tenants in one day's file: tenant, direction and end, by the row without its parties.
#[derive(Default)]
pub(super) struct Owners(BTreeMap<String, Vec<[String; 3]>>);

impl Owners {
    pub(super) fn read(folder: &Path, day: &str, tenants: &[&str]) -> io::Result<Owners> {
        let mut owners = Owners::default();
        let file = match File::open(path(folder, day)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(owners),
            opened => opened?,
        };
        for line in BufReader::new(file).split(b'\n') {
            let line = String::from_utf8_lossy(&line?).into_owned();
            let columns: Vec<&str> = line.splitn(4, '\t').collect();
            if let [tenant, direction, end, rest] = columns[..]
                && tenants.contains(&tenant)
            {
                owners
                    .0
                    .entry(rest.to_owned())
                    .or_default()
                    .push([tenant, direction, end].map(str::to_owned));
            }
        }
        Ok(owners)
    }

    /// The CDRs that this row can stand for, as far as an erasure looks at them.
    pub(super) fn cdrs_of(&self, row: &str) -> Vec<CdrView> {
        let columns: Vec<&str> = row.splitn(3, '\t').collect();
        let [from, to, rest] = columns[..] else { return Vec::new() };
        let cdr = |[tenant, direction, end]: [String; 3]| {
            let ((from_name, from), (to_name, to)) = (party(from), party(to));
            CdrView { tenant, direction, end, from, from_name, to, to_name, ..CdrView::default() }
        };
        self.0.get(rest).into_iter().flatten().cloned().map(cdr).collect()
    }
}

/// The name and the number in a cell such as `John Doe (101)`, which may be quoted or escaped for spreadsheets.
fn party(cell: &str) -> (String, String) {
    let unquoted = cell.strip_prefix('"').and_then(|cell| cell.strip_suffix('"'));
    let text = unquoted.map_or_else(|| cell.to_owned(), |text| text.replace("\"\"", "\""));
    let text = text.strip_prefix('\'').unwrap_or(&text);
    let (name, number) = text.strip_suffix(')').and_then(|text| text.rsplit_once(" (")).unwrap_or(("", text));
    (name.to_owned(), number.to_owned())
}
