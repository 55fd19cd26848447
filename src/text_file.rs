//! Decodes text files as editors and shells save them.

/// Decodes UTF-8 or UTF-16, which Windows PowerShell writes, and removes byte order marks. The error is the number of
/// the first line that is neither.
pub(crate) fn decode(bytes: &[u8]) -> Result<String, u64> {
    let text = match bytes {
        [0xff, 0xfe, ..] | [1..=0x7f, 0, ..] => utf_16(bytes, u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] => utf_16(bytes, u16::from_be_bytes),
        _ => utf_8(bytes),
    }?;
    // Concatenated files have a mark at the start of each part.
    Ok(text.trim_start_matches('\u{feff}').replace("\n\u{feff}", "\n"))
}

fn utf_8(bytes: &[u8]) -> Result<String, u64> {
    let valid = bytes.utf8_chunks().next().map_or("", |chunk| chunk.valid());
    if valid.len() == bytes.len() { Ok(valid.to_owned()) } else { Err(last_line(valid)) }
}

fn utf_16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, u64> {
    let (units, rest) = bytes.as_chunks::<2>();
    let mut text = String::new();
    for character in char::decode_utf16(units.iter().copied().map(unit)) {
        let character = character.map_err(|_| last_line(&text))?;
        text.push(character);
    }
    if rest.is_empty() { Ok(text) } else { Err(last_line(&text)) }
}

fn last_line(text: &str) -> u64 {
    u64::try_from(text.split('\n').count()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utf_8_and_utf_16_are_read_with_or_without_a_byte_order_mark() {
        for text in ["name: Jörg", "\u{feff}name: Jörg"] {
            let little: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
            let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
            for bytes in [text.as_bytes().to_vec(), little, big] {
                assert_eq!(decode(&bytes).unwrap(), "name: Jörg");
            }
        }
    }

    #[test]
    fn another_encoding_is_an_error_with_its_line() {
        assert_eq!(decode(b"a: 1\nname: J\xf6rg\n"), Err(2));
    }
}
