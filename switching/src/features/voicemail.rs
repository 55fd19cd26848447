//! Messages that callers leave: what their owners are told, and do with them.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tandem_state::config::{ConfigChange, Kind, Message, Reference};
use tandem_state::{Command, State, TenantId};

/// The ids of an extension's messages: those that are new, then the others, each from the oldest on.
pub fn messages_of(state: &State, tenant: TenantId, extension: &str) -> Vec<String> {
    let own = Reference { kind: Kind::Extension, key: extension.to_owned() };
    let messages = state.referring_to(tenant, &own).filter(|by| by.kind == Kind::Message);
    let messages = messages.filter_map(|by| state.find::<Message>(tenant, &by.key));
    // Nobody hears a fax.
    let messages = messages.filter(|message| message.pages == 0);
    let (heard, new): (Vec<&Message>, Vec<&Message>) = messages.partition(|message| message.heard);
    new.into_iter().chain(heard).map(|message| message.id.clone()).collect()
}

/// Has a message noted as heard, or deleted. `None`: there is nothing to do.
pub fn see_to(state: &State, tenant: TenantId, id: &str, is_deleted: bool) -> Option<Command> {
    let message = state.find::<Message>(tenant, id).filter(|message| is_deleted || !message.heard)?;
    let tenant = state.tenant(tenant)?.name.clone();
    let change = match is_deleted {
        true => ConfigChange::remove::<Message>(tenant, id),
        false => ConfigChange::put(tenant, Message { heard: true, ..message.clone() }),
    };
    Some(Command::Configure { changes: vec![change] })
}

/// What an e-mail with a message says of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Words {
    /// `Message-ID`: the same whenever it is sent again.
    pub id: String,
    /// Who seems to send it.
    pub sender: String,
    /// What it is about.
    pub subject: String,
    /// Who called, and when by the tenant's clock.
    pub text: String,
    /// What the file with the sound is called.
    pub file: String,
}

/// The words for a message; `None`: its tenant is gone.
pub fn words(state: &State, tenant: TenantId, message: &Message) -> Option<Words> {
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
        return Some(Words {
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
    Some(Words {
        id: format!("<{}@{}>", message.id, tenant.domain),
        sender: "Voicemail".to_owned(),
        subject: format!("Message from {caller} ({minutes}:{seconds:02})"),
        text: format!(
            "{caller} left a message for {} on {}.\nIt is {minutes}:{seconds:02} long, and attached. By telephone: *97.\n{gap}",
            message.extension,
            at.strftime("%A, %-d %B %Y, %H:%M"),
        ),
        file: format!("message-{}.wav", at.strftime("%Y-%m-%d-%H%M")),
    })
}
