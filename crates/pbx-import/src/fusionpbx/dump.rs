//! Streams the rows of a plain `pg_dump`, from its `COPY` blocks and its `INSERT` statements. Nothing is executed.

use std::collections::BTreeMap;
use std::io::{BufRead, Read};

use crate::tree::decode;
use crate::{Error, Result};

/// The most bytes of a line or a statement, which can hold a recording in Base64.
const STATEMENT_MAX: u64 = 128 << 20;
/// PostgreSQL's own limit.
const COLUMNS_MAX: usize = 1_600;

/// Receives the rows of the tables that it wants.
pub(super) trait Sink {
    fn wants(&self, table: &str) -> bool;
    /// NULL is an empty value.
    fn row(&mut self, table: &str, columns: &[String], values: Vec<String>, line: usize) -> Result<()>;
}

/// Returns the number of rows of each table that the sink did not want.
pub(super) fn read(
    file: &str,
    from: &mut dyn BufRead,
    sink: &mut dyn Sink,
) -> Result<BTreeMap<String, usize>> {
    let (tables, skipped) = (BTreeMap::new(), BTreeMap::new());
    let mut dump =
        Dump { file, from, sink, line: 0, text: Vec::new(), at: 0, tables, skipped, is_open: false };
    if dump.from.fill_buf().is_ok_and(|start| start.starts_with(b"PGDMP")) {
        let why = "is in pg_dump's custom format; make it plain with `pg_restore -f plain.sql FILE`";
        return Err(Error::of(file, why));
    }
    let start = dump.from.fill_buf().unwrap_or_default();
    if start.starts_with(b"\xff\xfe") || start.starts_with(b"\xfe\xff") {
        return Err(Error::of(file, "is in UTF-16; write it with `pg_dump -f FILE`, or convert it to UTF-8"));
    } else if start.starts_with(b"-- MySQL") || start.starts_with(b"-- MariaDB") {
        return Err(Error::of(
            file,
            "is a dump of MySQL, and not of PostgreSQL; for FreePBX, use `tandem import freepbx`",
        ));
    }
    while let Some(first) = dump.token()? {
        match first {
            Token::Word(word) if word == "copy" => dump.copy()?,
            Token::Word(word) if word == "insert" => dump.insert()?,
            Token::Word(word) if word == "create" => dump.create()?,
            Token::Word(_) => drop(dump.skip_statement()?),
            Token::Sign(b';') => {}
            _ => return Err(dump.error("is not a statement of a PostgreSQL dump")),
        }
    }
    if dump.is_open {
        return Err(dump.error("the dump ends before its last line, so it is truncated"));
    }
    Ok(dump.skipped)
}

#[derive(Debug, PartialEq, Eq)]
enum Token {
    /// A keyword or a number in lower case, or a name.
    Word(String),
    Text(String),
    Sign(u8),
}

struct Dump<'a> {
    file: &'a str,
    from: &'a mut dyn BufRead,
    sink: &'a mut dyn Sink,
    line: usize,
    /// The present line, and the position in it.
    text: Vec<u8>,
    at: usize,
    /// The columns from each `CREATE TABLE`, for an `INSERT` that names none.
    tables: BTreeMap<String, Vec<String>>,
    skipped: BTreeMap<String, usize>,
    /// The comment that begins a dump was seen, and not yet the one that ends it.
    is_open: bool,
}

impl Dump<'_> {
    fn error(&self, why: impl std::fmt::Display) -> Error {
        Error::at(self.file, self.line.max(1), why)
    }

    fn next_line(&mut self) -> Result<bool> {
        self.text.clear();
        let mut limited = (&mut *self.from).take(STATEMENT_MAX);
        let (read, rest) = (limited.read_until(b'\n', &mut self.text), limited.limit());
        self.at = if self.line == 0 && self.text.starts_with(b"\xef\xbb\xbf") { 3 } else { 0 };
        self.line += usize::from(!self.text.is_empty());
        match read {
            Ok(_) if rest == 0 => Err(self.error(format!("is longer than {} MiB", STATEMENT_MAX >> 20))),
            Ok(length) => Ok(length > 0),
            Err(error) => Err(self.error(error)),
        }
    }

    fn rest(&self) -> &[u8] {
        self.text.get(self.at..).unwrap_or_default()
    }

    fn token(&mut self) -> Result<Option<Token>> {
        loop {
            let is_word = |byte: &u8| byte.is_ascii_alphanumeric() || b"_.".contains(byte) || *byte >= 0x80;
            let token = match self.rest() {
                // A backslash begins a command of psql, such as `\connect`.
                line @ ([] | [b'-', b'-', ..] | [b'\\', ..]) => {
                    match line.trim_ascii_end() {
                        b"-- PostgreSQL database dump" => self.is_open = true,
                        b"-- PostgreSQL database dump complete" => self.is_open = false,
                        _ => {}
                    }
                    if self.next_line()? { continue } else { return Ok(None) }
                }
                [space, ..] if space.is_ascii_whitespace() => {
                    self.at += 1;
                    continue;
                }
                [b'/', b'*', ..] => {
                    self.quoted(2, b"*/", false)?;
                    continue;
                }
                [b'\'', ..] => Token::Text(self.quoted(1, b"'", false)?),
                [b'E' | b'e', b'\'', ..] => Token::Text(self.quoted(2, b"'", true)?),
                [b'"', ..] => Token::Word(self.quoted(1, b"\"", false)?),
                [b'$', rest @ ..] if rest.iter().find(|byte| !is_word(byte)) == Some(&b'$') => {
                    let tag: Vec<u8> = b"$"
                        .iter()
                        .chain(rest.iter().take_while(|byte| is_word(byte)))
                        .chain(b"$")
                        .copied()
                        .collect();
                    Token::Text(self.quoted(tag.len(), &tag, false)?)
                }
                word @ [first, ..] if is_word(first) => {
                    let word =
                        word.split(|byte| !is_word(byte)).next().unwrap_or_default().to_ascii_lowercase();
                    self.at += word.len();
                    Token::Word(decode(&word))
                }
                [sign, ..] => {
                    let sign = *sign;
                    self.at += 1;
                    Token::Sign(sign)
                }
            };
            return Ok(Some(token));
        }
    }

    /// The text up to `end`, which can be on a later line. A doubled quote stands for itself.
    fn quoted(&mut self, opening: usize, end: &[u8], has_escapes: bool) -> Result<String> {
        let (first_line, mut value) = (self.line, Vec::new());
        self.at += opening;
        loop {
            let (kept, passed) = match self.rest() {
                [] if u64::try_from(value.len()).is_ok_and(|length| length < STATEMENT_MAX) => {
                    match self.next_line()? {
                        true => continue,
                        false => break,
                    }
                }
                [] => break,
                [b'\\', _, ..] if has_escapes => (2, 2),
                [one, two, ..] if end == [*one] && one == two => (1, 2),
                rest if rest.starts_with(end) => {
                    self.at += end.len();
                    return Ok(if has_escapes { unescape(&value) } else { decode(&value) });
                }
                _ => (1, 1),
            };
            value.extend(self.rest().iter().take(kept));
            self.at += passed;
        }
        Err(Error::at(self.file, first_line, "a quotation or a comment that begins here does not end"))
    }

    fn next(&mut self) -> Result<Token> {
        self.token()?.ok_or_else(|| self.error("the last statement does not end, so the dump is truncated"))
    }

    /// Returns whether the statement has the word `stdin`.
    fn skip_statement(&mut self) -> Result<bool> {
        let mut has_stdin = false;
        loop {
            match self.next()? {
                Token::Sign(b';') => return Ok(has_stdin),
                Token::Word(word) => has_stdin |= word == "stdin",
                Token::Text(_) | Token::Sign(_) => {}
            }
        }
    }

    /// Reads up to the first parenthesis, `VALUES`, `FROM` or semicolon. Returns the name before it without its schema.
    fn table(&mut self) -> Result<(String, Token)> {
        let mut table = String::new();
        loop {
            match self.next()? {
                Token::Word(word) if ["values", "from", "overriding"].contains(&word.as_str()) => {
                    return Ok((table, Token::Word(word)));
                }
                Token::Word(word) => table = word.rsplit('.').next().unwrap_or_default().to_owned(),
                other => return Ok((table, other)),
            }
        }
    }

    /// The first token of each element of a list, after its opening parenthesis. So a cast is ignored.
    fn list(&mut self) -> Result<Vec<String>> {
        let (mut values, mut value, mut sign, mut depth) = (Vec::new(), None, "", 0_usize);
        loop {
            match self.next()? {
                Token::Sign(end @ (b',' | b')')) if depth == 0 => {
                    values.push(value.take().unwrap_or_default());
                    sign = "";
                    if end == b')' {
                        return Ok(values);
                    } else if values.len() > COLUMNS_MAX {
                        return Err(self.error(format!("has more than {COLUMNS_MAX} columns")));
                    }
                }
                Token::Sign(b'(' | b'[') => depth += 1,
                Token::Sign(b')' | b']') => depth = depth.saturating_sub(1),
                Token::Sign(b'-') => sign = "-",
                Token::Sign(b';') => return Err(self.error("a parenthesis is not closed")),
                Token::Word(word) if word == "null" => _ = value.get_or_insert_default(),
                Token::Word(text) | Token::Text(text) if value.is_none() => {
                    value = Some(if sign.is_empty() { text } else { format!("-{text}") });
                }
                _ => {}
            }
        }
    }

    fn create(&mut self) -> Result<()> {
        let is_table = matches!(self.next()?, Token::Word(word) if word == "table" || word == "unlogged");
        let (table, next) = if is_table { self.table()? } else { (String::new(), Token::Sign(0)) };
        if next == Token::Sign(b'(') && self.sink.wants(&table) {
            let mut columns = self.list()?;
            columns.retain(|name| {
                !["constraint", "primary", "unique", "foreign", "check"].contains(&name.as_str())
            });
            self.tables.insert(table, columns);
        }
        if next == Token::Sign(b';') { Ok(()) } else { self.skip_statement().map(drop) }
    }

    /// The table and the columns of a `COPY` or an `INSERT`.
    fn head(&mut self) -> Result<(String, Vec<String>)> {
        let (table, next) = self.table()?;
        let columns = match next {
            Token::Sign(b'(') => self.list()?,
            Token::Word(_) => self.tables.get(&table).cloned().unwrap_or_default(),
            _ => return Err(self.error("is not a statement of a PostgreSQL dump")),
        };
        if columns.is_empty() && self.sink.wants(&table) {
            return Err(self
                .error(format!("the dump does not name the columns of {table}; make it without --inserts")));
        }
        Ok((table, columns))
    }

    fn copy(&mut self) -> Result<()> {
        let (table, columns) = self.head()?;
        if !self.skip_statement()? {
            return Err(self.error("the rows of this COPY are not in the dump"));
        }
        let (first_line, is_wanted, mut skipped) = (self.line, self.sink.wants(&table), 0);
        while self.next_line()? {
            let line = self.text.strip_suffix(b"\n").unwrap_or(&self.text);
            let line = line.strip_suffix(b"\r").unwrap_or(line);
            if line == b"\\." {
                self.at = self.text.len();
                *self.skipped.entry(table).or_default() += skipped;
                return Ok(());
            } else if is_wanted {
                let values = line.split(|byte| *byte == b'\t').take(COLUMNS_MAX + 1);
                let values =
                    values.map(|value| if value == b"\\N" { String::new() } else { unescape(value) });
                self.row(&table, &columns, values.collect(), self.line)?;
            } else {
                skipped += 1;
            }
        }
        Err(Error::at(self.file, first_line, "the rows that begin here do not end, so the dump is truncated"))
    }

    fn insert(&mut self) -> Result<()> {
        let (table, columns) = self.head()?;
        loop {
            match self.next()? {
                Token::Sign(b'(') => {
                    let (line, values) = (self.line, self.list()?);
                    if self.sink.wants(&table) {
                        self.row(&table, &columns, values, line)?;
                    } else {
                        *self.skipped.entry(table.clone()).or_default() += 1;
                    }
                }
                Token::Sign(b';') => return Ok(()),
                Token::Word(word) if word == "on" || word == "returning" => {
                    return self.skip_statement().map(drop);
                }
                Token::Word(word) if word == "select" => {
                    return Err(self.error("this INSERT has a query in place of rows"));
                }
                _ => {}
            }
        }
    }

    fn row(&mut self, table: &str, columns: &[String], values: Vec<String>, line: usize) -> Result<()> {
        if values.len() != columns.len() {
            let why =
                format!("the row has {} values, but {table} has {} columns", values.len(), columns.len());
            return Err(Error::at(self.file, line, why));
        }
        self.sink.row(table, columns, values, line)
    }
}

/// Resolves the backslash sequences of `COPY`'s text format and of `E'…'`.
fn unescape(value: &[u8]) -> String {
    if !value.contains(&b'\\') {
        return decode(value);
    }
    let (mut plain, mut bytes) = (Vec::with_capacity(value.len()), value.iter().copied().peekable());
    while let Some(byte) = bytes.next() {
        let Some(escaped) = bytes.next_if(|_| byte == b'\\') else {
            plain.push(byte);
            continue;
        };
        let mut number = |start: u32, radix: u32| {
            let digits = std::iter::from_fn(|| {
                char::from(bytes.next_if(|one| char::from(*one).is_digit(radix))?).to_digit(radix)
            });
            let [low, ..] = digits.take(2).fold(start, |sum, digit| sum * radix + digit).to_le_bytes();
            low
        };
        plain.push(match escaped {
            b'b' => 8,
            b't' => b'\t',
            b'n' => b'\n',
            b'v' => 11,
            b'f' => 12,
            b'r' => b'\r',
            b'x' => number(0, 16),
            b'0'..=b'7' => number(u32::from(escaped - b'0'), 8),
            other => other,
        });
    }
    decode(&plain)
}
