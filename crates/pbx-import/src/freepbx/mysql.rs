//! Reads the rows of a MySQL or MariaDB dump. No statement is run.

use std::collections::BTreeMap;

use encoding_rs::WINDOWS_1252;

use crate::error::{Error, Result};
use crate::tree::decode;

/// The statements of a dump that hold no rows.
const SKIPPED: [&str; 11] =
    ["set", "drop", "lock", "unlock", "create", "alter", "start", "begin", "commit", "truncate", "flush"];
/// The words that start a line of `CREATE TABLE` other than a column.
const CONSTRAINTS: [&str; 9] =
    ["primary", "key", "unique", "index", "constraint", "fulltext", "foreign", "check", "spatial"];

/// Takes a row: its table, its line, the names of its columns and its values. NULL is an empty value.
pub(super) type Visit<'a> = dyn FnMut(&str, usize, &[String], &[String]) + 'a;

#[derive(Debug, PartialEq)]
enum Token {
    /// A keyword, a number, or a name without quotes.
    Word(String),
    Name(String),
    Text(String),
    Sign(char),
}

struct Parser<'a> {
    file: &'a str,
    rest: &'a str,
    line: usize,
    /// The line on which the current statement starts.
    start: usize,
    columns: BTreeMap<String, Vec<String>>,
}

pub(super) fn read(file: &str, text: &str, visit: &mut Visit<'_>) -> Result<()> {
    let mut parser = Parser { file, rest: text, line: 1, start: 1, columns: BTreeMap::new() };
    // A dump of a whole server has other databases, whose tables can have the same names.
    let (has_several, mut database) = (text.contains("\nUSE `asterisk`;"), String::new());
    while let Some(token) = parser.token()? {
        parser.start = parser.line;
        let word = match token {
            Token::Sign(';') => continue,
            Token::Word(word) => word.to_ascii_lowercase(),
            _ => String::new(),
        };
        match word.as_str() {
            "insert" | "replace" => parser.insert(&database, visit)?,
            "create" => parser.create()?,
            "use" => match parser.next()? {
                Token::Name(name) if has_several && name != "asterisk" => database = format!("{name}."),
                _ => database.clear(),
            },
            "delimiter" => parser.skip_past("\nDELIMITER ;", "has a `DELIMITER` that is never reset")?,
            word if SKIPPED.contains(&word) => parser.skip_statement()?,
            _ => return Err(parser.error("is no statement of a MySQL dump")),
        }
    }
    let has_header =
        |line: &str| line.starts_with("-- MySQL dump 10.1") || line.starts_with("-- MariaDB dump");
    if text.lines().take(3).any(has_header) && !text.contains("\n-- Dump completed") {
        return Err(parser.error("is cut off: the line `-- Dump completed` is missing"));
    }
    Ok(())
}

impl Parser<'_> {
    fn error(&self, why: &str) -> Error {
        Error::at(self.file, self.line, why)
    }

    fn advance(&mut self, bytes: usize) {
        let (passed, rest) = self.rest.split_at_checked(bytes).unwrap_or((self.rest, ""));
        self.line += passed.matches('\n').count();
        self.rest = rest;
    }

    fn skip_past(&mut self, end: &str, why: &str) -> Result<()> {
        let at = self.rest.find(end).ok_or_else(|| self.error(why))?;
        self.advance(at + end.len());
        Ok(())
    }

    fn skip_statement(&mut self) -> Result<()> {
        while self.next()? != Token::Sign(';') {}
        Ok(())
    }

    /// The next token of a statement.
    fn next(&mut self) -> Result<Token> {
        self.token()?.ok_or_else(|| Error::at(self.file, self.start, "starts a statement that is cut off"))
    }

    fn token(&mut self) -> Result<Option<Token>> {
        loop {
            self.advance(self.rest.len() - self.rest.trim_start().len());
            if self.rest.starts_with("--") || self.rest.starts_with('#') {
                self.advance(self.rest.find('\n').unwrap_or(self.rest.len()));
            } else if self.rest.starts_with("/*") {
                self.skip_past("*/", "starts a comment that is cut off")?;
            } else {
                break;
            }
        }
        let is_in_word = |one: char| one.is_alphanumeric() || "_$.+-@".contains(one);
        let Some(first) = self.rest.chars().next() else { return Ok(None) };
        Ok(Some(match first {
            '`' => Token::Name(self.quoted(first)?),
            '\'' | '"' => Token::Text(self.quoted(first)?),
            _ if is_in_word(first) => {
                let word = self.rest.split(|one| !is_in_word(one)).next().unwrap_or_default().to_owned();
                self.advance(word.len());
                Token::Word(word)
            }
            _ => {
                self.advance(first.len_utf8());
                Token::Sign(first)
            }
        }))
    }

    fn quoted(&mut self, quote: char) -> Result<String> {
        let (mut text, mut all) = (String::new(), self.rest.char_indices().skip(1).peekable());
        while let Some((at, one)) = all.next() {
            match one {
                '\\' if quote != '`' => text.extend(all.next().map(|(_, escaped)| match escaped {
                    'n' => '\n',
                    'r' => '\r',
                    't' => '\t',
                    '0' => '\0',
                    'b' => '\x08',
                    'Z' => '\x1a',
                    other => other,
                })),
                _ if one != quote || all.next_if(|(_, next)| *next == quote).is_some() => text.push(one),
                _ => {
                    self.advance(at + 1);
                    return Ok(text);
                }
            }
        }
        Err(self.error("starts a text that is cut off"))
    }

    /// The words and names before the first sign or `VALUES`, and that token.
    fn head(&mut self) -> Result<(Vec<String>, Token)> {
        let mut words = Vec::new();
        loop {
            match self.next()? {
                Token::Word(word) if !word.eq_ignore_ascii_case("values") => {
                    words.extend(word.rsplit('.').next().map(str::to_ascii_lowercase));
                }
                Token::Name(name) => words.push(name.to_ascii_lowercase()),
                end => return Ok((words, end)),
            }
        }
    }

    /// Reads a list after its `(`. `element` gets each token, and whether it starts an element.
    fn list(&mut self, mut element: impl FnMut(Token, bool)) -> Result<()> {
        let (mut depth, mut is_first) = (0_usize, true);
        loop {
            match self.next()? {
                Token::Sign(')') if depth == 0 => return Ok(()),
                Token::Sign(',') if depth == 0 => is_first = true,
                Token::Sign(';') => return Err(self.error("has a `(` without a `)`")),
                Token::Sign(')') => depth -= 1,
                Token::Sign('(') => depth += 1,
                token => element(token, std::mem::take(&mut is_first)),
            }
        }
    }

    fn names(&mut self) -> Result<Vec<String>> {
        let mut names = Vec::new();
        self.list(|token, is_first| match token {
            Token::Word(word) if CONSTRAINTS.iter().any(|one| word.eq_ignore_ascii_case(one)) => {}
            Token::Word(name) | Token::Name(name) | Token::Text(name) if is_first => {
                names.push(name.to_ascii_lowercase())
            }
            _ => {}
        })?;
        Ok(names)
    }

    fn create(&mut self) -> Result<()> {
        match self.head()? {
            (_, Token::Sign(';')) => return Ok(()),
            (mut words, Token::Sign('(')) if words.iter().any(|word| word == "table") => {
                let names = self.names()?;
                self.columns.insert(words.pop().unwrap_or_default(), names);
            }
            _ => {}
        }
        self.skip_statement()
    }

    fn insert(&mut self, database: &str, visit: &mut Visit<'_>) -> Result<()> {
        let (mut words, mut end) = self.head()?;
        let table = words.pop().unwrap_or_default();
        let mut names = self.columns.get(&table).cloned();
        if end == Token::Sign('(') {
            names = Some(self.names()?);
            end = self.next()?;
        }
        if !matches!(end, Token::Word(word) if word.eq_ignore_ascii_case("values")) {
            return Err(self.error("has an `INSERT` without `VALUES`"));
        }
        let names = names
            .ok_or_else(|| self.error("has rows without column names; dump the tables' structure too"))?;
        let table = format!("{database}{table}");
        while self.next()? == Token::Sign('(') {
            let (line, values) = (self.line, self.values()?);
            if values.len() != names.len() {
                return Err(self.error(&format!("has {} values for {} columns", values.len(), names.len())));
            }
            visit(&table, line, &names, &values);
            match self.next()? {
                Token::Sign(',') => {}
                Token::Sign(';') => return Ok(()),
                _ => break,
            }
        }
        Err(self.error("has something other than a row after `VALUES`"))
    }

    /// A value is its last token, because a character set can precede it: `_binary 'text'`.
    fn values(&mut self) -> Result<Vec<String>> {
        let mut values = Vec::new();
        self.list(|token, is_first| {
            if !is_first {
                values.pop();
            }
            values.push(match token {
                Token::Word(word) if word.eq_ignore_ascii_case("null") => String::new(),
                Token::Word(word) => match word.strip_prefix("0x").map(base16ct::mixed::decode_vec) {
                    Some(Ok(bytes)) => decode(&bytes),
                    _ => word,
                },
                Token::Text(text) | Token::Name(text) => repaired(text),
                Token::Sign(_) => String::new(),
            });
        })?;
        Ok(values)
    }
}

/// Old versions keep UTF-8 in Latin-1 tables, so a dump encodes it twice.
fn repaired(text: String) -> String {
    if text.is_ascii() {
        return text;
    }
    let (bytes, _, is_lossy) = WINDOWS_1252.encode(&text);
    let once = str::from_utf8(&bytes).ok().filter(|_| !is_lossy).map(str::to_owned);
    once.unwrap_or(text)
}
