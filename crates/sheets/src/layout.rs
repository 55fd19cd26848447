//! Finds the parts of a table: the header, the title and footer lines, and the field that each column holds.

mod dates;
mod doubts;
mod judging;
mod proposal;
mod start;

pub(crate) use self::doubts::{Doubt, UNIT, Words, is_among};
pub(crate) use self::start::by_shape;
use self::start::{is_label, is_value};
use tandem_state::{Message, message};

use crate::errors::{Examples, excerpt};
use crate::judge::Column;
use crate::mapping::Mapping;
use crate::report::{ColumnReport, Report};
use crate::table::{Limits, Reader, Row, SAMPLE_ROWS, Table};
use crate::{Answer, advise};

/// The name in a mapping that skips a column.
const IGNORE: &str = "ignore";
/// The name in a mapping that leaves out rows.
pub(crate) const SKIP: &str = "skip";
/// The names in a mapping that the table reader interprets.
const READER_OPTIONS: [&str; 5] = ["sheet", "file", "encoding", "struck", SKIP];

/// The fields that an import looks for in a table.
pub(crate) struct Schema<F: 'static> {
    pub(crate) fields: &'static [FieldSpec<F>],
    /// The fields that identify a row. A header names at least one of them.
    pub(crate) keys: &'static [F],
    /// The other names that a mapping may contain.
    pub(crate) options: &'static [&'static str],
    /// Reduces a header to the form in which [`FieldSpec`] lists it.
    pub(crate) normalize: fn(&str) -> String,
    /// Whether a cell shows that its row is data rather than a title or a header.
    pub(crate) is_data: fn(&str) -> bool,
    /// Whether a cell can hold a field. A header is not believed if none of its cells can.
    pub(crate) fits: fn(F, &str) -> bool,
    /// The fields that go to the first of several columns with a header for them, without a question.
    pub(crate) first_wins: &'static [F],
}

/// A field, its name in a mapping, and its headers, separated by spaces. Headers after a `|` count only if no column
/// has one of those before it.
pub(crate) type FieldSpec<F> = (F, &'static str, &'static str);

impl<F: Copy + PartialEq> Schema<F> {
    pub(crate) fn read(&self, bytes: &[u8], mapping: &Mapping, limits: Limits) -> Result<Table, Message> {
        let fields = self.fields.iter().map(|(_, name, _)| *name);
        let names: Vec<&str> = fields.chain([IGNORE]).chain(self.options.iter().copied()).collect();
        let is_known = |name: &&str| names.contains(name) || READER_OPTIONS.contains(name);
        if let Some(unknown) = mapping.iter().map(|(name, _)| name).find(|name| !is_known(name)) {
            return Err(format!(
                "cannot map a column to {}; expected one of {}",
                excerpt(unknown),
                names.join(", ")
            )
            .into());
        }
        Reader::read(bytes, mapping, limits, &|table| {
            self.named_header(table, mapping).map_or(0, |(_, known)| known)
        })
    }

    /// The field that a header stands for, and how far down its list the header is.
    pub(crate) fn recognize(&self, header: &str) -> Option<(F, usize)> {
        let plain = (self.normalize)(excerpt(header));
        self.fields.iter().find_map(|(field, name, headers)| {
            let is_listed = |tier: &str| tier.split_whitespace().any(|known| known == plain);
            let tier = headers.split('|').position(is_listed);
            Some((*field, tier.or((header == *name).then_some(0))?))
        })
    }

    /// The first row that names a key and the most fields, and the number of those fields.
    fn named_header(&self, table: &Table, mapping: &Mapping) -> Option<(usize, usize)> {
        let field_of = |cell: &str| {
            let is_mapped = |name: &str| mapping.get(name).is_some_and(|header| same_header(header, cell));
            let mapped = self.fields.iter().find(|(_, name, _)| is_mapped(name)).map(|(field, ..)| *field);
            mapped.filter(|_| !(self.is_data)(cell)).or_else(|| Some(self.recognize(cell)?.0))
        };
        let scored = table.rows().take(SAMPLE_ROWS).enumerate().filter_map(|(at, row)| {
            let fields: Vec<F> = row.filled_cells().filter_map(field_of).collect();
            // A cell of data can equal a header, as the country code CC does.
            let is_header = fields.len() > 1 || !row.cells().any(self.is_data);
            (is_header && fields.iter().any(|field| self.keys.contains(field))).then_some((at, fields.len()))
        });
        scored.rev().max_by_key(|(_, known)| *known)
    }

    /// The header's index, if there is one, and that of the first row after the titles and the header.
    fn find_start(&self, table: &Table, mapping: &Mapping) -> (Option<usize>, usize) {
        let Some((named, known)) = self.named_header(table, mapping) else {
            return by_shape(table, self.is_data);
        };
        // One known word can also be the label of a title.
        let width = |at: usize| table.row(at).map_or(0, |row| row.filled_cells().count());
        let is_better = |at: &usize| known == 1 && *at > named && width(*at) > 2 * width(named);
        let header = start::widest_header(table, self.is_data).filter(is_better).unwrap_or(named);
        (Some(header), header + 1)
    }
}

/// The use of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role<F> {
    Unknown,
    /// The user chose to skip it, or chose another column for its field.
    Skipped,
    Read(F),
}

/// A table with its parts identified.
pub(crate) struct Layout<'a, F: 'static> {
    schema: &'a Schema<F>,
    pub(crate) mapping: &'a Mapping,
    pub(crate) header: Option<Row<'a>>,
    pub(crate) rows: Vec<Row<'a>>,
    /// Titles, section headings and footers.
    pub(crate) remarks: Vec<Row<'a>>,
    pub(crate) roles: Vec<Role<F>>,
    pub(crate) notes: Vec<Message>,
    /// The values of fields in rows that have none.
    pub(crate) defaults: &'a [(F, String)],
    pub(crate) columns: Vec<Column<'a>>,
    /// The columns whose fields their cells have shown.
    pub(crate) judged: Vec<usize>,
    /// The questions that have come up so far.
    pub(crate) open: Vec<Message>,
}

impl<'a, F: Copy + PartialEq> Layout<'a, F> {
    /// The layout in which only the mapping has given columns their roles.
    fn as_mapped(table: &'a Table, schema: &'a Schema<F>, mapping: &'a Mapping) -> Result<Self, Message> {
        let (header_at, start) = schema.find_start(table, mapping);
        let header = header_at.and_then(|at| table.row(at));
        let mut remarks: Vec<Row<'a>> = table.rows().take(header_at.unwrap_or(start)).collect();
        let has_values = |row: Row<'_>| row.cells().any(|cell| is_value(cell) || (schema.is_data)(cell));
        let end = table.rows().rposition(|row| !is_label(row) && has_values(row)).map_or(0, |at| at + 1);
        let mut rows = Vec::new();
        for (at, row) in table.rows().enumerate().skip(start) {
            let is_heading = row.filled_cells().nth(1).is_none() && !has_values(row);
            let repeats_header = header.is_some_and(|header| header.cells().eq(row.cells()));
            if at >= end || repeats_header || is_heading { &mut remarks } else { &mut rows }.push(row);
        }
        let (columns, notes, judged, open) =
            (Column::all(header, &rows), table.notes.clone(), Vec::new(), Vec::new());
        let roles = vec![Role::Unknown; columns.len()];
        let mut layout = Layout {
            schema,
            mapping,
            header,
            rows,
            remarks,
            roles,
            notes,
            defaults: &[],
            columns,
            judged,
            open,
        };
        layout.skip_rows()?;
        layout.apply_mapping()?;
        Ok(layout)
    }

    pub(crate) fn recognize_headers(&mut self) {
        let fields = self.schema.fields;
        fields.iter().for_each(|(field, name, _)| self.recognize(*field, name));
    }

    /// Leaves out the rows that the mapping names by `COLUMN:TEXT`. That answers the question about the column.
    fn skip_rows(&mut self) -> Result<(), Message> {
        for given in self.mapping.all(SKIP) {
            let (wanted, text) =
                given.split_once(':').ok_or("skip must be a column and a text, as in Status:Left")?;
            let (column, mut skipped, mut lines) =
                (self.only(wanted)?, Examples::default(), Examples::default());
            for row in self.rows.extract_if(.., |row| same_header(row.cell(column), text)) {
                skipped.add(|| format!("line {}", row.line()));
                lines.add(|| row.line().to_string());
            }
            self.notes.extend((skipped.count > 0).then(|| {
                message!(
                    lines_left_out(lines = lines.to_param()),
                    "rows with {text:?} are left out: {skipped}"
                )
            }));
            if self.schema.recognize(self.header_of(column)).is_none() {
                self.assign(column, Role::Skipped);
            }
        }
        Ok(())
    }

    /// The one column that a mapping means.
    pub(crate) fn only(&self, wanted: &str) -> Result<usize, Message> {
        match self.find(wanted).as_slice() {
            [] => Err(self.with_found(message!(
                unknown_column(label = excerpt(wanted)),
                "no column is named {label:?}"
            ))),
            [column] => Ok(*column),
            _ => Err(message!(
                rival_columns(field = excerpt(wanted)),
                "several columns are named {field:?}; use a column number"
            )),
        }
    }

    fn apply_mapping(&mut self) -> Result<(), Message> {
        for wanted in self.mapping.all(IGNORE) {
            self.find(wanted).into_iter().for_each(|column| self.assign(column, Role::Skipped));
        }
        for (field, name, _) in self.schema.fields {
            let Some(wanted) = self.mapping.get(name) else { continue };
            let column = self.only(wanted)?;
            if matches!(self.roles.get(column), Some(Role::Read(_))) {
                return Err(message!(
                    column_mapped_twice(label = self.label(column)),
                    "the column {label:?} is mapped to two fields"
                ));
            }
            self.assign(column, Role::Read(*field));
        }
        Ok(())
    }

    /// The columns with this header, or else the column with this number.
    fn find(&self, wanted: &str) -> Vec<usize> {
        let columns = 0..self.roles.len();
        let named: Vec<usize> =
            columns.clone().filter(|at| same_header(self.header_of(*at), wanted)).collect();
        let numbered = wanted.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
        if named.is_empty() {
            numbered.filter(|at| columns.contains(at)).into_iter().collect()
        } else {
            named
        }
    }

    /// Gives a field to the column whose header stands for it, unless the mapping has chosen a column.
    fn recognize(&mut self, field: F, name: &str) {
        let tier =
            |column: usize| self.schema.recognize(self.header_of(column)).filter(|(of, _)| *of == field);
        let is_belied = |column: usize| self.has_only(column, |cell| !(self.schema.fits)(field, cell));
        let rivals = self.unknown().filter_map(|at| Some((tier(at)?.1, at)));
        let mut rivals: Vec<(usize, usize)> = rivals.filter(|(_, at)| !is_belied(*at)).collect();
        rivals.sort_unstable();
        if self.column(field).is_some() {
            rivals.iter().for_each(|(_, column)| self.assign(*column, Role::Skipped));
        } else if let Some((&(best, chosen), others)) = rivals.split_first() {
            let differs = |other: usize| self.rows.iter().any(|row| row.cell(chosen) != row.cell(other));
            let (same, different): (Vec<usize>, Vec<usize>) = others
                .iter()
                .filter(|(tier, _)| *tier == best)
                .map(|(_, at)| *at)
                .partition(|at| !differs(*at));
            if !different.is_empty() && !self.schema.first_wins.contains(&field) {
                self.open.push(self.choice(name, chosen, &different));
            }
            same.into_iter().for_each(|column| self.assign(column, Role::Skipped));
            self.assign(chosen, Role::Read(field));
        }
    }

    fn choice(&self, name: &str, first: usize, others: &[usize]) -> Message {
        let quantifier = if others.len() == 1 { "both" } else { "all" };
        let all = || std::iter::once(&first).chain(others);
        if all().any(|column| self.find(self.header_of(*column)).len() > 1) {
            let numbered = |column: &usize| format!("{} ({:?})", column + 1, self.label(*column));
            let columns = all().map(numbered).collect::<Vec<_>>().join(" and ");
            let question =
                message!(rival_columns(field = name), "the columns {columns} {quantifier} match {name}");
            return advise!(
                question,
                "; choose one by its number, as in {}",
                Answer::word(name, &(first + 1).to_string())
            );
        }
        let others: Vec<String> = others.iter().map(|column| format!("{:?}", self.label(*column))).collect();
        let (first, others) = (self.label(first), others.join(" and "));
        let question =
            message!(rival_columns(field = name), "{first:?} and {others} {quantifier} match {name}");
        advise!(question, "; choose one, as in {}", Answer::text(name, &first))
    }

    pub(crate) fn assign(&mut self, column: usize, role: Role<F>) {
        if let Some(old) = self.roles.get_mut(column) {
            *old = role;
        }
    }

    pub(crate) fn column(&self, field: F) -> Option<usize> {
        self.roles.iter().position(|role| *role == Role::Read(field))
    }

    pub(crate) fn has(&self, field: F) -> bool {
        self.column(field).is_some()
    }

    /// The columns that are neither read nor skipped.
    pub(crate) fn unknown(&self) -> impl Iterator<Item = usize> {
        self.roles.iter().enumerate().filter(|(_, role)| **role == Role::Unknown).map(|(column, _)| column)
    }

    /// A field's text in a row, or else its default, which is usually empty.
    pub(crate) fn cell(&self, row: Row<'a>, field: F) -> &'a str {
        let own = self.column(field).map(|column| row.cell(column)).filter(|cell| !cell.is_empty());
        own.or_else(|| self.default_of(field)).unwrap_or_default()
    }

    pub(crate) fn default_of(&self, field: F) -> Option<&'a str> {
        self.defaults.iter().find(|(other, _)| *other == field).map(|(_, value)| value.as_str())
    }

    /// The non-empty cells of a column.
    pub(crate) fn values(&self, column: usize) -> impl Iterator<Item = &'a str> {
        self.rows.iter().map(move |row| row.cell(column)).filter(|cell| !cell.is_empty())
    }

    pub(crate) fn header_of(&self, column: usize) -> &'a str {
        self.header.map_or("", |header| header.cell(column))
    }

    /// How messages and mappings refer to a column: by its header, or else by its number.
    pub(crate) fn label(&self, column: usize) -> String {
        match self.header_of(column) {
            "" => (column + 1).to_string(),
            header => excerpt(header).to_owned(),
        }
    }

    /// A field's name in a mapping.
    fn name_of(&self, field: F) -> &'static str {
        self.schema.fields.iter().find(|(other, ..)| *other == field).map_or("", |(_, name, _)| name)
    }

    pub(crate) fn label_of(&self, field: F) -> String {
        self.column(field).map(|column| self.label(column)).unwrap_or_default()
    }

    /// The refusal of a table that lacks a required field.
    fn missing(&self, name: &str, lists_headers: bool) -> Message {
        let question = message!(missing_column(field = name), "cannot find the {name} column");
        let question = advise!(question, "; map it with {}", Answer::open(name, "COLUMN"));
        if lists_headers { self.with_found(question) } else { question }
    }

    /// Adds the headers to a question, or else the cells of the first row.
    fn with_found(&self, question: Message) -> Message {
        let (name, words, row) = match (self.header, self.rows.first()) {
            (Some(header), _) => ("headers", "found", header),
            (None, Some(first)) => (
                "first_row",
                "the file has no header, so give column numbers from 1; its first row is",
                *first,
            ),
            (None, None) => return question.between("", "; the file has no rows"),
        };
        let cells: Vec<&str> = row.cells().map(excerpt).collect();
        question.with(name, &cells).between("", &format!("; {words}: {}", cells.join(", ")))
    }

    pub(crate) fn report(&self) -> Report {
        let columns = self.roles.iter().enumerate().map(|(column, role)| ColumnReport {
            number: column + 1,
            header: excerpt(self.header_of(column)).to_owned(),
            field: if let Role::Read(field) = role { Some(self.name_of(*field)) } else { None },
            example: excerpt(self.values(column).next().unwrap_or_default()).to_owned(),
        });
        let columns =
            columns.filter(|column| !column.header.is_empty() || !column.example.is_empty()).collect();
        let (mut remarks, mut lines) = (Examples::default(), Examples::default());
        for row in &self.remarks {
            remarks.add(|| format!("line {} ({:?})", row.line(), excerpt(&row.text())));
            lines.add(|| format!("{} ({:?})", row.line(), excerpt(&row.text())));
        }
        let remarks = (remarks.count > 0).then(|| {
            message!(
                lines_left_out(lines = lines.to_param()),
                "title and footer lines are left out: {remarks}"
            )
        });
        Report {
            columns,
            notes: self.notes.iter().cloned().chain(remarks).chain(self.judged_note()).collect(),
        }
    }
}

fn same_header(one: &str, other: &str) -> bool {
    let letters = |text| str::split_whitespace(text).flat_map(str::chars).flat_map(char::to_lowercase);
    letters(one).eq(letters(other))
}
