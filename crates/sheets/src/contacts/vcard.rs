//! Reads vCards of the versions 2.1 (Android, Outlook), 3.0 (RFC 2426; Apple, Google) and 4.0 (RFC 6350).

use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};
use tandem_state::bounds::truncate;

use super::{Entry, label_of};
use crate::table::Limits;

const QUOTED_PRINTABLE: &str = "quoted-printable";
/// Far more than a contact keeps of a name, an address or a number.
const VALUE_BYTES_MAX: usize = 4_096;
/// The lines and components that a file of any size may have. A large file may have one for every twelve bytes.
const PARTS_MAX: usize = 600_000;

pub(super) fn is_vcard(text: &str) -> bool {
    text.trim_start().get(..11).is_some_and(|start| start.eq_ignore_ascii_case("BEGIN:VCARD"))
}

/// Refuses a file of so many short lines or components that it would take far more memory than its size.
pub(super) fn check_size(text: &str) -> Result<(), String> {
    let (cards_max, parts_max) = (Limits::of_tenant(text.len()).rows, PARTS_MAX.max(text.len() / 12));
    let lines = || text.split(['\r', '\n']).filter(|line| !line.is_empty());
    let is_begin = |line: &&str| line.as_bytes().windows(5).any(|word| word.eq_ignore_ascii_case(b"begin"));
    if lines().count() + text.matches(';').count() > parts_max {
        return Err(format!("the file exceeds the limit of {parts_max} lines and components"));
    }
    if lines().filter(is_begin).count() > cards_max {
        return Err(format!("the file exceeds the limit of {cards_max} vCards"));
    }
    Ok(())
}

pub(super) fn read(text: &str) -> Vec<Entry> {
    let mut entries: Vec<Entry> = Vec::new();
    for line in unfolded(text) {
        let Some((head, value)) = line.split_once(':') else { continue };
        let head = head.to_lowercase();
        let (name, parameters) = head.split_once(';').unwrap_or((&head, ""));
        // Apple groups properties, as in `item1.TEL`.
        match (name.rsplit('.').next().unwrap_or(name).trim_start_matches('\u{feff}'), entries.last_mut()) {
            ("begin", _) => entries.push(Entry::default()),
            (name @ ("fn" | "n" | "nickname" | "org" | "email" | "tel"), Some(entry)) => {
                set(entry, name, parameters, &decoded(truncate(value, VALUE_BYTES_MAX), parameters));
            }
            _ => {}
        }
    }
    entries
}

fn set(entry: &mut Entry, name: &str, parameters: &str, value: &str) {
    let parts = components(value);
    let part = |at: usize| parts.get(at).map_or("", |part| part.trim());
    match name {
        "fn" if !value.trim().is_empty() => entry.name = parts.join(";"),
        "n" if entry.name.is_empty() => entry.name = format!("{} {} {}", part(1), part(2), part(0)),
        "nickname" => part(0).clone_into(&mut entry.nickname),
        "org" => part(0).clone_into(&mut entry.company),
        "email" if entry.email.is_empty() => part(0).clone_into(&mut entry.email),
        "tel" if !part(0).is_empty() => {
            let number = parts.join(";").trim().trim_start_matches("tel:").to_owned();
            entry.numbers.push((label_of(parameters), number));
        }
        _ => {}
    }
}

/// Joins folded lines, and the lines that quoted-printable breaks with `=`.
fn unfolded(text: &str) -> impl Iterator<Item = String> {
    // A file that was converted twice ends its lines with CR CR LF.
    let mut lines = text.split('\n').flat_map(|line| line.trim_end_matches('\r').split('\r')).peekable();
    std::iter::from_fn(move || {
        let mut line = lines.find(|line| !line.is_empty())?.to_owned();
        // The parameters can be folded too, so the encoding is known only once the colon has come.
        let mut is_quoted = is_quoted_printable(&line);
        let mut follows_empty = false;
        while let Some(&next) = lines.peek() {
            if is_quoted == Some(true) && line.ends_with('=') && !next.is_empty() {
                line.pop();
                if starts_property(next) || (follows_empty && next.contains(':')) {
                    break;
                }
                line.push_str(next);
            } else if let Some(rest) = next.strip_prefix([' ', '\t']) {
                line.push_str(rest);
                if is_quoted.is_none() && rest.contains(':') {
                    is_quoted = is_quoted_printable(&line);
                }
            } else if !next.is_empty() {
                break;
            }
            follows_empty = next.is_empty();
            lines.next();
        }
        Some(line)
    })
}

/// `None` if the line has no value yet.
fn is_quoted_printable(line: &str) -> Option<bool> {
    line.split_once(':').map(|(head, _)| head.to_lowercase().contains(QUOTED_PRINTABLE))
}

/// Whether the line after a soft break is a property that a contact needs. Some programs end a value with a soft break.
fn starts_property(line: &str) -> bool {
    let Some((head, value)) = line.split_once(':') else { return false };
    let name = head.split(';').next().and_then(|name| name.rsplit('.').next()).unwrap_or(head);
    // A note can have a line such as `Tel: 123`, so only a name in capitals counts, and no space may follow the colon.
    line.eq_ignore_ascii_case("END:VCARD")
        || (["FN", "N", "NICKNAME", "ORG", "EMAIL", "TEL"].contains(&name) && !value.starts_with(' '))
}

fn decoded(value: &str, parameters: &str) -> String {
    let charset = parameters.split(';').find_map(|parameter| parameter.strip_prefix("charset="));
    let named = charset.and_then(|label| Encoding::for_label(label.trim_matches('"').as_bytes()));
    if !parameters.contains(QUOTED_PRINTABLE) {
        return named.and_then(|encoding| in_charset(value, encoding)).unwrap_or_else(|| value.to_owned());
    }
    let mut pieces = value.split('=');
    let mut bytes = pieces.next().unwrap_or_default().as_bytes().to_vec();
    for piece in pieces {
        let escape =
            piece.split_at_checked(2).and_then(|(hex, rest)| Some((u8::from_str_radix(hex, 16).ok()?, rest)));
        bytes.extend(escape.map(|(byte, _)| byte));
        bytes.extend(escape.map_or(piece, |(_, rest)| rest).bytes());
    }
    // Outlook writes Windows-1252 without saying so, and some programs call it UTF-8.
    let encoding = match named.unwrap_or(UTF_8) {
        encoding if encoding == UTF_8 && !is_utf8(&bytes) => WINDOWS_1252,
        encoding => encoding,
    };
    encoding.decode(&bytes).0.into_owned()
}

/// Decodes an 8-bit value again. Its line was not UTF-8, and so has been read as Windows-1252, which keeps every byte.
fn in_charset(value: &str, encoding: &'static Encoding) -> Option<String> {
    let (bytes, _, has_other_letters) = WINDOWS_1252.encode(value);
    let is_legacy = encoding != UTF_8 && encoding.is_ascii_compatible() && !has_other_letters;
    is_legacy.then(|| encoding.decode_without_bom_handling(&bytes).0.into_owned())
}

/// Whether bytes are UTF-8. A value that was cut short can end within a character, as the ones before it show.
fn is_utf8(bytes: &[u8]) -> bool {
    let Err(error) = str::from_utf8(bytes) else { return true };
    error.error_len().is_none() && bytes.get(..error.valid_up_to()).is_some_and(|valid| !valid.is_ascii())
}

/// Splits a value at its semicolons, and resolves its backslashes.
fn components(value: &str) -> Vec<String> {
    let (mut parts, mut part, mut chars) = (Vec::new(), String::new(), value.chars());
    while let Some(c) = chars.next() {
        match c {
            '\\' => part.extend(chars.next().map(|c| if c.eq_ignore_ascii_case(&'n') { ' ' } else { c })),
            ';' => parts.push(std::mem::take(&mut part)),
            c => part.push(c),
        }
    }
    parts.push(part);
    parts
}
