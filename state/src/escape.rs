//! Text from outside as it may be shown. A phone chooses what it dials and how it names itself; none of that may begin a
//! line of its own, move a terminal's cursor, or turn the order in which the rest is read (CWE-117, CWE-150).

/// Control characters, and those that turn the direction of reading, as JSON escapes them: `\n`, `\u001b`.
pub fn plain(text: &str) -> String {
    escaped(text, &[])
}

/// The same for text of several lines, whose own line ends stay.
pub fn plain_lines(text: &str) -> String {
    escaped(text, &['\n'])
}

fn escaped(text: &str, kept: &[char]) -> String {
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            c if kept.contains(&c) || !acts(c) => shown.push(c),
            '\n' => shown.push_str("\\n"),
            '\r' => shown.push_str("\\r"),
            '\t' => shown.push_str("\\t"),
            c => shown.push_str(&format!("\\u{:04x}", u32::from(c))),
        }
    }
    shown
}

/// Whether a character does something instead of being seen: C0, DEL, C1, line separators, marks of direction.
fn acts(c: char) -> bool {
    let turns =
        matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    c.is_control() || turns || matches!(c, '\u{2028}' | '\u{2029}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_would_act_is_shown_instead() {
        assert_eq!(plain("Zoë (101) 日本"), "Zoë (101) 日本");
        assert_eq!(plain("0\r\n2026 WARN n2 is down\t"), "0\\r\\n2026 WARN n2 is down\\t");
        assert_eq!(plain("\0\u{1b}[31m\u{7f}\u{9b}2J"), "\\u0000\\u001b[31m\\u007f\\u009b2J");
        assert_eq!(plain("a\u{202e}b\u{2028}c"), "a\\u202eb\\u2028c");
        assert_eq!(plain_lines("a\r\nb\u{1b}\n"), "a\\r\nb\\u001b\n");
    }
}
