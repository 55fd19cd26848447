//! The schedule and the limits of a trunk's repeated test.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Trunk, ValidationError};
use crate::billing::money::Money;
use crate::trunks::test_runs::check_numbers;

const EVERY: Span = Span::seconds(3_600);
const DAILY_CALLS: u32 = 300;

/// A trunk test that repeats. It pauses for the rest of a day (UTC) when one more run would exceed a limit.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = TrunkTestSchedule)]
pub struct TestSchedule {
    /// DID. The DID of this cluster that the test calls, and presents as its caller ID. Example: `"+442079460199"`.
    #[n(1)]
    pub did: String,
    /// Dialled number. The number to dial, if another one leads to the DID. Example: `"+448081570199"`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub via: String,
    /// Interval. From `1m` to `168h`. Default: `1h`. Example: `"6h"`.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub every: Option<Span>,
    /// Daily cost. The most that a day's test calls may cost at the carrier, by the trunk's rate decks and in their
    /// currency. If omitted, only `daily_calls` applies. Example: `"0.50"`.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub daily_cost: Option<Money>,
    /// Daily calls. The most test calls in a day. A run on three nodes places about 11. Default: 300. Example: `50`.
    #[n(5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub daily_calls: Option<u32>,
}

impl TestSchedule {
    pub(crate) fn every_ms(&self) -> u64 {
        self.every.unwrap_or(EVERY).0
    }

    pub(crate) fn calls_max(&self) -> u32 {
        self.daily_calls.unwrap_or(DAILY_CALLS)
    }

    pub(super) fn check(&self, trunk: &Trunk) -> Result<(), ValidationError> {
        if *self == TestSchedule::default() {
            return Ok(());
        }
        check_numbers(("test.did", &self.did), ("test.via", &self.via))?;
        let (field, reason) = match self {
            _ if trunk.teams.is_some() => {
                ("test", reason!(NotApplicable, "does not apply to Microsoft Teams"))
            }
            _ if !(60_000..=168 * 3_600_000).contains(&self.every_ms()) => {
                ("test.every", reason!(OutOfRange, "must be 1m to 168h"))
            }
            TestSchedule { daily_cost: Some(Money(..=0)), .. } => {
                ("test.daily_cost", reason!(OutOfRange, "must be above 0"))
            }
            TestSchedule { daily_calls: Some(0), .. } => {
                ("test.daily_calls", reason!(OutOfRange, "must be above 0"))
            }
            _ => return Ok(()),
        };
        Err(ValidationError::new(field, reason))
    }
}
