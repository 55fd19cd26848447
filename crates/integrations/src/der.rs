//! Reads and writes PEM, and walks DER structures that have no type in `x509-parser`, such as `TNAuthList`.

use pem::{EncodeConfig, LineEnding, Pem};
use x509_parser::asn1_rs::{Any, FromDer as _};

/// The contents of all PEM blocks with this label. `None` if one is damaged.
pub(crate) fn pem_blocks(text: &str, label: &str) -> Option<Vec<Vec<u8>>> {
    // `pem` would take the lines before a blank one for headers.
    let text = text.replace('\n', " ");
    let block = |at: usize| pem::parse(text.get(at..)?).ok().map(Pem::into_contents);
    text.match_indices(&format!("-----BEGIN {label}-----")).map(|(at, _)| block(at)).collect()
}

pub(crate) fn pem_block(der: &[u8], label: &str) -> String {
    pem::encode_config(&Pem::new(label, der), EncodeConfig::new().set_line_ending(LineEnding::LF))
}

/// The tag and content of each element, up to the first that is damaged.
pub(crate) fn elements(mut rest: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    std::iter::from_fn(move || {
        let (tag, (next, element)) = (*rest.first()?, Any::from_der(rest).ok()?);
        rest = next;
        Some((tag, element.data))
    })
}

/// The content of the first element, or nothing.
pub(crate) fn content(der: &[u8]) -> &[u8] {
    elements(der).next().map(|(_, content)| content).unwrap_or_default()
}
