//! Tells chat text from notifications in the body of a SIP MESSAGE, which may be wrapped in CPIM (RFC 3862).

const CPIM: &str = "message/cpim";

/// The meaning of a body.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Content<'a> {
    /// Text that a person wrote.
    Text(&'a str),
    /// A typing notification (RFC 3994).
    Typing,
    /// A delivery or read notification (IMDN, RFC 5438).
    Disposition,
    /// Any other type, such as a link to a file.
    Other,
}

impl<'a> Content<'a> {
    pub(crate) fn of(content_type: &str, body: &'a str) -> Content<'a> {
        let inner = if is_cpim(content_type) { unwrap_cpim(body) } else { Some((content_type, body)) };
        let Some((content_type, body)) = inner else { return Content::Other };
        match media_type(content_type).as_str() {
            "text/plain" => Content::Text(body),
            "application/im-iscomposing+xml" => Content::Typing,
            "message/imdn+xml" => Content::Disposition,
            _ => Content::Other,
        }
    }
}

pub(crate) fn is_cpim(content_type: &str) -> bool {
    media_type(content_type) == CPIM
}

fn media_type(content_type: &str) -> String {
    content_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase()
}

/// The type and content inside a CPIM body. The content follows the header block that has its `Content-Type`. Some
/// senders put a block with the type `message/cpim` first.
fn unwrap_cpim(body: &str) -> Option<(&str, &str)> {
    let (mut rest, mut found) = (body, None);
    loop {
        let (line, following) = rest.split_once('\n')?;
        rest = following;
        match (line.split_once(':'), found) {
            (Some((name, value)), _) if name.eq_ignore_ascii_case("content-type") && !is_cpim(value) => {
                found = Some(value.trim());
            }
            (None, Some(content_type)) if line.trim().is_empty() => return Some((content_type, rest)),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cpim(content_type: &str, content: &str) -> String {
        format!(
            "From: <sip:101@acme.example>\r\nTo: <sip:102@acme.example>\r\nNS: imdn <urn:ietf:params:imdn>\r\n\
             imdn.Message-ID: a1\r\n\r\nContent-Type: {content_type}\r\nContent-Length: {}\r\n\r\n{content}",
            content.len()
        )
    }

    #[test]
    fn plain_text_is_chat_with_or_without_cpim() {
        assert_eq!(Content::of("Text/Plain; charset=UTF-8", "Lunch?"), Content::Text("Lunch?"));
        let text = "One\r\n\r\nContent-Type: two";
        assert_eq!(Content::of("Message/CPIM", &cpim("text/plain;charset=utf-8", text)), Content::Text(text));
        let with_outer_header = format!("Content-type: Message/CPIM\r\n\r\n{}", cpim("text/plain", "Hi"));
        assert_eq!(Content::of(CPIM, &with_outer_header), Content::Text("Hi"));
    }

    #[test]
    fn notifications_are_no_chat_with_or_without_cpim() {
        for (content_type, content) in [
            ("application/im-iscomposing+xml", Content::Typing),
            ("message/imdn+xml", Content::Disposition),
            ("application/vnd.gsma.rcs-ft-http+xml", Content::Other),
        ] {
            assert_eq!(Content::of(content_type, "<xml/>"), content);
            assert_eq!(Content::of(CPIM, &cpim(content_type, "<xml/>")), content);
        }
    }

    #[test]
    fn incomplete_cpim_is_no_chat() {
        for body in ["", "From: a\r\n\r\nHello", "From: a\r\n\r\nContent-Type: text/plain\r\n"] {
            assert_eq!(Content::of(CPIM, body), Content::Other, "{body:?}");
        }
    }
}
