//! Ports at a fake supplier.

use jiff::Timestamp;
use serde::Serialize;
use serde_json::Value;

use super::{HeldNumber, country_of};
use crate::wire::{text, uuid};

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum PortStatus {
    #[default]
    Draft,
    Submitted,
    Exception,
    Confirmed,
    Ported,
    Cancelled,
}

impl PortStatus {
    pub(crate) fn is_in_progress(self) -> bool {
        matches!(self, Self::Submitted | Self::Exception | Self::Confirmed)
    }
}

/// Numbers that move in together: a porting order at Telnyx, or one number of a port-in request at Twilio.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Port {
    pub id: String,
    /// The provider's reference at Telnyx, or the SID of the request at Twilio.
    pub reference: String,
    pub numbers: Vec<String>,
    pub status: PortStatus,
    pub foc: Option<String>,
    /// The reason for an exception.
    pub reason: String,
    /// The ID of the connection that will get the calls.
    pub connection: String,
    /// The holder, documents and dates, in the supplier's own format.
    pub details: Value,
    pub comments: Vec<PortComment>,
    /// The ID of the port that this one was split from.
    pub parent: String,
}

#[derive(Debug, Clone, Serialize)]
pub struct PortComment {
    pub id: String,
    pub text: String,
    pub is_from_supplier: bool,
    pub at: String,
}

/// Another carrier's request for one of the provider's numbers.
#[derive(Debug, Clone, Serialize)]
pub struct PortOut {
    pub id: String,
    pub number: String,
    pub foc: String,
    /// As at Telnyx: `pending`, `authorized`, `rejected-pending` or `ported`.
    pub status: String,
}

impl Port {
    pub(crate) fn has(&self, number: &str) -> bool {
        self.numbers.iter().any(|own| own == number)
    }

    pub(super) fn confirm(&mut self, foc: String) {
        (self.status, self.foc) = (PortStatus::Confirmed, Some(foc));
        self.reason.clear();
    }

    pub(super) fn object(&mut self, reason: String) {
        (self.status, self.foc, self.reason) = (PortStatus::Exception, None, reason);
    }

    pub(crate) fn comment(&mut self, text: &str, is_from_supplier: bool) -> PortComment {
        let comment = PortComment { id: uuid(), text: text.into(), is_from_supplier, at: now() };
        self.comments.push(comment.clone());
        comment
    }

    /// Ends the port, and returns its numbers.
    pub(super) fn complete(&mut self, number_id: fn() -> String) -> Vec<HeldNumber> {
        self.confirm(self.foc.clone().unwrap_or_else(now));
        self.status = PortStatus::Ported;
        let moves_sms = self.details.pointer("/messaging/enable_messaging") == Some(&Value::Bool(true));
        let profile = text(&self.details, "/phone_number_configuration/messaging_profile_id");
        let held = |number: &String| HeldNumber {
            messaging: if moves_sms || country_of(number) != "US" { profile.into() } else { String::new() },
            id: number_id(),
            number: number.clone(),
            connection: self.connection.clone(),
            is_ported: true,
            ..HeldNumber::default()
        };
        self.numbers.iter().map(held).collect()
    }

    pub(super) fn split_off(&mut self, number: String) -> Port {
        self.numbers.retain(|own| *own != number);
        Port {
            id: uuid(),
            numbers: vec![number],
            comments: Vec::new(),
            parent: self.id.clone(),
            ..self.clone()
        }
    }
}

/// Numbers that end in 999 cannot be ported.
pub(crate) fn is_portable(number: &str) -> bool {
    !country_of(number).is_empty() && !number.ends_with("999")
}

/// Numbers whose first four digits differ have different losing carriers.
pub(crate) fn losing_carrier(number: &str) -> &str {
    number.get(..5).unwrap_or(number)
}

fn now() -> String {
    format!("{:.0}", Timestamp::now())
}
