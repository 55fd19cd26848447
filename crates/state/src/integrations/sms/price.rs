//! Rates SMS by part and destination prefix, and books their charges and refunds.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::OutboundSms;
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::billing::{Billing, ChargeKind, Corrected, EntryKind, NewEntry, RefundRoom, WHOLE_TENANT};
use crate::bounds::{RATES_MAX, excerpt, invalid};
use crate::commerce::Commerce;
use crate::config::{Common, RateDeck, ValidationError, check_e164};
use crate::ids::TenantId;
use crate::messaging::chat::MessageId;
use crate::outcome::Refusal;

/// The price of SMS to the numbers with one prefix.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SmsRate {
    /// Prefix. The start of the E.164 numbers that the price applies to, or `+` for all. Example: `"+447"`.
    #[n(1)]
    pub prefix: String,
    /// Price per part. The price of each part of a message, with up to six decimal places. Example: `"0.04"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub per_part: Money,
}

/// Validates a deck's SMS rates, which are sorted by prefix.
pub(crate) fn check_sms_rates(rates: &[SmsRate]) -> Result<(), ValidationError> {
    let error = |why: Reason| Err(ValidationError::new("sms", why));
    if rates.len() > RATES_MAX {
        return error(reason!(BadList as at_most(most = RATES_MAX), "has more than {RATES_MAX} prices"));
    }
    let mut previous = "";
    for SmsRate { prefix, per_part } in rates {
        if prefix != "+" && check_e164("sms", prefix).is_err() {
            return error(reason!(
                BadNumber as bad_value(value = excerpt(prefix), example = "+44"),
                "has {value:?}, which is not a prefix such as {example}"
            ));
        }
        if *per_part < Money(0) {
            return error(reason!(OutOfRange, "has a price below zero for {prefix}"));
        }
        if std::mem::replace(&mut previous, prefix) >= prefix.as_str() {
            return error(reason!(Duplicate, "has {prefix} twice"));
        }
    }
    Ok(())
}

/// The length of the longest matching prefix, and its price.
fn best_rate(deck: &RateDeck, number: &str) -> Option<(usize, Money)> {
    let matching = deck.sms.iter().flatten().filter(|rate| number.starts_with(&rate.prefix));
    matching.map(|rate| (rate.prefix.len(), rate.per_part)).max()
}

impl Common {
    /// A deck's price for one part. As for calls, its own rate beats a marked-up one with an equally long prefix.
    pub fn sms_price(&self, deck: &str, number: &str) -> Option<Money> {
        let deck = self.find::<RateDeck>(TenantId::PROVIDER, deck)?;
        deck.layered_price(self, |layer| best_rate(layer, number))
    }
}

/// The amounts that the tenant and its reseller owe for a message, if their credit and spend limits allow them.
pub(super) fn sms_charges(
    common: &Common,
    billing: &Billing,
    commerce: &Commerce,
    sms: &OutboundSms,
) -> Result<Vec<(TenantId, Money)>, Refusal> {
    let mut charges = Vec::new();
    for payer in std::iter::once(sms.tenant).chain(common.reseller(sms.tenant)) {
        let Some(terms) = common.tenant(payer).and_then(|config| config.account.as_deref()) else {
            continue;
        };
        let unpriced = || {
            invalid(
                "to",
                reason!(
                    Unavailable as ask_provider,
                    "has no SMS price in the account's rate deck; ask your provider"
                ),
            )
        };
        let each = common.sms_price(&terms.rate_deck, &sms.remote).ok_or_else(unpriced)?;
        let cost = Money(each.0.saturating_mul(sms.parts.into()));
        billing.check_spending(common, commerce, payer, terms, sms.spender(payer), cost)?;
        charges.push((payer, cost));
    }
    Ok(charges)
}

pub(super) fn charge_sms(
    common: &Common,
    billing: &mut Billing,
    step: &mut ApplyStep<'_>,
    id: MessageId,
    sms: &OutboundSms,
) -> Vec<(TenantId, Corrected)> {
    let parts = if sms.parts == 1 { "1 part".to_owned() } else { format!("{} parts", sms.parts) };
    let reason = format!("SMS {}-{}, {parts}", id.thread, id.number);
    let mut entries = Vec::new();
    for &(payer, cost) in &sms.charges {
        billing.count_spending(common, payer, sms.spender(payer), cost, sms.created);
        let entry = NewEntry::of(EntryKind::Sms, cost.negated(), reason.clone());
        let booked = billing.book_charge(common, step, payer, entry, ChargeKind::Sms, None);
        entries.extend(booked.map(|booked| (payer, booked)));
    }
    entries
}

/// Refunds a failed message. Returns the negative charges.
pub(super) fn refund_sms(
    common: &Common,
    billing: &mut Billing,
    step: &mut ApplyStep<'_>,
    id: MessageId,
    sms: &OutboundSms,
) -> Vec<(TenantId, Money)> {
    let reason = format!("SMS {}-{} failed", id.thread, id.number);
    let paid = sms.charges.iter().filter(|(payer, _)| billing.takes_entries(common, *payer));
    let paid: Vec<(TenantId, Money)> = paid.copied().collect();
    let mut refunds = Vec::new();
    for (payer, cost) in paid {
        billing.count_spending(common, payer, sms.spender(payer), cost.negated(), sms.created);
        let corrects = sms.entries.iter().find(|(of, _)| *of == payer).map(|(_, charge)| charge.clone());
        let corrects = corrects.unwrap_or(Corrected { at: sms.created, ..Corrected::default() });
        let refund = RefundRoom::for_sms(common, billing, payer, &corrects, cost);
        let entry = NewEntry::of(EntryKind::Sms, refund, reason.clone());
        billing.book_charge(common, step, payer, entry, ChargeKind::Sms, Some(corrects));
        refunds.push((payer, refund.negated()));
    }
    refunds
}

impl OutboundSms {
    /// The number whose daily spend limit applies to a payer's charge.
    fn spender(&self, payer: TenantId) -> &str {
        if payer == self.tenant { &self.extension } else { WHOLE_TENANT }
    }
}
