//! Splits a text into the parts of an SMS, in the GSM 7-bit alphabet if possible and otherwise in UTF-16 (3GPP TS
//! 23.038 and 23.040).

/// The default alphabet, by septet. The escape has no character of its own.
const BASIC: &str = "@£$¥èéùìòÇ\nØø\rÅåΔ_ΦΓΛΩΠΨΣΘΞ\u{1b}ÆæßÉ !\"#¤%&'()*+,-./0123456789:;<=>?\
    ¡ABCDEFGHIJKLMNOPQRSTUVWXYZÄÖÑÜ§¿abcdefghijklmnopqrstuvwxyzäöñüà";
const ESCAPE: u8 = 0x1b;
/// The characters that follow an escape.
const EXTENSION: [(u8, char); 10] = [
    (0x0a, '\u{c}'),
    (0x14, '^'),
    (0x28, '{'),
    (0x29, '}'),
    (0x2f, '\\'),
    (0x3c, '['),
    (0x3d, '~'),
    (0x3e, ']'),
    (0x40, '|'),
    (0x65, '€'),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Alphabet {
    /// One septet in each byte, as SMPP carries it.
    Gsm,
    /// Big endian.
    Utf16,
}

impl Alphabet {
    /// The bytes of a message's only part, and of each of several parts, which need room for a header.
    fn capacity(self) -> (usize, usize) {
        match self {
            Alphabet::Gsm => (160, 153),
            Alphabet::Utf16 => (140, 134),
        }
    }
}

/// An encoded text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Segments {
    pub alphabet: Alphabet,
    /// No part ends within an escape sequence or a surrogate pair.
    pub parts: Vec<Vec<u8>>,
}

impl Segments {
    pub fn of(text: &str) -> Segments {
        let (alphabet, characters) = match text.chars().map(septets).collect::<Option<Vec<_>>>() {
            Some(characters) => (Alphabet::Gsm, characters),
            None => (Alphabet::Utf16, text.chars().map(utf16).collect()),
        };
        let (single, each) = alphabet.capacity();
        let capacity = if characters.iter().map(Vec::len).sum::<usize>() <= single { single } else { each };
        let mut parts: Vec<Vec<u8>> = Vec::new();
        for character in characters {
            match parts.last_mut().filter(|part| part.len() + character.len() <= capacity) {
                Some(part) => part.extend(character),
                None => parts.push(character),
            }
        }
        Segments { alphabet, parts }
    }

    pub fn count(&self) -> u32 {
        u32::try_from(self.parts.len()).unwrap_or(u32::MAX)
    }
}

fn septets(character: char) -> Option<Vec<u8>> {
    let basic = BASIC.chars().zip(0..).find(|(known, septet)| *known == character && *septet != ESCAPE);
    let extended = || EXTENSION.iter().find(|(_, known)| *known == character);
    basic.map(|(_, septet)| vec![septet]).or_else(|| extended().map(|(septet, _)| vec![ESCAPE, *septet]))
}

fn utf16(character: char) -> Vec<u8> {
    character.encode_utf16(&mut [0; 2]).iter().flat_map(|unit| unit.to_be_bytes()).collect()
}

/// Decodes unpacked septets. An unknown escape sequence stands for its second septet.
pub fn decode_gsm(septets: &[u8]) -> String {
    let basic = |septet: u8| BASIC.chars().nth(septet.into()).unwrap_or(char::REPLACEMENT_CHARACTER);
    let (mut text, mut is_escaped) = (String::new(), false);
    for &septet in septets {
        let extended = EXTENSION.iter().find(|(known, _)| is_escaped && *known == septet);
        is_escaped = septet == ESCAPE;
        if !is_escaped {
            text.push(extended.map_or_else(|| basic(septet), |(_, character)| *character));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lengths(text: &str) -> Vec<usize> {
        Segments::of(text).parts.iter().map(Vec::len).collect()
    }

    #[test]
    fn the_alphabet_has_128_septets_and_round_trips() {
        assert_eq!(BASIC.chars().count(), 128);
        assert_eq!(Segments::of("@A a€").parts, [[0, 0x41, 0x20, 0x61, 0x1b, 0x65]]);
        let all: String = BASIC.replace('\u{1b}', "").chars().chain(EXTENSION.map(|(_, one)| one)).collect();
        assert_eq!(decode_gsm(&Segments::of(&all).parts.concat()), all);
        assert_eq!(Segments::of("\u{1b}").alphabet, Alphabet::Utf16);
    }

    #[test]
    fn a_text_is_split_only_beyond_the_capacity_of_one_part() {
        assert_eq!(lengths(&"a".repeat(160)), [160]);
        assert_eq!(lengths(&"a".repeat(161)), [153, 8]);
        assert_eq!(lengths(&"€".repeat(80)), [160]);
        assert_eq!(lengths(&"я".repeat(70)), [140]);
        assert_eq!(lengths(&"я".repeat(71)), [134, 8]);
    }

    #[test]
    fn escapes_and_surrogate_pairs_stay_in_one_part() {
        assert_eq!(lengths(&format!("{}€{}", "a".repeat(152), "a".repeat(10))), [152, 12]);
        assert_eq!(lengths(&"😀".repeat(36)), [132, 12]);
    }
}
