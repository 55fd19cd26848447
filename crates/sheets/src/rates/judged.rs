//! Finds the fields of a rate sheet that no known header stands for.

use super::columns::{Field, Sheet};
use super::{amount, prefix, prices, status};
use crate::cells::{self, plans};
use crate::judge::{Clue, Column, IDENTIFIERS, Test};

const CONNECTING: &str = "connect conn setup set flagfall establ verbindung scatto";
const OFF_PEAK: &str = "off offpeak evening night";
const FIRST: &str = "first init minimum min start";
const NEXT: &str =
    "next subseq additional incr inc step block | interval pulse takt sec secs second bill unit";
const NOT_A_STEP: &str = "length len digit grace free nocharge max maximum";
const TIMING: &str = "interval incr inc pulse takt round billing duration dur sec secs second period block";
/// Stems in the headers of amounts that only describe a price, or change it in a way of their own.
const OTHER_AMOUNTS: &str = "old prev diff delta change variance tax vat discount surcharge weekend asr acd pdd margin \
    minimum maximum max month sms mms";
const NOT_A_START: &str = "updat modif creat issu last";
const ENDING: &str = "end until till expir to bis fin stop";

const PRICE: Clue = Clue {
    fits: |cell| amount::is_number(cell) || status::is_no_price(cell),
    hints: "rate price cost tarif prei prix preci prezz preco prijs pris cena ppm cpm minut peak цена",
    against: &[IDENTIFIERS, CONNECTING, OFF_PEAK, OTHER_AMOUNTS, "interval incr pulse duration code prefix"],
};
const PREFIX: Clue = Clue {
    fits: is_code,
    hints: "prefi dial digit pattern vorwahl | code codigo kod код number npanxx dest dst",
    against: &["id index row mcc mnc lata ocn zone band group orig caller source price cost fee", TIMING],
};
const CONNECT: Clue =
    Clue { fits: amount::is_number, hints: CONNECTING, against: &[TIMING, "time old prev"] };
const FIRST_INCREMENT: Clue = Clue { fits: is_step, hints: FIRST, against: &[NOT_A_STEP] };
const NEXT_INCREMENT: Clue = Clue { fits: is_step, hints: NEXT, against: &[FIRST, NOT_A_STEP] };
const INCREMENTS: Clue = Clue {
    fits: |cell| {
        cell.split_once(['/', '+', '-']).is_some_and(|(first, next)| is_step(first) && is_step(next))
    },
    hints: TIMING,
    against: &[],
};
const SINCE: Clue = Clue {
    fits: cells::is_date,
    hints: "eff effect valid start begin from since activ vigen efet",
    against: &[NOT_A_START, ENDING],
};
const UNTIL: Clue = Clue { hints: ENDING, against: &[NOT_A_START], ..SINCE };
const BARRED: Clue = Clue {
    fits: |cell| status::flag(cell).is_some(),
    hints: "reject block barred bar forbid prohib deny denied sperr",
    against: &["not un"],
};
const NAME: Clue = Clue {
    fits: cells::is_text,
    hints: "dest dst descr | name nom nome nombre | country pais pays land",
    against: &["orig carrier vendor provider supplier trunk tarif plan currency"],
};

/// A prefix, the first of a list, or a national code.
fn is_code(cell: &str) -> bool {
    let first = cell.split([',', ';', '|', '-']).next().unwrap_or(cell).trim_matches(['=', '"', '\'', ' ']);
    (prefix::is_prefix(first) || cells::is_digits(first)) && first != "0" && !cells::is_date(cell)
}

fn is_step(cell: &str) -> bool {
    ["1", "6", "10", "12", "15", "20", "30", "60", "90", "120", "180"].contains(&cell.trim())
}

pub(super) fn assign(sheet: &mut Sheet<'_>) {
    if prices::first_column(sheet).is_none() {
        let has_fraction = |column: &Column<'_>| sheet.values(column.at).any(amount::is_fraction);
        let is_per_call =
            |column: &Column<'_>| column.says("call") && column.says("per pro") && !column.says("min minut");
        let found = sheet.candidates(&PRICE).only(|column| !is_per_call(column)).named_or(has_fraction);
        sheet.take_or_ask(Field::PerMinute, &found.preferring(has_fraction));
        sheet.fall_back(&prices::PER_MINUTE);
    }
    if !sheet.has(Field::Npa) && !sheet.has(Field::Area) {
        let is_possible = |cell: &str| plans::is_possible_prefix(&prefix::digits(cell));
        let found = sheet.candidates(&PREFIX).named_or(|_| !sheet.has(Field::Country));
        let found =
            found.preferring(|column| !is_counter(column)).preferring(|column| column.holds(is_possible));
        // A country code and an increment repeat themselves.
        let most = found.columns.iter().map(Column::distinct).max();
        let found = found.only(|column| Some(column.distinct()) == most);
        let is_needed =
            |column: &Column<'_>| !sheet.has(Field::Country) || column.says("prefi dial digit pattern");
        sheet.take_or_ask(Field::Prefix, &found.only(is_needed));
        sheet.fall_back(&[Field::Prefix, Field::Country]);
    }
    assign_increments(sheet);
    assign_terms(sheet);
}

fn assign_increments(sheet: &mut Sheet<'_>) {
    let is_split = sheet.has(Field::FirstIncrement) || sheet.has(Field::NextIncrement);
    sheet.take(Field::Increments, &sheet.candidates(&INCREMENTS).only(|_| !is_split));
    let is_timed = |column: &Column<'_>| column.says(TIMING) || column.says("time");
    let steps = |sheet: &Sheet<'_>, clue: &Clue| {
        let found = sheet.candidates(clue).named().only(|column| sheet.has_only(column.at, is_step));
        found.only(|column| is_timed(column) || !column.says("charge cost fee price")).sole()
    };
    let next = steps(sheet, &NEXT_INCREMENT)
        .filter(|_| !sheet.has(Field::Increments) && !sheet.has(Field::NextIncrement));
    next.into_iter().for_each(|column| sheet.judge(column, Field::NextIncrement));
    // A bare `Minimum` may be money, unless it stands beside an increment.
    let has_step = [Field::Increments, Field::NextIncrement].into_iter().any(|field| {
        sheet.sample(field).is_some_and(|column| column.holds(is_step)) && sheet.mapping.get("unit").is_none()
    });
    let minimum = sheet.column(Field::Minimum).filter(|at| {
        let is_bare =
            sheet.header_of(*at).eq_ignore_ascii_case("minimum") && sheet.mapping.get("minimum").is_none();
        has_step && is_bare && sheet.has_only(*at, is_step)
    });
    let first =
        steps(sheet, &FIRST_INCREMENT).filter(|at| has_step || sheet.columns.get(*at).is_some_and(is_timed));
    if let Some(column) = first.or(minimum).filter(|_| !sheet.has(Field::FirstIncrement)) {
        sheet.judge(column, Field::FirstIncrement);
    }
}

fn assign_terms(sheet: &mut Sheet<'_>) {
    for (field, clue) in [(Field::Connect, CONNECT), (Field::Since, SINCE), (Field::Until, UNTIL)] {
        sheet.take_named(field, &clue);
    }
    let allows =
        |column: &Column<'_>| sheet.rows.iter().any(|row| status::flag(row.cell(column.at)) == Some(false));
    sheet.take(Field::Barred, &sheet.candidates(&BARRED).named().only(allows));
    // Zeros say that there is no such price.
    let off_peak = Clue { hints: OFF_PEAK, against: &[CONNECTING, OTHER_AMOUNTS, TIMING], ..CONNECT };
    let is_priced = |column: &Column<'_>| column.holds(|cell| cell.contains(|c| matches!(c, '1'..='9')));
    sheet.take(Field::OffPeak, &sheet.candidates(&off_peak).named().only(is_priced));
}

fn is_counter(column: &Column<'_>) -> bool {
    column.cells.len() > 1 && (1..).zip(&column.cells).all(|(number, cell)| cell.parse() == Ok(number))
}

/// Runs after the questions about unread columns, so that a name hides no doubt.
pub(super) fn assign_name(sheet: &mut Sheet<'_>) {
    sheet.take(Field::Name, &sheet.candidates(&NAME).named().first());
}

/// The fields without a column that could read this one, which spaces separate.
pub(super) fn fields_for(sheet: &Sheet<'_>, column: usize) -> &'static str {
    let holds = |fits: Test| sheet.columns.get(column).is_some_and(|column| column.holds(fits));
    let kinds: [(Test, &str); 8] = [
        (cells::is_date, "since until"),
        (INCREMENTS.fits, "increments"),
        (|cell| cells::yes_or_no(cell).is_some(), "barred next_s"),
        (is_step, "first_s next_s"),
        (cells::is_currency, "currency"),
        (cells::is_digits, "prefix country_code area_code connect"),
        (amount::is_number, "per_minute connect minimum off_peak"),
        (|cell| status::is_priced(cell).is_some(), "status"),
    ];
    kinds.into_iter().find(|(fits, _)| holds(*fits)).map_or("", |(_, fields)| fields)
}
