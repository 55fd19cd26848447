//! The words of notices.

use std::borrow::Cow;

use tandem_state::config::Message as VoiceMessage;
use tandem_state::{LegDirection, LegRecord, State, TenantId};

use crate::features::voicemail;

/// The dialogs of an extension, all of them each time. One that has none has one that is over: some phones want to be told so. Who is not
/// to be disturbed is in one: that is how lamps say it.
pub(super) fn dialogs<'a>(
    state: &State,
    domain: &str,
    (number, is_quiet): (&str, bool),
    version: u32,
    legs: impl Iterator<Item = &'a LegRecord>,
) -> String {
    let entity = xml(&format!("sip:{number}@{domain}")).into_owned();
    let mut dialogs: String = legs.map(|leg| dialog(state, domain, leg)).collect();
    if dialogs.is_empty() {
        let state = if is_quiet { "confirmed" } else { "terminated" };
        dialogs = format!("<dialog id=\"{}\"><state>{state}</state></dialog>", xml(number));
    }
    format!(
        "<?xml version=\"1.0\"?>\r\n<dialog-info xmlns=\"urn:ietf:params:xml:ns:dialog-info\" version=\"{version}\" state=\"full\" \
         entity=\"{entity}\">{dialogs}</dialog-info>\r\n"
    )
}

fn dialog(state: &State, domain: &str, leg: &LegRecord) -> String {
    let stage = if super::talks(state, leg) { "confirmed" } else { "early" };
    // Seen from the phone.
    let direction = if leg.direction == LegDirection::In { "initiator" } else { "recipient" };
    let call = state.calls.active.get(&leg.call);
    let other = call.map(|call| if leg.direction == LegDirection::In { &call.to } else { &call.from });
    let remote = other.map(|other| {
        let uri = xml(&format!("sip:{}@{domain}", other.number)).into_owned();
        let name =
            if other.name.is_empty() { String::new() } else { format!(" display=\"{}\"", xml(&other.name)) };
        format!("<remote><identity{name}>{uri}</identity><target uri=\"{uri}\"/></remote>")
    });
    let remote = remote.unwrap_or_default();
    format!("<dialog id=\"{}\" direction=\"{direction}\"><state>{stage}</state>{remote}</dialog>", leg.id)
}

/// Whether somebody has a phone, and whether he talks (RFC 3863).
pub(super) fn presence(domain: &str, number: &str, is_there: bool, talks: bool) -> String {
    let entity = xml(&format!("sip:{number}@{domain}")).into_owned();
    let basic = if is_there { "open" } else { "closed" };
    let note = match (is_there, talks) {
        (_, true) => "On the phone",
        (true, false) => "Available",
        (false, false) => "Away",
    };
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\r\n<presence xmlns=\"urn:ietf:params:xml:ns:pidf\" entity=\"{entity}\">\
         <tuple id=\"t{}\"><status><basic>{basic}</basic></status><note>{note}</note></tuple></presence>\r\n",
        xml(number)
    )
}

/// How many messages there are in a voicemail.
pub(crate) fn messages(state: &State, tenant: TenantId, domain: &str, extension: &str) -> String {
    let messages = voicemail::messages_of(state, tenant, extension);
    let is_heard = |id: &&String| state.find::<VoiceMessage>(tenant, id).is_some_and(|one| one.heard);
    let old = messages.iter().filter(is_heard).count();
    let new = messages.len() - old;
    let waiting = if new > 0 { "yes" } else { "no" };
    format!(
        "Messages-Waiting: {waiting}\r\nMessage-Account: sip:{extension}@{domain}\r\nVoice-Message: {new}/{old}\r\n"
    )
}

/// A text as XML has it.
fn xml(text: &str) -> Cow<'_, str> {
    if !text.contains(['<', '>', '&', '"', '\'']) {
        return Cow::Borrowed(text);
    }
    let escaped = text.chars().map(|c| match c {
        '<' => "&lt;".to_owned(),
        '>' => "&gt;".to_owned(),
        '&' => "&amp;".to_owned(),
        '"' => "&quot;".to_owned(),
        '\'' => "&apos;".to_owned(),
        other => other.to_string(),
    });
    Cow::Owned(escaped.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_adds_no_element() {
        assert_eq!(xml("Ann"), "Ann");
        assert_eq!(xml("<b>\"&'"), "&lt;b&gt;&quot;&amp;&apos;");
        assert!(
            presence("a.example", "101", true, true)
                .contains("<basic>open</basic></status><note>On the phone</note>")
        );
    }
}
