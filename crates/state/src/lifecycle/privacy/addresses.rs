//! Takes a person's e-mail addresses out of the mailboxes of others.

use super::Person;
use crate::config::{Common, ConfigChange, Extension, MailboxSettings, SharedMailbox};
use crate::trash::Trash;

/// The addresses of a person's extension and its users, also of those in the trash.
pub(crate) struct Addresses(Vec<String>);

impl Addresses {
    pub(super) fn of(common: &Common, trash: &Trash, person: &Person) -> Addresses {
        let own = common.extension(person.tenant, person.number());
        let extensions = own.into_iter().chain(trash.extensions_of(person)).map(|one| &one.email);
        Addresses(person.emails.iter().chain(extensions).cloned().collect())
    }

    pub(super) fn has(&self, address: &str) -> bool {
        self.0.iter().any(|own| own.eq_ignore_ascii_case(address))
    }

    /// `None` if the list has none of the addresses.
    fn others_in(&self, emails: &[String]) -> Option<Vec<String>> {
        let others: Vec<String> = emails.iter().filter(|one| !self.has(one)).cloned().collect();
        (others.len() < emails.len()).then_some(others)
    }

    /// The shared mailbox without the addresses, if it has any.
    pub(crate) fn mailbox_without(&self, mailbox: &SharedMailbox) -> Option<SharedMailbox> {
        Some(SharedMailbox { emails: self.others_in(&mailbox.emails)?, ..mailbox.clone() })
    }

    /// The extension without the addresses, if its mailbox has any.
    pub(crate) fn extension_without(&self, extension: &Extension) -> Option<Extension> {
        let former = extension.voicemail.as_deref()?;
        let settings = MailboxSettings { emails: self.others_in(&former.emails)?, ..former.clone() };
        let voicemail = (settings != MailboxSettings::default()).then(|| Box::new(settings));
        Some(Extension { voicemail, ..extension.clone() })
    }

    /// The changes that take the addresses out of the mailboxes in service.
    pub(super) fn changes(&self, common: &Common, person: &Person) -> Vec<ConfigChange> {
        let (tenant, name) = (person.tenant, person.tenant_name.as_str());
        let shared = common.all_of::<SharedMailbox>(tenant).filter_map(|one| self.mailbox_without(one));
        let colleagues = common.all_of::<Extension>(tenant).filter(|one| one.number != person.number());
        let colleagues = colleagues.filter_map(|one| self.extension_without(one));
        let shared = shared.map(|one| ConfigChange::put(name, one));
        shared.chain(colleagues.map(|one| ConfigChange::put(name, one))).collect()
    }
}
