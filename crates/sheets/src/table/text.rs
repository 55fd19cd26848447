//! Detects the character encoding of a text file.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

use tandem_state::Message;

use crate::errors::excerpt;

/// Decodes a file by its byte order mark, or else by `label`, or else as UTF-16, UTF-8 or Windows-1252.
pub(super) fn decode<'a>(bytes: &'a [u8], label: Option<&str>) -> Result<Cow<'a, str>, Message> {
    refuse_other_formats(bytes)?;
    let (encoding, bom_bytes) = match Encoding::for_bom(bytes) {
        Some(marked) => marked,
        None => (label.map_or_else(|| Ok(detect(bytes)), named)?, 0),
    };
    let bytes = bytes.get(bom_bytes..).unwrap_or_default();
    let text = if encoding == UTF_8 { utf8(bytes) } else { encoding.decode_without_bom_handling(bytes).0 };
    match text.bytes().take(4096).any(|byte| byte == 0) {
        true => Err("the file is not a table; save it as CSV or XLSX".into()),
        false => Ok(text),
    }
}

fn refuse_other_formats(bytes: &[u8]) -> Result<(), Message> {
    let format = match bytes {
        [0xd0, 0xcf, 0x11, 0xe0, ..] => "an XLS workbook, or a workbook with a password",
        [b'%', b'P', b'D', b'F', ..] => "a PDF document",
        [0x1f, 0x8b, ..] => "compressed with gzip",
        _ => return Ok(()),
    };
    Err(format!("the file is {format}; save the table as CSV or XLSX").into())
}

fn named(label: &str) -> Result<&'static Encoding, Message> {
    let unknown = || format!("{:?} is not an encoding such as windows-1251", excerpt(label));
    Encoding::for_label(label.as_bytes()).ok_or_else(|| unknown().into())
}

/// In UTF-16, every second byte of ASCII text is zero.
fn detect(bytes: &[u8]) -> &'static Encoding {
    match bytes {
        [1..=255, 0, 1..=255, 0, ..] => UTF_16LE,
        [0, 1..=255, 0, 1..=255, ..] => UTF_16BE,
        _ => UTF_8,
    }
}

/// Decodes UTF-8. A line that is not valid UTF-8 is read as Windows-1252, because edited files mix the two.
fn utf8(bytes: &[u8]) -> Cow<'_, str> {
    fn line(bytes: &[u8]) -> Cow<'_, str> {
        str::from_utf8(bytes)
            .map_or_else(|_| WINDOWS_1252.decode_without_bom_handling(bytes).0, Cow::Borrowed)
    }
    match str::from_utf8(bytes) {
        Ok(text) => Cow::Borrowed(text),
        Err(_) => Cow::Owned(bytes.split_inclusive(|byte| *byte == b'\n').map(line).collect()),
    }
}
