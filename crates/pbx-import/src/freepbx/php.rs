//! Reads the arrays that PHP's `serialize` writes, as in a legacy backup's `manifest` and `astdb`. Objects are refused.

use crate::error::{Error, Result};
use crate::tree::decode;

const DEPTH_MAX: usize = 16;
const KEY_MAX: usize = 1024;

struct Parser<'a> {
    rest: &'a [u8],
    leaves: Vec<(String, String)>,
}

/// All values that are no arrays, each with the keys that lead to it, such as `/CF/101`.
pub(super) fn read(file: &str, bytes: &[u8]) -> Result<Vec<(String, String)>> {
    let mut parser = Parser { rest: bytes, leaves: Vec::new() };
    if parser.value("", 0).is_some() && parser.rest.trim_ascii().is_empty() {
        return Ok(parser.leaves);
    }
    let passed = bytes.len() - parser.rest.len();
    let line = 1 + bytes.iter().take(passed).filter(|byte| **byte == b'\n').count();
    Err(Error::at(file, line, format!("is not a serialised PHP array at byte {passed}")))
}

impl<'a> Parser<'a> {
    fn value(&mut self, path: &str, depth: usize) -> Option<()> {
        if self.skip(b"a:").is_none() {
            let value = self.scalar()?;
            self.leaves.push((path.to_owned(), value));
            return Some(());
        }
        let count = self.length().filter(|_| depth < DEPTH_MAX && path.len() < KEY_MAX)?;
        self.skip(b"{")?;
        for _ in 0..count {
            let key = self.scalar()?;
            self.value(&format!("{path}/{key}"), depth + 1)?;
        }
        self.skip(b"}")
    }

    fn scalar(&mut self) -> Option<String> {
        if self.skip(b"N;").is_some() {
            return Some(String::new());
        }
        if self.skip(b"s:").is_none() {
            [b"i:", b"b:", b"d:"].iter().find_map(|kind| self.skip(*kind))?;
            return self.until(b';').map(decode);
        }
        let length = self.length()?;
        self.skip(b"\"")?;
        let (text, rest) = self.rest.split_at_checked(length)?;
        self.rest = rest;
        self.skip(b"\";").map(|()| decode(text))
    }

    fn length(&mut self) -> Option<usize> {
        str::from_utf8(self.until(b':')?).ok()?.parse().ok()
    }

    fn skip(&mut self, expected: &[u8]) -> Option<()> {
        self.rest = self.rest.strip_prefix(expected)?;
        Some(())
    }

    fn until(&mut self, end: u8) -> Option<&'a [u8]> {
        let (text, rest) = self.rest.split_at_checked(self.rest.iter().position(|byte| *byte == end)?)?;
        self.rest = rest.get(1..)?;
        Some(text)
    }
}
