//! Multipart bodies (RFC 5621), such as SDP beside a location or an ISUP message.

use memchr::memmem;

use super::Message;
use crate::header::Header;

/// How deep multipart bodies may nest.
const DEPTH_MAX: usize = 3;

impl Message {
    /// The body if it has this media type, or else the first part of a multipart body that has it.
    pub fn body_of(&self, media_type: &str) -> Option<&[u8]> {
        find(self.header(Header::ContentType)?, self.body(), media_type, DEPTH_MAX)
    }
}

fn find<'a>(content_type: &str, body: &'a [u8], wanted: &str, depth: usize) -> Option<&'a [u8]> {
    let mut fields = content_type.split(';').map(str::trim);
    let kind = fields.next()?;
    if kind.eq_ignore_ascii_case(wanted) {
        return Some(body).filter(|body| !body.is_empty());
    }
    kind.get(..10).filter(|start| start.eq_ignore_ascii_case("multipart/"))?;
    let mut parameters = fields.filter_map(|field| field.split_once('='));
    let (_, boundary) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("boundary"))?;
    let (delimiter, depth) = (format!("--{}", boundary.trim().trim_matches('"')), depth.checked_sub(1)?);
    let starts_line = |at: &usize| at.checked_sub(1).is_none_or(|before| body.get(before) == Some(&b'\n'));
    let mut delimiters = memmem::find_iter(body, &delimiter).filter(starts_line).peekable();
    while let Some(at) = delimiters.next() {
        let end = delimiters.peek().copied().unwrap_or(body.len());
        let part = body.get(at.saturating_add(delimiter.len())..end).and_then(split_part);
        if let Some(found) =
            part.and_then(|(content_type, content)| find(content_type, content, wanted, depth))
        {
            return Some(found);
        }
    }
    None
}

/// A part's `Content-Type` and content. The part begins with the rest of its delimiter's line.
fn split_part(part: &[u8]) -> Option<(&str, &[u8])> {
    let mut content_type = None;
    let mut lines = part.split_inclusive(|byte| *byte == b'\n');
    let mut content_at = lines.next()?.len();
    for line in lines {
        content_at = content_at.saturating_add(line.len());
        let Some((name, value)) = std::str::from_utf8(line).ok()?.split_once(':') else { break };
        if name.trim().eq_ignore_ascii_case("content-type") {
            content_type = Some(value.trim());
        }
    }
    // The line break before the next delimiter is kept once, because SDP ends with one.
    let content = part.get(content_at..)?;
    let trimmed = content.strip_suffix(b"\r\n").filter(|rest| rest.ends_with(b"\n"));
    Some((content_type?, trimmed.unwrap_or(content)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SDP: &[u8] = b"v=0\r\ns=-\r\n";

    #[test]
    fn sdp_is_found_among_other_parts() {
        let sdp_in = |content_type: &str, body: &[u8]| {
            find(content_type, body, "application/sdp", DEPTH_MAX) == Some(SDP)
        };
        assert!(sdp_in("Application/SDP; charset=utf-8", SDP));
        let after_binary = b"preamble\r\n--b\r\nContent-Type: application/isup\r\n\r\n\x01\xff\x00--b\r\n\
            --b\r\ncontent-type: application/sdp\r\nContent-Disposition: session\r\n\r\nv=0\r\ns=-\r\n\r\n--b--\r\n";
        assert!(sdp_in("multipart/mixed;boundary=b", after_binary));
        let without_blank_line = b"--a b\r\nContent-Type: application/sdp\r\n\r\nv=0\r\ns=-\r\n--a b--";
        assert!(sdp_in("Multipart/Mixed; Boundary=\"a b\"", without_blank_line));
        let nested = b"--outer\r\nContent-Type: multipart/alternative;boundary=inner\r\n\r\n\
            --inner\r\nContent-Type: application/sdp\r\n\r\nv=0\r\ns=-\r\n\r\n--inner--\r\n--outer--\r\n";
        assert!(sdp_in("multipart/mixed;boundary=outer", nested));
        assert!(!sdp_in("multipart/mixed", after_binary));
        assert!(!sdp_in("text/plain", SDP));
    }
}
