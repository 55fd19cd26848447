//! Judges what a column holds: by its cells first, and by the words of its header second.
//!
//! An import describes each field with a [`Clue`]. Only a column whose cells fit is a candidate, and the header merely
//! ranks the candidates or rules one out. So a header in any language is enough if one column fits.

use std::collections::BTreeSet;

use tandem_state::bounds::truncate;
use tandem_state::names::fold;
use tandem_state::{Message, message};

use crate::cells;
use crate::errors::excerpt;
use crate::table::{Row, SAMPLE_ROWS};

/// The most bytes of a cell that are judged.
const JUDGED_BYTES_MAX: usize = 200;

/// Tells whether a cell has a kind of value.
pub(crate) type Test = fn(&str) -> bool;

/// The signs that a column holds a field. Spaces separate the stems of words. A stem of up to three letters must be a
/// whole word, one of four a word's start or end, and a longer one any part. `end*` is a start, and `rate.` a word.
#[derive(Clone, Copy)]
pub(crate) struct Clue {
    pub(crate) fits: Test,
    /// Stems that speak for the field. Those before a `|` weigh more than those after it.
    pub(crate) hints: &'static str,
    /// Stems with which a header says that such cells mean something else.
    pub(crate) against: &'static [&'static str],
}

/// The stems of identifiers, which can look like any kind of number.
pub(crate) const IDENTIFIERS: &str = "id uid uuid guid ref reference serial index row line imei imsi account acct \
    konto conto cuenta compte iban card zip postal";
pub(crate) const CALLERS: &str = "from caller calling source src orig cli clid ani a anumber anrufer chiamante \
    appelant llamante origem";
pub(crate) const CALLEES: &str = "called callee dial dest dst to b bnumber dnis cld terminat receiver recipient ziel \
    angerufen chiamato appele llamado";

/// A column's header, and its first values.
#[derive(Debug, Clone)]
pub(crate) struct Column<'a> {
    pub(crate) at: usize,
    words: Vec<String>,
    pub(crate) cells: Vec<&'a str>,
    /// At least half of the first rows have a value.
    pub(crate) is_dense: bool,
}

impl<'a> Column<'a> {
    pub(crate) fn all(header: Option<Row<'a>>, rows: &[Row<'a>]) -> Vec<Column<'a>> {
        let width = header.iter().chain(rows).map(|row| row.width()).max().unwrap_or(0);
        let column = |at: usize| {
            let values =
                |count| rows.iter().take(count).map(|row| row.cell(at)).filter(|cell| !cells::is_blank(cell));
            Column {
                at,
                words: words_of(header.map_or("", |header| excerpt(header.cell(at)))),
                cells: values(usize::MAX)
                    .take(SAMPLE_ROWS)
                    .map(|cell| truncate(cell, JUDGED_BYTES_MAX))
                    .collect(),
                is_dense: 2 * values(SAMPLE_ROWS).count() >= rows.len().min(SAMPLE_ROWS),
            }
        };
        (0..width).map(column).collect()
    }

    /// Whether two thirds of the cells pass the test. The others may be totals, or faults of their rows.
    pub(crate) fn holds(&self, test: impl Fn(&str) -> bool) -> bool {
        !self.cells.is_empty()
            && 3 * self.cells.iter().filter(|cell| test(cell)).count() >= 2 * self.cells.len()
    }

    pub(crate) fn has_any(&self, test: impl Fn(&str) -> bool) -> bool {
        self.cells.iter().any(|cell| test(cell))
    }

    /// Whether the header has a word with one of these stems.
    pub(crate) fn says(&self, stems: &str) -> bool {
        let matches = |word: &str, stem: &str| match stem.chars().count() {
            _ if stem.ends_with('*') => word.starts_with(stem.trim_end_matches('*')),
            _ if stem.ends_with('.') => word == stem.trim_end_matches('.'),
            ..=3 => word == stem,
            4 => word.starts_with(stem) || word.ends_with(stem),
            _ => word.contains(stem),
        };
        stems.split_whitespace().any(|stem| self.words.iter().any(|word| matches(word, stem)))
    }

    pub(crate) fn speaks_against(&self, clue: &Clue) -> bool {
        clue.against.iter().any(|stems| self.says(stems))
    }

    pub(crate) fn distinct(&self) -> usize {
        BTreeSet::from_iter(&self.cells).len()
    }
}

/// Says which columns no known header or mapping has named.
pub(crate) fn note(columns: &[String]) -> Message {
    message!(judged_columns(columns), "these columns are recognised by their cells: {}", columns.join(", "))
}

/// The words of a header such as `callStart_UTC`, in lower case and without accents.
fn words_of(header: &str) -> Vec<String> {
    let mut spaced = String::new();
    for (before, letter) in std::iter::once(' ').chain(header.chars()).zip(header.chars()) {
        spaced.extend(
            (before.is_lowercase() && letter.is_uppercase()).then_some(' ').into_iter().chain([letter]),
        );
    }
    let folded = fold(&spaced);
    folded.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

/// The columns that fit a clue equally well, in the order of the file.
#[derive(Debug, Clone)]
pub(crate) struct Candidates<'a> {
    pub(crate) columns: Vec<Column<'a>>,
    /// Their headers speak for the field.
    pub(crate) are_named: bool,
}

impl<'a> Candidates<'a> {
    pub(crate) fn among<'c>(columns: impl Iterator<Item = &'c Column<'a>>, clue: &Clue) -> Candidates<'a>
    where
        'a: 'c,
    {
        let rank = |column: &Column<'_>| {
            let tier = clue.hints.split('|').position(|stems| column.says(stems));
            tier.or(column.is_dense.then_some(usize::MAX))
        };
        let fitting = columns.filter(|column| !column.speaks_against(clue) && column.holds(clue.fits));
        let ranked: Vec<(usize, &Column<'a>)> =
            fitting.filter_map(|column| Some((rank(column)?, column))).collect();
        let best = ranked.iter().map(|(rank, _)| *rank).min().unwrap_or(usize::MAX);
        let mut columns: Vec<Column<'a>> = Vec::new();
        for (_, column) in ranked.into_iter().filter(|(rank, _)| *rank == best) {
            if columns.iter().all(|earlier| earlier.cells != column.cells) {
                columns.push(column.clone());
            }
        }
        Candidates { columns, are_named: best < usize::MAX }
    }

    /// Keeps the columns that pass the test.
    pub(crate) fn only(mut self, test: impl Fn(&Column<'a>) -> bool) -> Self {
        self.columns.retain(test);
        self
    }

    /// Like [`Candidates::only`], unless no column passes.
    pub(crate) fn preferring(self, test: impl Fn(&Column<'a>) -> bool) -> Self {
        if self.columns.iter().any(&test) { self.only(test) } else { self }
    }

    /// Drops the columns that have far fewer different values than another.
    pub(crate) fn varied(self) -> Self {
        let most = self.columns.iter().map(Column::distinct).max().unwrap_or(0);
        self.only(|column| 3 * column.distinct() > most)
    }

    /// For a field that cells alone cannot show: keeps the columns whose headers speak for it, or that pass the test.
    pub(crate) fn named_or(self, test: impl Fn(&Column<'a>) -> bool) -> Self {
        if self.are_named { self } else { self.only(test) }
    }

    pub(crate) fn named(self) -> Self {
        self.named_or(|_| false)
    }

    pub(crate) fn first(mut self) -> Self {
        self.columns.truncate(1);
        self
    }

    pub(crate) fn sole(&self) -> Option<usize> {
        self.columns.first().filter(|_| self.columns.len() == 1).map(|column| column.at)
    }
}
