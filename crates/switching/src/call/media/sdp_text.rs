//! An SDP body that is parsed at most once.

use std::fmt::{self, Write};
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use tandem_sip::sdp::{LINES_MAX, MEDIA_MAX, Sdp};

/// Enough for an audio line with a few codecs, in bytes.
const USUAL_LEN: usize = 320;

/// The text of an SDP body. Its clones share the parsed form, which cannot become stale because the text is immutable.
#[derive(Clone, Default)]
pub(in crate::call) struct SdpText(Arc<Inner>);

#[derive(Default)]
struct Inner {
    text: String,
    parsed: OnceLock<Option<Sdp>>,
}

impl SdpText {
    /// Writes `sdp`, and keeps it as the parsed form. One that may exceed the parser's limits is left to the parser.
    pub(in crate::call) fn written(sdp: Sdp) -> SdpText {
        let mut text = String::with_capacity(USUAL_LEN);
        // Writing to a string cannot fail.
        let _ = write!(text, "{sdp}");
        let is_within_limits = text.len() <= LINES_MAX * "a=\r\n".len() && sdp.media.len() <= MEDIA_MAX;
        let parsed = if is_within_limits { OnceLock::from(Some(sdp)) } else { OnceLock::new() };
        SdpText(Arc::new(Inner { text, parsed }))
    }

    /// The parsed form, or `None` if the text is not valid SDP.
    pub(in crate::call) fn parsed(&self) -> Option<&Sdp> {
        self.0.parsed.get_or_init(|| Sdp::parse(&self.0.text).ok()).as_ref()
    }
}

impl<T: Into<String>> From<T> for SdpText {
    fn from(text: T) -> Self {
        SdpText(Arc::new(Inner { text: text.into(), parsed: OnceLock::new() }))
    }
}

impl Deref for SdpText {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0.text
    }
}

impl PartialEq for SdpText {
    fn eq(&self, other: &Self) -> bool {
        self.0.text == other.0.text
    }
}

impl Eq for SdpText {}

impl fmt::Debug for SdpText {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0.text, formatter)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str =
        "v=0\r\no=- 1 1 IN IP4 192.0.2.1\r\ns=-\r\nc=IN IP4 192.0.2.1\r\nt=0 0\r\nm=audio 4000 RTP/AVP 0\r\n";

    #[test]
    fn clones_share_one_parsed_form() {
        let original = SdpText::from(TEXT);
        let copy = original.clone();
        assert!(std::ptr::eq(original.parsed().unwrap(), copy.parsed().unwrap()));
        assert_eq!(copy.parsed(), Sdp::parse(TEXT).ok().as_ref());
        assert_eq!(copy, SdpText::from(TEXT));
    }

    #[test]
    fn a_written_sdp_has_the_parsed_form_of_its_text() {
        let mut sdp = Sdp::parse(TEXT).unwrap();
        let written = SdpText::written(sdp.clone());
        assert_eq!((&*written, written.parsed()), (TEXT, Some(&sdp)));
        sdp.media = vec![sdp.media[0].clone(); MEDIA_MAX + 1];
        assert_eq!(SdpText::written(sdp).parsed(), None);
    }

    #[test]
    fn invalid_text_is_kept() {
        let invalid = SdpText::from("not SDP");
        assert_eq!((invalid.parsed(), &*invalid), (None, "not SDP"));
    }
}
