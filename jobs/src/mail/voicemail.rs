//! The text of the e-mail for a voicemail or a fax.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tandem_cluster::Cluster;
use tandem_integrations::speech::{plain_text, read_segments};
use tandem_state::config::VoicemailMessage;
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
pub(super) fn compose(state: &State, tenant: TenantId, message: &VoicemailMessage) -> Option<Notification> {
    let tenant = state.tenant(tenant)?;
    let zone = TimeZone::get(&tenant.timezone).unwrap_or(TimeZone::UTC);
    let at = i64::try_from(message.time.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let at = at.unwrap_or_default().to_zoned(zone);
    let caller = match (message.name.as_str(), message.from.as_str()) {
        ("", "") => "an unknown caller".to_owned(),
        ("", number) => number.to_owned(),
        (name, number) => format!("{name} ({number})"),
    };
    if message.pages > 0 {
        let (pages, when) = (message.pages, at.strftime("%A, %-d %B %Y, %H:%M"));
        let all = if pages == 1 { "1 page".to_owned() } else { format!("{pages} pages") };
        let all = if message.gaps > 0 { format!("{all}, then it broke off") } else { all };
        return Some(Notification {
            id: format!("<{}@{}>", message.id, tenant.domain),
            sender: "Fax".to_owned(),
            subject: format!("Fax from {caller} ({all})"),
            text: format!(
                "{caller} sent a fax to {} on {when}.\nIt has {all}, and is attached.\n",
                message.extension
            ),
            file: format!("fax-{}.pdf", at.strftime("%Y-%m-%d-%H%M")),
        });
    }
    let (minutes, seconds) = (message.seconds / 60, message.seconds % 60);
    let gap = if message.gaps > 0 { "\nA second of it may be missing.\n" } else { "" };
    Some(Notification {
        id: format!("<{}@{}>", message.id, tenant.domain),
        sender: "Voicemail".to_owned(),
        subject: format!("Message from {caller} ({minutes}:{seconds:02})"),
        text: format!(
            "{caller} left a message for {} on {}.\nIt is {minutes}:{seconds:02} long, and attached. By telephone: \
             *97.\n{gap}",
            message.extension,
            at.strftime("%A, %-d %B %Y, %H:%M"),
        ),
        file: format!("message-{}.wav", at.strftime("%Y-%m-%d-%H%M")),
    })
}

/// The paragraph with a message's transcript. It is empty if there is none, or if nobody speaks.
pub(super) async fn transcript(cluster: &Cluster, state: &State, tenant: TenantId, message: &str) -> String {
    let key = AudioKey::new(tenant, AudioKind::Voicemail, message);
    let known = state.speech.transcripts().get(&key).filter(|transcript| !transcript.text.is_empty());
    let Some(transcript) = known else { return String::new() };
    let text = match read_segments(cluster, transcript).await {
        Ok(segments) if segments.is_empty() => transcript.text.clone(),
        Ok(segments) => plain_text(&segments),
        Err(_) => format!("{}…", transcript.text),
    };
    format!("\nAutomatic transcript:\n{text}\n")
}
