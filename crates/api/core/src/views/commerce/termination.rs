//! JSON types for a termination on a date.

use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::billing::{ChargeKind, Day, NoticeGiver};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use crate::views::non_empty;

/// The quote for ending a tenant's service on a day, and the notice that has been given.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TerminationView {
    /// Last day. The day of the quote, in the tenant's time zone. Example: `"2028-06-30"`.
    #[schema(format = Date)]
    pub last_day: String,
    /// Charge. The fees of the plans and their extensions from the next day to `free_day`. Example: `"120.00"`.
    pub charge: String,
    /// Charge with tax. The amount that the invoice will ask for it. Example: `"144.00"`.
    pub charge_with_tax: String,
    /// Currency. The ISO 4217 code of all amounts. Example: `"GBP"`.
    pub currency: String,
    /// Earliest day. The end of the notice period. Null if no plan has one, so only staff can give notice. Example:
    /// `"2028-02-07"`.
    #[schema(format = Date)]
    pub earliest_day: Option<String>,
    /// First free day. The first last day that costs nothing: the end of the minimum term or of the notice period.
    /// Example: `"2028-12-31"`.
    #[schema(format = Date)]
    pub free_day: String,
    /// Notice. The termination that is set, if there is one.
    pub notice: Option<NoticeView>,
}

/// A termination that is set for a day.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NoticeView {
    /// Last day. The service ends with this day. If it has passed, a port order is in progress. Example: `"2028-06-30"`.
    #[schema(format = Date)]
    pub last_day: String,
    /// Charge. The agreed price of ending early. It is booked when the service ends. Example: `"120.00"`.
    pub charge: String,
    /// Given on. The day from which the notice period counts. Example: `"2028-01-08"`.
    #[schema(format = Date)]
    pub given: String,
    /// Given by. The party that has last set the notice.
    pub by: NoticeGiver,
    /// Reason. The text that was given. Example: `"Office closes"`.
    pub reason: Option<String>,
}

/// A notice to end the service.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NoticeBody {
    /// Last day. In the tenant's time zone. If omitted, it is the first that costs nothing. Example: `"2028-06-30"`.
    #[schema(value_type = Option<String>, format = Date)]
    pub last_day: Option<Day>,
    /// Charge. The quoted charge, which this accepts. Staff can give another amount. It can be omitted only if the
    /// quote is zero. Example: `"120.00"`.
    #[schema(value_type = Option<String>)]
    pub charge: Option<Money>,
    /// Reason. Free text, which the tenant's admins can read. Example: `"Office closes"`.
    pub reason: String,
}

impl NoticeView {
    pub fn of(state: &State, tenant: TenantId) -> Option<NoticeView> {
        state.billing.notice(tenant).map(|notice| NoticeView {
            last_day: notice.last_day.to_string(),
            charge: notice.charge.in_currency(state.billing.account_currency(state, tenant)),
            given: notice.given.to_string(),
            by: notice.by,
            reason: non_empty(&notice.reason),
        })
    }
}

impl TerminationView {
    /// Without a `last_day`, it quotes the notice's, or else the first that costs nothing.
    pub fn of(state: &State, tenant: TenantId, last_day: Option<Day>) -> TerminationView {
        let (billing, currency) = (&state.billing, state.billing.account_currency(state, tenant));
        let last_day = last_day.or_else(|| billing.notice(tenant).map(|notice| notice.last_day));
        let quote = billing.termination_quote(state, tenant, last_day);
        let gross = billing.with_added_tax(tenant, ChargeKind::OneTime, quote.charge).rounded(currency);
        TerminationView {
            last_day: quote.last_day.to_string(),
            charge: quote.charge.in_currency(currency),
            charge_with_tax: gross.in_currency(currency),
            currency: currency.to_owned(),
            earliest_day: quote.earliest_day.map(|day| day.to_string()),
            free_day: quote.free_day.to_string(),
            notice: NoticeView::of(state, tenant),
        }
    }
}
