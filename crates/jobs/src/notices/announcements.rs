//! The e-mail of an announcement.

use tandem_state::TenantId;
use tandem_state::config::Announcement;

use super::reader::{Notice, Reader};

/// `None` if the announcement is withdrawn or over.
pub(super) fn announced(reader: &Reader<'_>, name: &str) -> Option<Notice> {
    let view = reader.view;
    let one =
        view.find::<Announcement>(TenantId::PROVIDER, name).filter(|one| one.mail && view.time < one.ends)?;
    let period = reader.t.tr_with(
        "The work is planned from {start} until {end}.",
        &[("start", &reader.date_and_time(one.starts)), ("end", &reader.date_and_time(one.ends))],
    );
    Some(Notice::new(one.title.as_str(), [one.text.clone(), period]))
}
