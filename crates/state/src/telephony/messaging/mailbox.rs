//! Mailboxes: the shared ones, and the settings of an extension's own.
//!
//! Both kinds are named by a number, and no two have the same. A reference to either therefore has the kind
//! [`Kind::Extension`]; see [`Resource::takes_mailbox`].

pub(crate) mod pin;
#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};
use tandem_callflow::{GreetingKind, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::DISPLAY_NAME_MAX;
use crate::config::{
    Common, ConfigChange, DynResource, Extension, Kind, LiveField, Mail, Object, Reference, Resource,
    ResourceEnv, Secret, ValidationError, VoicemailMessage, check_email, is_number,
};
use crate::emergency::numbers::check_not_emergency;
use crate::ids::TenantId;
use crate::tables::State;
use crate::tenants::PinFailures;

const MEMBERS_MAX: usize = 100;
const EMAILS_MAX: usize = 10;

/// A voicemail box that belongs to a team. Its members are notified of its messages, and play them like their own.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SharedMailbox {
    /// Mailbox number. 1 to 15 digits, which differ from the tenant's extensions and internal numbers. A colleague who
    /// dials it leaves a message. Example: `"290"`.
    #[n(1)]
    pub number: String,
    /// Display name. Up to 128 bytes. Example: `"Reception"`.
    #[n(2)]
    pub name: String,
    /// PIN. 4 to 12 digits that open the mailbox from any phone. If omitted, an existing mailbox keeps its PIN; an empty
    /// string removes it. A new PIN clears a lockout. Example: `"258046"`.
    #[n(3)]
    #[field(secret, kept(even_empty))]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(write_only, value_type = Option<String>)]
    pub pin: Option<Secret>,
    /// Members. Up to 100 extensions, which get the mailbox's MWI and can play its messages. Example: `["101", "102"]`.
    #[n(4)]
    pub members: Vec<String>,
    /// E-mail addresses. Up to 10 addresses, each of which gets every message. Example: `["desk@example.com"]`.
    #[n(5)]
    pub emails: Vec<String>,
    /// Reception. The number that a caller reaches by pressing 0 during the greeting. If empty, it is the tenant's
    /// internal number `0`, if there is one. Example: `"102"`.
    #[n(6)]
    #[field(dialled = Destination)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reception: String,
    /// Remote access. A PSTN caller can open the mailbox with its PIN, which must not be easy to guess.
    #[n(7)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub remote_access: bool,
    /// Away. Callers hear the away greeting, if one is recorded.
    #[n(8)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub away: bool,
    /// Wrong PINs from the tenant's phones.
    #[n(9)]
    #[serde(skip)]
    pub internal_pin_failures: PinFailures,
    /// Wrong PINs from the PSTN. They count separately, so that they cannot lock out the tenant's phones.
    #[n(10)]
    #[serde(skip)]
    pub external_pin_failures: PinFailures,
}

/// The settings of an extension's own mailbox.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct MailboxSettings {
    /// More e-mail addresses. Up to 10 addresses that get each message, as the extension's `email` does.
    /// Example: `["assistant@example.com"]`.
    #[n(1)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub emails: Vec<String>,
    /// Reception. The number that a caller reaches by pressing 0 during the greeting. If empty, it is the tenant's
    /// internal number `0`, if there is one. Example: `"102"`.
    #[n(2)]
    #[field(dialled = Destination)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reception: String,
    /// Remote access. A PSTN caller can open the mailbox with the extension's `pin`, which must not be easy to
    /// guess.
    #[n(3)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub remote_access: bool,
    /// Away. Callers hear the away greeting, if one is recorded.
    #[n(4)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub away: bool,
}

/// The settings that an extension's mailbox and a shared one have in common.
#[derive(Clone)]
pub struct MailboxProfile<'a> {
    pub number: &'a str,
    pub name: &'a str,
    /// Empty if there is none.
    pub pin: &'a str,
    /// The extensions that are notified of the messages, and may play them.
    pub readers: &'a [String],
    pub emails: Vec<&'a str>,
    pub reception: &'a str,
    pub remote_access: bool,
    pub away: bool,
}

impl<'a> MailboxProfile<'a> {
    fn of_shared(shared: &'a SharedMailbox) -> MailboxProfile<'a> {
        MailboxProfile {
            number: &shared.number,
            name: &shared.name,
            pin: shared.pin.as_ref().map_or("", |pin| pin.0.as_str()),
            readers: &shared.members,
            emails: shared.emails.iter().map(String::as_str).collect(),
            reception: &shared.reception,
            remote_access: shared.remote_access,
            away: shared.away,
        }
    }

    fn of_extension(extension: &'a Extension) -> MailboxProfile<'a> {
        let settings = extension.voicemail.as_deref();
        let more = settings.into_iter().flat_map(|settings| &settings.emails);
        let first = Some(&extension.email).filter(|email| !email.is_empty());
        MailboxProfile {
            number: &extension.number,
            name: &extension.name,
            pin: extension.pin(),
            readers: std::slice::from_ref(&extension.number),
            emails: first.into_iter().chain(more).map(String::as_str).collect(),
            reception: settings.map_or("", |settings| settings.reception.as_str()),
            remote_access: settings.is_some_and(|settings| settings.remote_access),
            away: settings.is_some_and(|settings| settings.away),
        }
    }

    /// `fields` names the addresses and the reception in a refusal.
    fn check(&self, emails: &[String], fields: [&'static str; 2]) -> Result<(), ValidationError> {
        let [emails_field, reception_field] = fields;
        if emails.len() > EMAILS_MAX {
            return Err(ValidationError::new(
                emails_field,
                reason!(BadList as at_most(most = EMAILS_MAX), "are more than {EMAILS_MAX}"),
            ));
        }
        emails.iter().try_for_each(|address| check_email(emails_field, address))?;
        if !self.reception.is_empty() && !is_number(self.reception) {
            return Err(ValidationError::new(
                reception_field,
                reason!(BadNumber as needs_number, "is not a number"),
            ));
        }
        if self.remote_access && pin::is_weak(self.pin, self.number) {
            let why = reason!(
                WeakPassword,
                "is too easy to guess for remote access: use at least 6 digits without a pattern or the \
                 mailbox's number"
            );
            return Err(ValidationError::new("pin", why));
        }
        Ok(())
    }
}

impl Extension {
    pub(crate) fn check_mailbox(&self) -> Result<(), ValidationError> {
        let Some(settings) = &self.voicemail else { return Ok(()) };
        MailboxProfile::of_extension(self)
            .check(&settings.emails, ["voicemail.emails", "voicemail.reception"])
    }

    pub(crate) fn check_reception(&self, common: &Common, tenant: TenantId) -> Result<(), ValidationError> {
        let Some(settings) = &self.voicemail else { return Ok(()) };
        if common.mailbox(tenant, &self.number).is_some_and(|former| former.reception == settings.reception) {
            return Ok(());
        }
        check_not_emergency(common, tenant, "voicemail.reception", &settings.reception)
    }

    /// This extension with its away greeting switched on or off.
    #[must_use]
    pub fn with_away(&self, away: bool) -> Extension {
        let settings = MailboxSettings { away, ..self.voicemail.as_deref().cloned().unwrap_or_default() };
        let voicemail = (settings != MailboxSettings::default()).then(|| Box::new(settings));
        Extension { voicemail, ..self.clone() }
    }
}

impl Resource for SharedMailbox {
    const NOUN: &'static str = "mailbox";
    const KEY: &'static str = "number";
    const LIVE_FIELDS: &'static [LiveField] = &[LiveField {
        name: "pin_locked",
        description: "PIN lockout. Whether the PIN is refused after too many wrong ones. Example: `false`.",
        value: |state, tenant, number| {
            let is_locked = |is_external| pin::is_locked(state, tenant, number, is_external);
            serde_json::Value::Bool(is_locked(false) || is_locked(true))
        },
    }];

    fn key(&self) -> &str {
        &self.number
    }

    fn check(&self) -> Result<(), ValidationError> {
        let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
        if !(1..=15).contains(&self.number.len()) || !is_digits(&self.number) {
            return Err(ValidationError::new(
                "number",
                reason!(BadNumber as digits_between(least = 1, most = 15), "is not {least} to {most} digits"),
            ));
        }
        if self.name.len() > DISPLAY_NAME_MAX || self.name.chars().any(char::is_control) {
            let why = reason!(
                BadFormat as too_long(most = DISPLAY_NAME_MAX),
                "is not a line of up to {DISPLAY_NAME_MAX} bytes"
            );
            return Err(ValidationError::new("name", why));
        }
        if self.members.len() > MEMBERS_MAX {
            return Err(ValidationError::new(
                "members",
                reason!(BadList as at_most(most = MEMBERS_MAX), "are more than {MEMBERS_MAX}"),
            ));
        }
        let profile = MailboxProfile::of_shared(self);
        let is_pin = (4..=12).contains(&profile.pin.len()) && is_digits(profile.pin);
        if !profile.pin.is_empty() && !is_pin {
            return Err(ValidationError::new(
                "pin",
                reason!(BadFormat as digits_between(least = 4, most = 12), "is not {least} to {most} digits"),
            ));
        }
        profile.check(&self.emails, ["emails", "reception"])
    }

    fn prepare(
        &mut self,
        _: Option<&SharedMailbox>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        self.members.sort();
        self.members.dedup();
        Ok(())
    }

    fn keep_runtime_fields(&mut self, former: &SharedMailbox) {
        if self.pin == former.pin {
            (self.internal_pin_failures, self.external_pin_failures) =
                (former.internal_pin_failures, former.external_pin_failures);
        }
    }

    fn refers_to(&self) -> Vec<Reference> {
        self.members.iter().map(|number| Reference { kind: Kind::Extension, key: number.clone() }).collect()
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        match state.find::<SharedMailbox>(tenant, &self.number) {
            Some(former) if former.reception == self.reception => return Ok(()),
            Some(_) => {}
            None => check_not_emergency(state, tenant, "number", &self.number)?,
        }
        check_not_emergency(state, tenant, "reception", &self.reception)
    }

    fn concerns_extension(&self, extension: &str) -> bool {
        self.members.iter().any(|member| member == extension)
    }
}

impl Common {
    /// The mailbox with this number: an extension's, or a shared one.
    pub fn mailbox(&self, tenant: TenantId, number: &str) -> Option<MailboxProfile<'_>> {
        let own = self.extension(tenant, number).map(MailboxProfile::of_extension);
        own.or_else(|| self.find::<SharedMailbox>(tenant, number).map(MailboxProfile::of_shared))
    }

    /// The numbers of the mailboxes that an extension reads: its own, and the shared ones of which it is a member.
    pub fn mailboxes_of<'a>(&'a self, tenant: TenantId, extension: &'a str) -> impl Iterator<Item = &'a str> {
        let own = Reference { kind: Kind::Extension, key: extension.to_owned() };
        let shared = self.referring_to(tenant, &own).filter(|by| by.kind == Kind::SharedMailbox);
        std::iter::once(extension).chain(shared.map(|by| by.key.as_str()))
    }

    /// Whether the extension owns the mailbox, or is one of its members.
    pub fn reads_mailbox(&self, tenant: TenantId, extension: &str, mailbox: &str) -> bool {
        let shared = || self.find::<SharedMailbox>(tenant, mailbox);
        extension == mailbox || shared().is_some_and(|shared| shared.concerns_extension(extension))
    }

    pub fn greeting(&self, tenant: TenantId, mailbox: &str, kind: GreetingKind) -> Option<&Object> {
        self.find(tenant, &Object::greeting_name(mailbox, kind))
    }

    /// The changes that store a message, and queue an e-mail for each address of its mailbox.
    pub fn message_delivery(&self, tenant: TenantId, message: VoicemailMessage) -> Vec<ConfigChange> {
        let name = self.tenant_name(tenant);
        let mut seen = std::collections::BTreeSet::new();
        let addresses = self.mailbox(tenant, &message.extension).map(|mailbox| mailbox.emails);
        let addresses = addresses.into_iter().flatten().filter(|to| seen.insert(to.to_ascii_lowercase()));
        let mail = |(nth, to): (usize, &str)| Mail {
            message: Mail::of_voicemail(&message.id, nth),
            to: to.to_owned(),
        };
        let mails: Vec<Mail> = addresses.enumerate().map(mail).collect();
        let mails = mails.into_iter().map(|mail| ConfigChange::put(name.as_str(), mail));
        std::iter::once(ConfigChange::put(name.as_str(), message)).chain(mails).collect()
    }

    /// Whether the resource `by` may have the reference `to`.
    pub(crate) fn resolves(&self, tenant: TenantId, by: &DynResource, to: &Reference) -> bool {
        let is_shared = || by.takes_mailbox(&to.key) && self.find::<SharedMailbox>(tenant, &to.key).is_some();
        match to.kind {
            Kind::Extension => self.has(tenant, to) || is_shared(),
            // Nothing may keep a greeting from being deleted with its mailbox, or by an erasure.
            Kind::Object if Object::mailbox_in(&to.key).is_some() => false,
            _ => self.has(tenant, to),
        }
    }

    /// The resource that has the number of a shared mailbox, or the shared mailbox that has that of a resource.
    pub(crate) fn mailbox_conflict(&self, tenant: TenantId, kind: Kind, key: &str) -> Option<Reference> {
        let others: &[Kind] = match kind {
            Kind::SharedMailbox => &[Kind::Extension, Kind::Number],
            Kind::Extension | Kind::Number => &[Kind::SharedMailbox],
            _ => &[],
        };
        let mut others = others.iter().map(|kind| Reference { kind: *kind, key: key.to_owned() });
        others.find(|other| self.has(tenant, other))
    }
}
