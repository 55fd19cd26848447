//! The carrier's rate and cost for a call.

use tandem_encoding::Record;

use super::Charge;
use super::money::Money;
use crate::calls::Attempt;
use crate::ids::ClusterTime;

/// A carrier's rate for a call, as its trunk's rate deck had it when the call was routed.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CarrierRate {
    #[n(1)]
    pub currency: String,
    /// The tariff and its peak and off-peak changes. No credit is reserved for it.
    #[n(2)]
    pub charge: Charge,
}

/// The cost of an answered call at its carrier.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CarrierCost {
    #[n(1)]
    pub amount: Money,
    #[n(2)]
    pub currency: String,
}

impl CarrierRate {
    /// The cost of a call that was answered at `answer` and lasted `billed_s` seconds.
    pub fn cost(&self, answer: ClusterTime, billed_s: u32) -> Option<CarrierCost> {
        let amount = self.charge.price(answer, billed_s)?;
        Some(CarrierCost { amount, currency: self.currency.clone() })
    }
}

impl Attempt {
    /// The cost of `billed_s` seconds at the carrier that answered. `None` if the attempt is unanswered, or the trunk
    /// has no rate deck.
    pub(crate) fn carrier_cost(&self, billed_s: u32) -> Option<CarrierCost> {
        let carrier = self.carriers.last().filter(|last| last.trunk == self.trunk)?;
        carrier.rate.as_deref()?.cost(self.answer?, billed_s)
    }
}
