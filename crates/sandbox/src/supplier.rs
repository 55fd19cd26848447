//! The provider's account at a fake number supplier, and the events that a test or a visitor can cause there.

mod port;
mod stock;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

pub use self::port::{Port, PortComment, PortOut, PortStatus};
pub(crate) use self::port::{is_portable, losing_carrier};
pub(crate) use self::stock::{Block, REGULATED_COUNTRY, STRICT_COUNTRY, country_of};
use crate::sms::SentSms;
use crate::wire::uuid;

/// A fake number supplier. Each sells its own numbers from the ranges that are reserved for fiction:
///
/// | | GB | US | DE, with regulatory requirements |
/// |---|---|---|---|
/// | Telnyx | +44 20 7946 02xx | +1 202 555 01xx | +49 30 23125 0xx |
/// | Twilio | +44 161 496 02xx | +1 312 555 01xx | +49 30 23125 1xx |
///
/// Telnyx also sells +46 8 465 004 xx, whose order must come with a complete requirement group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Supplier {
    Telnyx,
    Twilio,
}

/// Something that happens at a supplier without a request from Tandem. As JSON for `POST /suppliers/telnyx`:
/// `{"event": "complete_port", "number": "+442079460900"}`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(tag = "event", rename_all = "snake_case", deny_unknown_fields)]
pub enum SupplierEvent {
    /// Another customer of the supplier buys the number.
    SellElsewhere { number: String },
    /// Orders for the number are accepted with the status "pending", and stay so. Only Telnyx does this.
    DelayOrder { number: String },
    /// Orders for the number, also delayed ones, are accepted and have the status "failure". Twilio refuses them.
    FailOrder { number: String },
    /// Orders for the number, also delayed ones, succeed.
    FulfilOrder { number: String },
    /// The next emergency address for the number is accepted, and its registration then fails.
    FailEmergencyAddress { number: String },
    /// The losing carrier confirms the FOC date (RFC 3339) of the port that holds the number.
    ConfirmPort { number: String, foc: String },
    /// The losing carrier objects to that port.
    ObjectToPort { number: String, reason: String },
    /// The numbers of that port move to the provider's account.
    CompletePort { number: String },
    /// The supplier's staff comment on that port.
    CommentOnPort { number: String, text: String },
    /// The number moves to a port of its own.
    SplitPort { number: String },
    /// Another carrier asks for one of the provider's numbers.
    RequestPortOut { number: String, foc: String },
    /// That number leaves.
    CompletePortOut { number: String },
}

/// The state of the provider's account.
#[derive(Debug, Clone, Default, Serialize)]
pub struct SupplierAccount {
    /// The numbers that the provider holds.
    pub numbers: Vec<HeldNumber>,
    /// One entry for each time that the provider paid for a number.
    pub purchases: Vec<String>,
    /// The connections at Telnyx, or the trunks at Twilio.
    pub connections: Vec<SipConnection>,
    pub ports: Vec<Port>,
    pub port_outs: Vec<PortOut>,
    /// The SMS that the provider has sent, oldest first.
    pub messages: Vec<SentSms>,
    #[serde(skip)]
    sold_elsewhere: BTreeSet<String>,
    #[serde(skip)]
    verdicts: BTreeMap<String, Verdict>,
    #[serde(skip)]
    failing_addresses: BTreeSet<String>,
}

#[derive(Debug, Clone, Default, Serialize)]
pub struct HeldNumber {
    pub id: String,
    pub number: String,
    /// The provider's own reference.
    pub reference: String,
    /// The ID of the connection that gets the number's calls.
    pub connection: String,
    /// The ID of the messaging profile at Telnyx, or the SMS URL at Twilio.
    pub messaging: String,
    /// The ID of the emergency address.
    pub emergency_address: String,
    pub emergency_status: AddressStatus,
    pub is_ported: bool,
}

/// The state of a number's emergency address.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum AddressStatus {
    #[default]
    Unregistered,
    /// The address was set or removed. The change ends once the account's numbers have been listed.
    Pending,
    Registered,
    Failed,
}

#[derive(Debug, Clone, Default, Serialize)]
pub struct SipConnection {
    pub id: String,
    pub name: String,
    /// The hosts or SIP URIs to which calls go.
    pub targets: Vec<String>,
}

/// The result of an order for a number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Pending,
    Success,
    Failure,
}

impl SupplierAccount {
    pub fn number(&self, number: &str) -> Option<&HeldNumber> {
        self.numbers.iter().find(|held| held.number == number)
    }

    /// The latest port that holds a number.
    pub fn port(&self, number: &str) -> Option<&Port> {
        self.ports.iter().rfind(|port| port.has(number))
    }

    pub(crate) fn is_free(&self, number: &str) -> bool {
        self.number(number).is_none() && !self.sold_elsewhere.contains(number)
    }

    pub(crate) fn verdict(&self, number: &str) -> Verdict {
        let chosen = self.verdicts.get(number).copied().unwrap_or(Verdict::Success);
        if self.is_free(number) { chosen } else { Verdict::Failure }
    }

    pub(crate) fn buy(&mut self, number: HeldNumber) {
        self.purchases.push(number.number.clone());
        self.numbers.push(number);
    }

    pub(crate) fn release(&mut self, id: &str) -> Option<HeldNumber> {
        let position = self.numbers.iter().position(|held| held.id == id)?;
        Some(self.numbers.remove(position))
    }

    /// Ends the pending changes of emergency addresses.
    pub(crate) fn settle_emergency_addresses(&mut self) {
        for held in self.numbers.iter_mut().filter(|held| held.emergency_status == AddressStatus::Pending) {
            held.emergency_status = if held.emergency_address.is_empty() {
                AddressStatus::Unregistered
            } else if self.failing_addresses.remove(&held.number) {
                AddressStatus::Failed
            } else {
                AddressStatus::Registered
            };
        }
    }

    /// Whether an optional connection ID is absent or known.
    pub(crate) fn accepts_connection(&self, id: &str) -> bool {
        id.is_empty() || self.connections.iter().any(|connection| connection.id == id)
    }

    /// Applies an event. `number_id` makes the ID of a number that joins the account.
    pub(crate) fn apply(&mut self, event: SupplierEvent, number_id: fn() -> String) -> Result<(), String> {
        match event {
            SupplierEvent::SellElsewhere { number } => _ = self.sold_elsewhere.insert(number),
            SupplierEvent::DelayOrder { number } => _ = self.verdicts.insert(number, Verdict::Pending),
            SupplierEvent::FailOrder { number } => _ = self.verdicts.insert(number, Verdict::Failure),
            SupplierEvent::FulfilOrder { number } => _ = self.verdicts.remove(&number),
            SupplierEvent::FailEmergencyAddress { number } => _ = self.failing_addresses.insert(number),
            SupplierEvent::ConfirmPort { number, foc } => self.open_port(&number)?.confirm(foc),
            SupplierEvent::ObjectToPort { number, reason } => self.open_port(&number)?.object(reason),
            SupplierEvent::CommentOnPort { number, text } => {
                _ = self.open_port(&number)?.comment(&text, true)
            }
            SupplierEvent::CompletePort { number } => {
                let arrived = self.open_port(&number)?.complete(number_id);
                self.numbers.extend(arrived);
            }
            SupplierEvent::SplitPort { number } => {
                let own = self.open_port(&number)?.split_off(number);
                self.ports.push(own);
            }
            SupplierEvent::RequestPortOut { number, foc } => {
                self.number(&number).ok_or_else(|| format!("the account does not hold {number}"))?;
                self.port_outs.push(PortOut { id: uuid(), number, foc, status: "pending".into() });
            }
            SupplierEvent::CompletePortOut { number } => self.complete_port_out(number)?,
        }
        Ok(())
    }

    fn open_port(&mut self, number: &str) -> Result<&mut Port, String> {
        let port = self.ports.iter_mut().find(|port| port.has(number) && port.status.is_in_progress());
        port.ok_or_else(|| format!("no submitted port holds {number}"))
    }

    fn complete_port_out(&mut self, number: String) -> Result<(), String> {
        let port = self.port_outs.iter_mut().rfind(|port| port.number == number);
        port.ok_or_else(|| format!("no carrier has asked for {number}"))?.status = "ported".into();
        self.numbers.retain(|held| held.number != number);
        self.sold_elsewhere.insert(number);
        Ok(())
    }
}
