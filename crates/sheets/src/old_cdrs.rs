//! The CDRs of the PBX that a tenant leaves: who has dialled what, and whether the call was answered.
//!
//! Each PBX logs a party in several columns, and only the tenant's configuration tells which of them has the extension
//! or the DID. A call therefore keeps all of them, the likeliest first.

use std::collections::BTreeMap;

use tandem_state::{Message, message};

use crate::cells;
use crate::errors::{ImportError, excerpt};
use crate::judge::{self, CALLEES, CALLERS, Candidates, Clue, Column, IDENTIFIERS};
use crate::layout::by_shape;
use crate::mapping::Mapping;
use crate::table::{Limits, Reader, Row, SAMPLE_ROWS, Table};
use crate::{Answer, advise};

/// A field's name in a mapping, and its headers in order of preference.
type Field = (&'static str, &'static str);

const FROM: Field = (
    "from",
    "extension cnum channel sourcenumber calleridnumber src fromno fromdn sourcednnumber \
     sourceparticipantphonenumber from callerid source caller",
);
const TO: Field = (
    "to",
    "callerdestination did dialno dst destinationnumber tono destinationparticipantphonenumber destinationdnnumber \
     to destination callee",
);
const ANSWER: Field =
    ("answered", "disposition billsec talking timeanswered cdransweredat status duration seconds");
const DIRECTION: Field = ("direction", "direction");
const DOMAIN: Field = ("domain", "domainname");
const FIELDS: [Field; 5] = [FROM, TO, ANSWER, DIRECTION, DOMAIN];

/// The columns of Asterisk's `Master.csv`, which has no header.
const MASTER_CSV: &str = "accountcode src dst dcontext clid channel dstchannel lastapp lastdata start answer end \
    length billsec disposition";
/// The first columns of 3CX's `cdr.log`, which has none either.
const CDR_LOG: &str =
    "historyid callid length timestart timeanswered timeend reason fromno tono fromdn todn dialno";

/// The most distinct calls of a file.
const CALLS_MAX: usize = 200_000;
const NUMBER_MAX: usize = 32;

/// The parties of a call, as far as they are numbers or logins.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct OldCall {
    pub callers: Vec<String>,
    pub dialled: Vec<String>,
    /// `None` if the file does not say.
    pub is_inbound: Option<bool>,
    /// The tenant's domain in lower case, or empty if the file does not say.
    pub domain: String,
}

/// The rows of one call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tally {
    /// The line of the first.
    pub line: usize,
    pub rows: usize,
    pub answered: usize,
}

/// The distinct calls of a file.
#[derive(Debug)]
pub struct OldCdrs {
    /// `fusionpbx`, `asterisk`, `3cx` or `other`.
    pub layout: &'static str,
    pub calls: BTreeMap<OldCall, Tally>,
    pub notes: Vec<Message>,
}

/// Reads a CDR export of FusionPBX, Asterisk, FreePBX or 3CX, or any table that `mapping` explains.
pub fn read(bytes: &[u8], mapping: &Mapping) -> Result<OldCdrs, ImportError> {
    let is_known = |name: &str| {
        FIELDS.iter().any(|field| field.0 == name) || ["sheet", "file", "encoding"].contains(&name)
    };
    if let Some((unknown, _)) = mapping.iter().find(|(name, _)| !is_known(name)) {
        let unknown = excerpt(unknown);
        return Err(
            format!("cannot map a column to {unknown}; expected from, to, answered or direction").into()
        );
    }
    let table = Reader::read(bytes, mapping, Limits::OPERATOR, &|table| {
        usize::from(header(table, mapping).is_some())
    })?;
    let (mut notes, named) = (table.notes.clone(), header(&table, mapping));
    let is_open = mapping.get(FROM.0).or(mapping.get(TO.0)).is_none();
    let (names, first) = named.or_else(|| is_open.then(|| judged(&table, &mut notes))?).unwrap_or_default();
    let [from, to, answer, direction, domain] = FIELDS.map(|field| columns(&names, mapping, field));
    if let Some(name) = [("from", &from), ("to", &to)].iter().find(|one| one.1.is_empty()).map(|one| one.0) {
        return Err(advise!(
            message!(missing_column(field = name), "cannot find the {name} column"),
            "; map it by header or number with {}",
            Answer::open(name, "COLUMN")
        )
        .into());
    }
    let mut calls = BTreeMap::<OldCall, Tally>::new();
    for row in table.rows().skip(first) {
        let text = |columns: &[usize]| columns.first().map_or("", |at| row.cell(*at));
        let numbers = |columns: &[usize]| columns.iter().filter_map(|at| party(row.cell(*at))).collect();
        let call = OldCall {
            callers: numbers(&from),
            dialled: numbers(&to),
            is_inbound: is_inbound(text(&direction)),
            domain: excerpt(text(&domain)).to_ascii_lowercase(),
        };
        let tally = calls.entry(call).or_insert(Tally { line: row.line(), rows: 0, answered: 0 });
        tally.rows += 1;
        tally.answered += usize::from(answer.is_empty() || is_answered(text(&answer)));
        if calls.len() > CALLS_MAX {
            return Err(format!(
                "the file has more than {CALLS_MAX} different calls; export a shorter period"
            )
            .into());
        }
    }
    if calls.is_empty() {
        return Err("the file has no calls".to_owned().into());
    }
    notes.extend(answer.is_empty().then(|| {
        message!(all_answered, "no column says which calls were answered, so all count as answered")
    }));
    Ok(OldCdrs { layout: layout(&names), calls, notes })
}

fn normalized(header: &str) -> String {
    excerpt(header).chars().filter(char::is_ascii_alphanumeric).collect::<String>().to_ascii_lowercase()
}

/// The names of the columns, and the index of the first row of data.
fn header(table: &Table, mapping: &Mapping) -> Option<(Vec<String>, usize)> {
    let implied = |names: &str, at| Some((names.split_whitespace().map(str::to_owned).collect(), at));
    let has = |names: &[String], (name, headers): Field| match mapping.get(name) {
        Some(wanted) => names.contains(&normalized(wanted)) && wanted.parse::<usize>().is_err(),
        None => headers.split_whitespace().any(|header| names.iter().any(|name| name == header)),
    };
    let of_row = |(at, row): (usize, Row<'_>)| {
        let names: Vec<String> = row.cells().map(normalized).collect();
        if has(&names, FROM) && has(&names, TO) {
            Some((names, at + 1))
        } else if row.cell(5).contains('/') && row.cell(9).contains(':') && row.width() >= 15 {
            implied(MASTER_CSV, at)
        } else if row.cell(0).starts_with("Call ") && row.cell(3).contains(':') && row.width() >= 9 {
            implied(CDR_LOG, at)
        } else {
            None
        }
    };
    table.rows().take(SAMPLE_ROWS).enumerate().find_map(of_row)
}

/// Like [`header`], but the columns that hold the parties get their fields' names.
fn judged(table: &Table, notes: &mut Vec<Message>) -> Option<(Vec<String>, usize)> {
    let fits =
        |cell: &str| party(cell).is_some_and(|party| cells::is_digits(party.trim_start_matches(['+', '*'])));
    let (header, first) = by_shape(table, cells::is_date);
    let (header, rows) = (table.row(header?)?, Vec::from_iter(table.rows().skip(first).take(SAMPLE_ROWS)));
    let (all, mut names) = (Column::all(Some(header), &rows), Vec::from_iter(header.cells().map(normalized)));
    let clues = [
        (FROM.0, Clue { fits, hints: CALLERS, against: &[CALLEES, "uniqueid"] }),
        (TO.0, Clue { fits, hints: CALLEES, against: &[CALLERS, IDENTIFIERS] }),
    ];
    let mut found = Vec::new();
    for (name, clue) in clues {
        let column = Candidates::among(all.iter(), &clue).named().sole()?;
        name.clone_into(names.get_mut(column)?);
        found.push(format!("{name}={:?}", excerpt(header.cell(column))));
    }
    notes.push(judge::note(&found));
    Some((names, first))
}

fn columns(names: &[String], mapping: &Mapping, (name, headers): Field) -> Vec<usize> {
    let position = |header: &str| names.iter().position(|name| name == header);
    match mapping.get(name) {
        Some(wanted) => match wanted.parse::<usize>() {
            Ok(number) => number.checked_sub(1).into_iter().collect(),
            Err(_) => position(&normalized(wanted)).into_iter().collect(),
        },
        None => headers.split_whitespace().filter_map(position).collect(),
    }
}

fn layout(names: &[String]) -> &'static str {
    let systems = [
        ("fusionpbx", ["calleridnumber", "destinationnumber", "callerdestination"]),
        ("asterisk", ["dcontext", "src", "dst"]),
        ("3cx", ["fromno", "talking", "sourcednnumber"]),
    ];
    let found = systems.iter().find(|(_, own)| names.iter().any(|name| own.contains(&name.as_str())));
    found.map_or("other", |system| system.0)
}

/// The number or login in `Ann (101)`, `"Ann" <101>`, `Ext.101`, `PJSIP/101-0000002a` or `+44 20 7946 0123`.
fn party(cell: &str) -> Option<String> {
    let within = |open: char, close: char| Some(cell.strip_suffix(close)?.rsplit_once(open)?.1);
    let channel = || Some(cell.split_once('/')?.1.rsplit_once('-')?.0);
    let inner = within('(', ')').or_else(|| within('<', '>')).or_else(channel).unwrap_or(cell);
    let inner = inner.strip_prefix("Ext.").unwrap_or(inner);
    let is_formatted = inner.bytes().all(|b| b.is_ascii_digit() || b"+*# -.()".contains(&b));
    let plain = if is_formatted { inner.replace([' ', '-', '.', '(', ')'], "") } else { inner.to_owned() };
    let is_name = plain.bytes().all(|b| b.is_ascii_alphanumeric() || b"+*#_-.".contains(&b));
    (is_name && (1..=NUMBER_MAX).contains(&plain.len())).then_some(plain)
}

fn is_inbound(direction: &str) -> Option<bool> {
    match direction.to_ascii_lowercase().split(' ').next()? {
        "inbound" | "incoming" | "in" => Some(true),
        "outbound" | "outgoing" | "out" | "local" | "internal" => Some(false),
        _ => None,
    }
}

/// The cell is a status, a duration, or the time of the answer.
fn is_answered(cell: &str) -> bool {
    cell.eq_ignore_ascii_case("answered") || cell.bytes().any(|b| matches!(b, b'1'..=b'9'))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The layout, and each call as `callers > dialled answered/rows`.
    fn summary(file: &str, mapping: &str) -> (&'static str, Vec<String>) {
        let OldCdrs { layout, calls, .. } = read(file.as_bytes(), &Mapping::parse(mapping).unwrap()).unwrap();
        let line = |(call, tally): (&OldCall, &Tally)| {
            format!(
                "{} > {} {}/{}",
                call.callers.join(" "),
                call.dialled.join(" "),
                tally.answered,
                tally.rows
            )
        };
        (layout, calls.iter().map(line).collect())
    }

    #[test]
    fn the_exports_of_each_system_are_read_without_a_mapping() {
        let master = |disposition: &str| {
            format!(
                "\"\",\"02079460100\",\"907700900123\",\"from-internal\",\"\"\"Ann\"\" <101>\",\"PJSIP/101-0000002a\",\"\",\
                 \"Dial\",\"PJSIP/x,30\",\"2026-11-02 09:00:00\",\"\",\"2026-11-02 09:01:00\",60,0,\"{disposition}\",\"3\"\n"
            )
        };
        let cases = [
            (
                "extension,direction,caller_id_number,caller_destination,destination_number,billsec\n\
                 101,outbound,442079460100,07700900123,447700900123,61\n,inbound,+44 7700 900123,442079460100,101,0\n"
                    .to_owned(),
                "fusionpbx",
                vec!["+447700900123 > 442079460100 101 0/1", "101 442079460100 > 07700900123 447700900123 1/1"],
            ),
            (master("ANSWERED") + &master("NO ANSWER"), "asterisk", vec!["101 02079460100 > 907700900123 1/2"]),
            (
                "Call Report\nCall Time,Call ID,From,To,Direction,Status,Ringing,Talking,Cost\n\
                 2026-11-02T09:00:00,a,\"Ames, Ann (101)\",Ben (102),Internal,Unanswered,00:00:09,00:00:00,0.00\n"
                    .to_owned(),
                "3cx",
                vec!["101 > 102 0/1"],
            ),
            (
                "Call 7,0001,00:00:09,2026/11/02 09:00:00,2026/11/02 09:00:02,2026/11/02 09:00:11,Ended,Ext.101,Ext.102,\
                 101,102,102\n"
                    .to_owned(),
                "3cx",
                vec!["101 101 > 102 102 1/1"],
            ),
        ];
        for (file, layout, calls) in cases {
            assert_eq!(summary(&file, ""), (layout, calls.into_iter().map(str::to_owned).collect()));
        }
    }

    #[test]
    fn another_table_needs_a_mapping_by_header_or_number() {
        let expected = ("other", vec!["101 > 102 1/1".to_owned()]);
        assert_eq!(summary("Who,Whom\n101,102\n", "from=Who,to=Whom"), expected);
        assert_eq!(summary("102,101\n", "from=2,to=1"), expected);
        for (file, mapping, why) in [
            ("x,y\n1,2\n", "", "cannot find the from column"),
            ("from,to\n", "", "the file has no calls"),
            ("from,to\n1,2\n", "price=2", "cannot map a column to price"),
        ] {
            let error = read(file.as_bytes(), &Mapping::parse(mapping).unwrap()).unwrap_err().to_string();
            assert!(error.starts_with(why), "{error}");
        }
    }
}
