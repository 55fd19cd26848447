//! The caller name prefix and the distinctive ring that numbers, ring groups and queues give a caller. They are stored
//! with the caller's leg and apart from the caller's name, so that no CDR and no carrier gets them.

use tandem_callflow::reason;
use tandem_encoding::Record;

use crate::bounds::{DISPLAY_NAME_MAX, check_len, truncate};
use crate::config::ValidationError;
use crate::outcome::Refusal;

/// Characters of a configured prefix.
const PREFIX_CHARS_MAX: usize = 32;
/// Bytes of a configured `alert_info`.
const ALERT_INFO_MAX: usize = 100;
/// Bytes of each stored value. It has room for the `Alert-Info` header that a word becomes.
const STORED_MAX: usize = 256;

/// How the tenant's phones present a caller.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct CallLabel {
    /// The prefix with which the caller entered the call, such as that of the dialled number.
    #[n(1)]
    first_prefix: String,
    /// The prefix of the last number, group or queue since then.
    #[n(2)]
    last_prefix: String,
    #[n(3)]
    alert_info: String,
}

impl CallLabel {
    /// The label with these settings. `None` if there are none.
    pub fn of(prefix: Option<&str>, alert_info: Option<&str>) -> Option<Box<CallLabel>> {
        let bounded = |text: Option<&str>| truncate(text.unwrap_or_default(), STORED_MAX).to_owned();
        let label = CallLabel {
            first_prefix: bounded(prefix),
            last_prefix: String::new(),
            alert_info: bounded(alert_info),
        };
        (label != CallLabel::default()).then(|| Box::new(label))
    }

    /// Adds the label of a number, group or queue that the caller has reached. Doing so twice changes nothing.
    pub fn follow(&mut self, later: &CallLabel) {
        let prefix = later.prefix();
        if !self.first_prefix.starts_with(&prefix) && !self.first_prefix.ends_with(&prefix) {
            truncate(&prefix, STORED_MAX).clone_into(&mut self.last_prefix);
        }
        if !later.alert_info.is_empty() {
            self.alert_info.clone_from(&later.alert_info);
        }
    }

    pub fn prefix(&self) -> String {
        format!("{}{}", self.first_prefix, self.last_prefix)
    }

    /// The display name for a caller. The number stands in for a missing name, because some phones show only one line.
    pub fn name_for(&self, name: &str, number: &str) -> String {
        let prefix = self.prefix();
        if prefix.is_empty() {
            return name.to_owned();
        }
        let whole = prefix + if name.is_empty() { number } else { name };
        truncate(&whole, DISPLAY_NAME_MAX).to_owned()
    }

    /// The value of the `Alert-Info` header. Some phones read a word from the URI, and others from `info`.
    pub fn alert_info_header(&self) -> Option<String> {
        match self.alert_info.as_str() {
            "" => None,
            whole if whole.starts_with('<') => Some(whole.to_owned()),
            word => Some(format!("<http://127.0.0.1/{word}>;info={word}")),
        }
    }

    pub(super) fn check(&self) -> Result<(), Refusal> {
        let values = [&self.first_prefix, &self.last_prefix, &self.alert_info];
        values.into_iter().try_for_each(|value| check_len("leg.control.label", value, STORED_MAX))
    }
}

/// Validates a resource's `caller_name_prefix` and `alert_info`.
pub(crate) fn check(prefix: Option<&str>, alert_info: Option<&str>) -> Result<(), ValidationError> {
    let (prefix, alert_info) = (prefix.unwrap_or_default(), alert_info.unwrap_or_default());
    if prefix.chars().count() > PREFIX_CHARS_MAX || prefix.contains(char::is_control) {
        let why = reason!(
            TooLong as too_long(most = PREFIX_CHARS_MAX),
            "must be one line of up to {PREFIX_CHARS_MAX} characters"
        );
        return Err(ValidationError::new("caller_name_prefix", why));
    }
    let is_word = alert_info.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
    let is_printable = alert_info.bytes().all(|byte| byte.is_ascii_graphic() || byte == b' ');
    let is_whole = is_printable && alert_info.starts_with('<') && alert_info.contains('>');
    if alert_info.len() > ALERT_INFO_MAX || !(is_word || is_whole) {
        let why = reason!(
            BadName as expects(example = "Bellcore-dr2"),
            "must be a word such as {example}, or a value such as <urn:alert:source:external>, of up to \
             {ALERT_INFO_MAX} characters"
        );
        return Err(ValidationError::new("alert_info", why));
    }
    // Any caller of the number could otherwise listen into a room.
    if ["answer", "intercom"].into_iter().any(|word| alert_info.to_ascii_lowercase().contains(word)) {
        return Err(ValidationError::new(
            "alert_info",
            reason!(NotApplicable, "must not ask for auto-answer"),
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn label(prefix: &str, alert_info: &str) -> Box<CallLabel> {
        CallLabel::of(Some(prefix), Some(alert_info)).unwrap()
    }

    #[test]
    fn the_dialled_numbers_prefix_stays_and_none_is_doubled() {
        let mut shown = label("Main: ", "dr1");
        for later in
            [label("Sales: ", "dr2"), label("Front: ", ""), label("Front: ", ""), label("Main: ", "")]
        {
            shown.follow(&later);
        }
        assert_eq!(shown.name_for("Ann", "101"), "Main: Front: Ann");
        assert_eq!(shown.name_for("", "+441"), "Main: Front: +441");
        assert_eq!(shown.alert_info_header().unwrap(), "<http://127.0.0.1/dr2>;info=dr2");
        assert_eq!(label("", "<urn:alert:priority:high>").name_for("", "+441"), "");
    }

    #[test]
    fn a_value_that_breaks_a_header_or_asks_for_auto_answer_is_refused() {
        assert_eq!(check(Some("Büro \"Süd\": "), Some("<urn:alert:source:external>;x=1")), Ok(()));
        assert!(check(Some("a\r\nb"), None).is_err() && check(Some(&"a".repeat(33)), None).is_err());
        for invalid in ["two words", "<a>\r\nVia: b", "<open", "<http://a>;info=alert-AutoAnswer", "intercom"]
        {
            assert!(check(None, Some(invalid)).is_err(), "{invalid}");
        }
    }
}
