//! The text of the e-mail for a voicemail or a fax.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tandem_billing::texts::Locale;
use tandem_cluster::Cluster;
use tandem_integrations::speech::{plain_text, read_segments};
use tandem_state::config::{CodeTable, Feature, VoicemailMessage};
use tandem_state::speech::{AudioKey, AudioKind};
use tandem_state::{State, TenantId};

/// The content of a voicemail or fax notification.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Notification {
    /// The `Message-ID`, which stays the same across retries.
    pub(super) id: String,
    /// The display name in `From`.
    pub(super) sender: String,
    pub(super) subject: String,
    /// The body: the caller, and the time in the tenant's time zone.
    pub(super) text: String,
    /// The attachment's file name.
    pub(super) file: String,
}

/// Composes the notification. Returns `None` if the tenant has been deleted.
pub(super) fn compose(
    t: Locale,
    state: &State,
    id: TenantId,
    message: &VoicemailMessage,
) -> Option<Notification> {
    let tenant = state.tenant(id)?;
    let zone = TimeZone::get(&tenant.timezone).unwrap_or(TimeZone::UTC);
    let at = i64::try_from(message.time.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let at = at.unwrap_or_default().to_zoned(zone);
    let time = at.strftime(t.tr("%A, %-d %B %Y, %H:%M")).to_string();
    let caller = match (message.name.as_str(), message.from.as_str()) {
        ("", "") => t.tr("an unknown caller").to_owned(),
        ("", number) => number.to_owned(),
        (name, number) => format!("{name} ({number})"),
    };
    // Only an extension's own phones reach its mailbox without a login.
    let is_personal = state.extension(id, &message.extension).is_some();
    let code =
        CodeTable::of(state, id).code(if is_personal { Feature::Voicemail } else { Feature::MailboxLogin });
    let shared = state
        .find::<tandem_state::config::SharedMailbox>(id, &message.extension)
        .filter(|one| !one.name.is_empty());
    let named = shared.map(|one| VoicemailMessage {
        extension: format!("{} ({})", one.name, one.number),
        ..message.clone()
    });
    let message = named.as_ref().unwrap_or(message);
    let stamp = at.strftime("%Y-%m-%d-%H%M");
    let (sender, file, (subject, text)) = match message.pages {
        0 => (
            t.tr("Voicemail"),
            format!("message-{stamp}.wav"),
            of_voicemail(t, message, &caller, &time, code),
        ),
        _ => (t.tr("Fax"), format!("fax-{stamp}.pdf"), of_fax(t, message, &caller, &time)),
    };
    let id = format!("<{}@{}>", message.id, tenant.domain);
    Some(Notification { id, sender: sender.to_owned(), subject, text, file })
}

/// The subject and the body. `code` is the feature code that plays the message.
fn of_voicemail(
    t: Locale,
    message: &VoicemailMessage,
    caller: &str,
    time: &str,
    code: Option<&str>,
) -> (String, String) {
    let length = format!("{}:{:02}", message.seconds / 60, message.seconds % 60);
    let mut text = t.tr_with(
        "{caller} left a message for {mailbox} on {time}.\nIt is {length} long, and attached.",
        &[("caller", &caller), ("mailbox", &message.extension), ("time", &time), ("length", &length)],
    );
    text.extend(code.map(|code| format!(" {}", t.tr_with("By telephone: {code}.", &[("code", &code)]))));
    text.push('\n');
    text.extend((message.gaps > 0).then(|| format!("\n{}\n", t.tr("A second of it may be missing."))));
    (t.tr_with("Message from {caller} ({length})", &[("caller", &caller), ("length", &length)]), text)
}

/// The subject and the body.
fn of_fax(t: Locale, message: &VoicemailMessage, caller: &str, time: &str) -> (String, String) {
    let mut pages = match message.pages {
        1 => t.tr("1 page").to_owned(),
        count => t.tr_with("{count} pages", &[("count", &count)]),
    };
    if message.gaps > 0 {
        pages = t.tr_with("{pages}, then it broke off", &[("pages", &pages)]);
    }
    let text = t.tr_with(
        "{caller} sent a fax to {mailbox} on {time}.\nIt has {pages}, and is attached.",
        &[("caller", &caller), ("mailbox", &message.extension), ("time", &time), ("pages", &pages)],
    );
    (t.tr_with("Fax from {caller} ({pages})", &[("caller", &caller), ("pages", &pages)]), text + "\n")
}

/// The paragraph with a message's transcript. It is empty if there is none, or if nobody speaks.
pub(super) async fn transcript(
    t: Locale,
    cluster: &Cluster,
    state: &State,
    tenant: TenantId,
    message: &str,
) -> String {
    let key = AudioKey::new(tenant, AudioKind::Voicemail, message);
    let known = state.speech.transcripts().get(&key).filter(|transcript| !transcript.text.is_empty());
    let Some(transcript) = known else { return String::new() };
    let text = match read_segments(cluster, transcript.file.map(Into::into)).await {
        Ok(segments) if segments.is_empty() => transcript.text.clone(),
        Ok(segments) => plain_text(&segments),
        Err(_) => format!("{}…", transcript.text),
    };
    format!("\n{}\n{text}\n", t.tr("Automatic transcript:"))
}
