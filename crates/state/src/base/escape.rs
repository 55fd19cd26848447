//! Escapes untrusted text for logs and terminals. A phone chooses its dialled number and its display name. Neither may
//! start a new line, move the cursor or change the text direction (log injection: CWE-117, CWE-150).

/// Escapes control characters and bidirectional marks in JSON style: `\u001b` for ESC.
pub fn escape_controls(text: &str) -> String {
    escaped(text, &[])
}

/// Like [`escape_controls`], but keeps line feeds.
pub fn escape_controls_multiline(text: &str) -> String {
    escaped(text, &['\n'])
}

/// Puts an apostrophe before text that a spreadsheet would run as a formula (CSV injection). Numbers stay as they are.
pub fn escape_formula(text: &str) -> String {
    let start = text.trim_start();
    let is_number = start
        .strip_prefix(['+', '-'])
        .is_some_and(|rest| rest.bytes().all(|b| b.is_ascii_digit() || b == b'.'));
    if start.starts_with(['=', '+', '-', '@']) && !is_number { format!("'{text}") } else { text.to_owned() }
}

fn escaped(text: &str, kept: &[char]) -> String {
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            c if kept.contains(&c) || !needs_escape(c) => shown.push(c),
            '\n' => shown.push_str("\\n"),
            '\r' => shown.push_str("\\r"),
            '\t' => shown.push_str("\\t"),
            c => shown.push_str(&format!("\\u{:04x}", u32::from(c))),
        }
    }
    shown
}

/// Whether a character needs escaping: C0, DEL, C1, line separators and bidirectional marks.
fn needs_escape(c: char) -> bool {
    let is_bidi =
        matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    c.is_control() || is_bidi || matches!(c, '\u{2028}' | '\u{2029}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_and_bidi_characters_are_escaped() {
        assert_eq!(escape_controls("Zoë (101) 日本"), "Zoë (101) 日本");
        assert_eq!(escape_controls("0\r\n2026 WARN n2 is down\t"), "0\\r\\n2026 WARN n2 is down\\t");
        assert_eq!(escape_controls("\0\u{1b}[31m\u{7f}\u{9b}2J"), "\\u0000\\u001b[31m\\u007f\\u009b2J");
        assert_eq!(escape_controls("a\u{202e}b\u{2028}c"), "a\\u202eb\\u2028c");
        assert_eq!(escape_controls_multiline("a\r\nb\u{1b}\n"), "a\\r\nb\\u001b\n");
    }
}
