//! Byte-wise searches and number formatting for the short, mostly ASCII fields of a message. On such text, the setup of
//! the standard library's character searchers and of `core::fmt` costs more than the work itself.

/// Like [`str::trim`], but decodes characters only if an end is not printable ASCII.
pub(crate) fn trim(text: &str) -> &str {
    let text = text.trim_ascii();
    let bytes = text.as_bytes();
    let is_trimmed =
        bytes.first().is_none_or(u8::is_ascii_graphic) && bytes.last().is_none_or(u8::is_ascii_graphic);
    if is_trimmed { text } else { text.trim() }
}

/// The part before the ASCII byte `separator`, and the part from it on, which is empty if there is none.
pub(crate) fn split_before(text: &str, separator: u8) -> (&str, &str) {
    let at = text.bytes().position(|byte| byte == separator);
    at.and_then(|at| text.split_at_checked(at)).unwrap_or((text, ""))
}

/// Like [`str::split_once`], for an ASCII byte.
pub(crate) fn split_once(text: &str, separator: u8) -> Option<(&str, &str)> {
    let (before, rest) = split_before(text, separator);
    Some((before, rest.get(1..)?))
}

/// Splits at the first space or tab.
pub(crate) fn split_at_blank(text: &str) -> Option<(&str, &str)> {
    let at = text.bytes().position(|byte| matches!(byte, b' ' | b'\t'))?;
    let (before, rest) = text.split_at_checked(at)?;
    Some((before, rest.get(1..)?))
}

/// The bytes in lowercase hex.
pub(crate) fn hex(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len().saturating_mul(2));
    push_hex(&mut text, bytes);
    text
}

pub(crate) fn push_hex(text: &mut String, bytes: &[u8]) {
    let digit = |nibble: u8| char::from(if nibble < 10 { b'0' + nibble } else { b'a' - 10 + nibble });
    for byte in bytes {
        text.push(digit(byte >> 4));
        text.push(digit(byte & 15));
    }
}

/// The decimal digits of a number, on the stack.
pub(crate) struct Decimal {
    digits: [u8; 10],
    start: usize,
}

impl Decimal {
    pub(crate) fn new(number: impl Into<u32>) -> Self {
        let mut rest: u32 = number.into();
        let mut digits = [b'0'; 10];
        let mut start = digits.len();
        for digit in digits.iter_mut().rev() {
            *digit += u8::try_from(rest % 10).unwrap_or(0);
            start -= 1;
            rest /= 10;
            if rest == 0 {
                break;
            }
        }
        Self { digits, start }
    }

    pub(crate) fn as_str(&self) -> &str {
        self.digits.get(self.start..).and_then(|digits| std::str::from_utf8(digits).ok()).unwrap_or("")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn searches_agree_with_the_standard_library() {
        for text in ["", " ", "=", "a", " a = b=c\t", "\u{b}a\u{b}", " \u{a0} é=é\u{2003} ", "é=", "a\tb c"]
        {
            assert_eq!(trim(text), text.trim());
            assert_eq!(split_once(text, b'='), text.split_once('='));
            assert_eq!(split_at_blank(text), text.split_once([' ', '\t']));
        }
    }

    #[test]
    fn numbers_agree_with_the_standard_library() {
        for number in [0, 9, 10, 5060, 0x00ab_cdef, u32::MAX] {
            assert_eq!(Decimal::new(number).as_str(), number.to_string());
            assert_eq!(hex(&number.to_be_bytes()), format!("{number:08x}"));
        }
    }
}
