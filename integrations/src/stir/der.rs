//! PEM, and the little DER that no library here reads: `TNAuthList` and SEC 1 keys.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

/// The contents of all PEM blocks with this label. `None` if one is damaged.
pub(super) fn pem_blocks(text: &str, label: &str) -> Option<Vec<Vec<u8>>> {
    let (begin, end) = (format!("-----BEGIN {label}-----"), format!("-----END {label}-----"));
    let decode = |rest: &str| {
        let (body, _) = rest.split_once(&end)?;
        STANDARD.decode(body.split_whitespace().collect::<String>()).ok()
    };
    text.split(&begin).skip(1).map(decode).collect()
}

/// One PEM block with lines of 64 characters, which hold 48 bytes each.
pub(super) fn pem_block(der: &[u8], label: &str) -> String {
    let lines: Vec<String> = der.chunks(48).map(|line| STANDARD.encode(line)).collect();
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", lines.join("\n"))
}

/// The tag and content of each element, up to the first that is damaged or longer than 65,535 bytes.
pub(super) fn elements(mut rest: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    std::iter::from_fn(move || {
        let (tag, length, after) = match rest {
            [tag, length @ ..=0x7f, after @ ..] | [tag, 0x81, length, after @ ..] => {
                (*tag, usize::from(*length), after)
            }
            [tag, 0x82, high, low, after @ ..] => {
                (*tag, usize::from(u16::from_be_bytes([*high, *low])), after)
            }
            _ => return None,
        };
        let (content, next) = after.split_at_checked(length)?;
        rest = next;
        Some((tag, content))
    })
}

/// The content of the first element, or nothing.
pub(super) fn content(der: &[u8]) -> &[u8] {
    elements(der).next().map(|(_, content)| content).unwrap_or_default()
}
