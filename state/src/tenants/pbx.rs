//! Telephone systems of customers, which have an extension here.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::terms::{Guard, is_default};
use crate::bounds::CALLS_PER_MINUTE;
use crate::config::{Unfit, e164};

/// What is known of a customer's telephone system (PBX). Numbers that lead to its extension are its own: it is told which one was called,
/// and may show any of them.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Pbx {
    /// Where it listens, and from where it calls without a password, such as `203.0.113.7:5060`, over UDP. Left out, it registers as a phone
    /// does.
    #[n(1)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub address: String,
    /// Calls at once, both ways together.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub channels: Option<u32>,
    /// So many more are taken, for a quarter of an hour.
    #[n(3)]
    #[serde(skip_serializing_if = "is_default")]
    pub burst: u32,
    /// The number outside to which its calls go while it can't be reached.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub when_down: String,
    /// When it is taken for stolen; what is left out is as in its tenant's `guard`.
    #[n(5)]
    #[serde(skip_serializing_if = "is_default")]
    pub guard: Guard,
}

/// Calls that a busy office begins on one channel in a minute.
const CALLS_PER_CHANNEL: u32 = 3;

impl Pbx {
    /// Its limits, in a tenant whose phones have these.
    pub(crate) fn guard_within(&self, of_phones: Guard) -> Guard {
        let by_channels = self.channels.unwrap_or(0).saturating_mul(CALLS_PER_CHANNEL).max(CALLS_PER_MINUTE);
        Guard {
            calls_per_minute: self
                .guard
                .calls_per_minute
                .or(of_phones.calls_per_minute)
                .or(Some(by_channels)),
            new_countries: self.guard.new_countries.or(of_phones.new_countries),
            calls_at_once: self.guard.calls_at_once.or(of_phones.calls_at_once),
            cost_per_hour: self.guard.cost_per_hour.or(of_phones.cost_per_hour),
        }
    }

    pub(crate) fn check(&self) -> Result<(), Unfit> {
        self.guard.check("pbx")?;
        if !self.address.is_empty() && self.listens_at().is_none() {
            return Err(Unfit::new("pbx", "has an address that is not like 203.0.113.7:5060"));
        }
        if self.burst > 0 && self.channels.is_none() {
            return Err(Unfit::new("pbx", "has a burst, and no `channels` that it goes beyond"));
        }
        match self.when_down.is_empty() || e164("pbx", &self.when_down).is_ok() {
            true => Ok(()),
            false => Err(Unfit::new("pbx", "has a `when_down` that is not E.164: '+' and 1 to 15 digits")),
        }
    }

    /// Calls that it may have at once, with those of a quarter of an hour.
    pub fn calls_max(&self) -> u32 {
        self.channels.map_or(u32::MAX, |channels| channels.saturating_add(self.burst))
    }

    /// Where it listens, if that is known.
    pub fn listens_at(&self) -> Option<SocketAddr> {
        self.address.parse().ok()
    }
}
