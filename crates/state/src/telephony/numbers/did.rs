//! DIDs and internal numbers, and the destinations that they route to.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::inventory::{NumberState, is_releasing};
use crate::calls::missed::MissedCallNotices;
use crate::config::{
    Kind, LiveField, PostalAddress, ProductKind, Reference, Resource, ResourceEnv, ValidationError,
    check_e164,
};
use crate::emergency::numbers::check_not_emergency;
use crate::ids::TenantId;
use crate::numbers::legacy;
use crate::tables::State;

/// A DID or an internal number, and the destination of its calls.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Number {
    /// Number. A DID in E.164 form with `+`, which is unique in the cluster and which only an operator can add. Or an
    /// internal number of 1 to 15 digits, which must differ from the tenant's extensions. Example: `"+442079460100"`.
    #[n(1)]
    pub number: String,
    /// Destination. The extension, ring group, rota, call flow, queue, mailbox or conference room that receives the
    /// number's calls.
    #[n(2)]
    #[field(support)]
    pub to: NumberTarget,
    /// Product. The product whose monthly fee the tenant pays for this DID. An order sets it, and only an operator can
    /// change it. If omitted, an existing number keeps its product; an empty string makes the number free.
    /// Example: `"uk-did"`.
    #[n(3, since = 3)]
    #[field(kept, for_operators)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub product: Option<String>,
    /// Emergency address. The address to register with the carrier for this DID, unless the DID is a location's
    /// `callback`. `emergency_registration` shows whether the carrier has it. If omitted, an existing number keeps its
    /// address; an empty object removes it.
    #[n(4, since = 3)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub emergency_address: Option<PostalAddress>,
    /// SMS. Lets the DID send and receive SMS. If omitted, an existing number keeps its setting.
    #[n(5, since = 4)]
    #[field(kept(only = |sms| sms.enabled))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sms: Option<NumberSms>,
    /// Caller name prefix. Up to 32 characters that phones show before the caller's name. If omitted, an existing number
    /// keeps its prefix; an empty string removes it. Example: `"Main: "`.
    #[n(110, since = 5)]
    #[field(kept, support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub caller_name_prefix: Option<String>,
    /// Distinctive ring. The `Alert-Info` by which phones select a ring tone: a word, or a whole value that starts with
    /// `<`. If omitted, an existing number keeps its value; an empty string removes it. Example: `"Bellcore-dr2"`.
    #[n(111, since = 5)]
    #[field(kept, support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alert_info: Option<String>,
    /// Missed calls. E-mails and a text to the caller, after a call to this DID has reached nobody. If omitted, an
    /// existing number keeps its setting; an empty object removes it.
    #[n(112, since = 7)]
    #[field(kept(only = |notices| **notices != MissedCallNotices::default()))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missed_calls: Option<Box<MissedCallNotices>>,
}

/// The SMS service of a DID. Programs use it with an API token, and the listed extensions in the chat and on their
/// phones.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NumberSms {
    /// Enabled. `false` turns SMS off and removes this setting.
    #[n(1)]
    #[serde(skip_serializing_if = "Clone::clone")]
    pub enabled: bool,
    /// Extensions. Up to 100 extensions that read and send the DID's SMS. Example: `["101", "102"]`.
    #[n(2)]
    pub extensions: Vec<String>,
}

impl Default for NumberSms {
    fn default() -> NumberSms {
        NumberSms { enabled: true, extensions: Vec::new() }
    }
}

const SMS_EXTENSIONS_MAX: usize = 100;

/// The destination of a number, in the same tenant. It is an object with exactly one of the following keys.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum NumberTarget {
    /// The number of an extension. Example: `"101"`.
    #[n(1)]
    Extension(#[n(1)] String),
    /// The name of a call flow. Example: `"front-desk"`.
    #[n(2, since = 2)]
    Flow(#[n(1)] String),
    /// The name of a queue. Example: `"support"`.
    #[n(3, since = 2)]
    Queue(#[n(1)] String),
    /// The name of a conference room. Example: `"board"`.
    #[n(4, since = 2)]
    Room(#[n(1)] String),
    /// The number of a shared mailbox, or of an extension whose phones do not ring. Example: `"290"`.
    #[n(100, since = 5)]
    Mailbox(#[n(1)] String),
    /// The name of a ring group. Example: `"front"`.
    #[n(110, since = 5)]
    #[serde(rename = "ring_group")]
    RingGroup(#[n(1)] String),
    /// The name of an on-call rota. Example: `"on-call"`.
    #[n(111, since = 7)]
    Rota(#[n(1)] String),
}

/// An empty destination, which validation rejects.
impl Default for NumberTarget {
    fn default() -> Self {
        NumberTarget::Extension(String::new())
    }
}

impl Resource for Number {
    const NOUN: &'static str = "number";
    const KEY: &'static str = "number";
    const HAS_CALLS: bool = true;
    const LIVE_FIELDS: &'static [LiveField] =
        &[crate::emergency::registration::DID_FIELD, crate::emergency::registration::TRUNK_FIELD];
    const LISTS_LIVE_FIELDS: bool = true;

    fn key(&self) -> &str {
        &self.number
    }

    fn check(&self) -> Result<(), ValidationError> {
        let is_internal =
            (1..=15).contains(&self.number.len()) && self.number.bytes().all(|b| b.is_ascii_digit());
        if !is_internal && check_e164("number", &self.number).is_err() {
            return Err(ValidationError::new(
                "number",
                reason!(
                    BadNumber as needs_number,
                    "is neither E.164 ('+' and 1 to 15 digits) nor 1 to 15 digits"
                ),
            ));
        }
        if is_internal && self.product.is_some() {
            return Err(ValidationError::new(
                "product",
                reason!(NotApplicable as not_own_number, "applies only to DIDs"),
            ));
        }
        if is_internal && self.sms.is_some() {
            return Err(ValidationError::new(
                "sms",
                reason!(NotApplicable as not_own_number, "applies only to DIDs"),
            ));
        }
        if self.sms.as_ref().is_some_and(|sms| sms.extensions.len() > SMS_EXTENSIONS_MAX) {
            return Err(ValidationError::new(
                "sms",
                reason!(BadList as at_most(most = SMS_EXTENSIONS_MAX), "has more than {SMS_EXTENSIONS_MAX} extensions"),
            ));
        }
        self.missed_calls.iter().try_for_each(|notices| notices.check(self))?;
        crate::calls::label::check(self.caller_name_prefix.as_deref(), self.alert_info.as_deref())?;
        self.emergency_address.as_ref().map_or(Ok(()), |address| address.check("emergency_address"))?;
        if self.to == NumberTarget::default() {
            Err(ValidationError::new("to", reason!(Required as required, "is missing")))
        } else {
            Ok(())
        }
    }

    /// The provider assigns DIDs.
    fn is_operator_managed(key: &str) -> bool {
        is_did(key)
    }

    fn claim(&self) -> Option<&str> {
        is_did(&self.number).then_some(&self.number)
    }

    fn refers_to(&self) -> Vec<Reference> {
        let (kind, key) = match &self.to {
            NumberTarget::Extension(number) | NumberTarget::Mailbox(number) => (Kind::Extension, number),
            NumberTarget::Flow(flow) => (Kind::Callflow, flow),
            NumberTarget::Queue(queue) => (Kind::Queue, queue),
            NumberTarget::Room(room) => (Kind::Conference, room),
            NumberTarget::RingGroup(group) => (Kind::RingGroup, group),
            NumberTarget::Rota(rota) => (Kind::Rota, rota),
        };
        let product = Reference::unless_empty(Kind::Product, self.product.as_deref().unwrap_or_default());
        let target = Reference { kind, key: key.clone() };
        let readers = self.sms.iter().flat_map(|sms| &sms.extensions);
        let readers = readers.map(|key| Reference { kind: Kind::Extension, key: key.clone() });
        let readers = readers.filter(|reader| *reader != target);
        std::iter::once(target.clone()).chain(product).chain(readers).collect()
    }

    fn takes_mailbox(&self, number: &str) -> bool {
        matches!(&self.to, NumberTarget::Mailbox(own) if own == number)
            && !self.sms.iter().flat_map(|sms| &sms.extensions).any(|reader| reader == number)
    }

    fn prepare(&mut self, _: Option<&Number>, _: &str, _: &dyn ResourceEnv) -> Result<(), ValidationError> {
        if let Some(sms) = &mut self.sms {
            sms.extensions.sort();
            sms.extensions.dedup();
        }
        Ok(())
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        let is_team =
            matches!(self.to, NumberTarget::RingGroup(_) | NumberTarget::Rota(_) | NumberTarget::Mailbox(_));
        let is_new = || state.find::<Number>(tenant, &self.number).is_none_or(|former| former.to != self.to);
        if is_team && !legacy::lets_teams_take_emergency_numbers(state) && is_new() {
            check_not_emergency(state, tenant, "number", &self.number)?;
        }
        let is_claimed = state.numbers.held.get(&self.number).is_some_and(|held| {
            held.state == NumberState::Reserved
                || (held.state == NumberState::PortingIn && held.tenant != tenant)
        });
        if is_claimed || is_releasing(&state.outbox, &self.number) {
            return Err(ValidationError::new(
                "number",
                reason!(
                    WrongState as number_in_transit,
                    "is being ordered, ported in or given back to its supplier"
                ),
            ));
        }
        self.product.as_ref().map_or(Ok(()), |name| state.check_product(tenant, name, ProductKind::Number))
    }

    fn is_ordered(&self, state: &State, _: TenantId) -> bool {
        state.numbers.held.get(&self.number).is_some_and(|held| held.order != 0)
    }

    fn conflicts_with(&self) -> Option<Reference> {
        Some(Reference { kind: Kind::Extension, key: self.number.clone() })
    }
}

/// Whether the number is a DID rather than an internal number.
fn is_did(number: &str) -> bool {
    number.starts_with('+')
}

impl Number {
    pub(crate) fn removal_blocker(&self, state: &State) -> Option<String> {
        let is_porting = matches!(
            state.numbers.held_state(&self.number),
            Some(NumberState::PortingIn | NumberState::PortingOut)
        );
        is_porting.then(|| "is being ported; finish or cancel its port order first".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_numbers_are_refused() {
        for odd in ["", "+", "44x", "+44x", "+1234567890123456", "1234567890123456"] {
            let to = NumberTarget::Extension("101".into());
            assert!(Number { number: odd.into(), to, ..Number::default() }.check().is_err(), "{odd}");
        }
    }
}
