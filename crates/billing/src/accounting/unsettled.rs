//! Lists what an accountant should settle before a period is closed.

use serde::Serialize;
use tandem_state::billing::Day;
use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::{AccountBooks, id_of, signed};
use tandem_state::{ClusterTime, State, TenantId};
use utoipa::ToSchema;

/// An account without a line for this many days is no longer in use.
const DORMANT_DAYS: i64 = 100;

/// The kind of an unsettled item.
///
/// - `balance_differs`: a bank account's books differ from its statement. The amount is what the books lack.
/// - `statement_ends_early`: a bank account's statements end on the date, before the period does.
/// - `unassigned_transfer`: a line of a statement waits for staff, and stays in suspense.
/// - `payment_without_line`: no statement shows a bank transfer that staff have entered.
/// - `refund_without_line`: no statement shows the refund of a bank transfer.
/// - `month_not_invoiced`: a tenant's month has ended, but its fees are not booked yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UnsettledKind {
    BalanceDiffers,
    StatementEndsEarly,
    UnassignedTransfer,
    PaymentWithoutLine,
    RefundWithoutLine,
    MonthNotInvoiced,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Unsettled {
    pub kind: UnsettledKind,
    pub date: Day,
    /// The bank account's name, or the ID of the line or the payment.
    pub subject: String,
    pub tenant: Option<TenantId>,
    /// With its currency.
    pub amount: Option<(Money, String)>,
}

/// A seller's closing of one issuer's books, or with an empty name of all of them.
#[derive(Clone, Copy)]
pub struct Closing<'a> {
    pub state: &'a State,
    pub seller: TenantId,
    pub issuer: &'a str,
    pub until: Day,
}

impl<'a> Closing<'a> {
    /// By kind and date.
    pub fn unsettled(self) -> Vec<Unsettled> {
        let mut all = Vec::from_iter(
            self.of_accounts().chain(self.lines()).chain(self.payments()).chain(self.months()),
        );
        all.retain(|one| one.date < self.until);
        all.sort();
        all
    }

    fn closes(self, issuer: &str) -> bool {
        self.issuer.is_empty() || issuer.is_empty() || issuer == self.issuer
    }

    fn accounts(self) -> impl Iterator<Item = &'a AccountBooks> {
        let all = self.state.commerce.bank_books_of(self.seller).map(|(_, books)| books);
        all.filter(move |books| self.closes(&books.account().issuer))
    }

    fn of_accounts(self) -> impl Iterator<Item = Unsettled> {
        self.accounts().flat_map(move |books| {
            let (subject, currency) = (&books.account().name, &books.account().currency);
            let of =
                |kind, date, amount| Unsettled { kind, date, subject: subject.clone(), tenant: None, amount };
            let differs = books.difference().map(|(since, lacking)| {
                of(UnsettledKind::BalanceDiffers, since, Some((lacking, currency.clone())))
            });
            let early = books
                .last_day()
                .filter(|last| (self.until.plus(-DORMANT_DAYS)..self.until.plus(-1)).contains(last));
            differs.into_iter().chain(early.map(|last| of(UnsettledKind::StatementEndsEarly, last, None)))
        })
    }

    fn lines(self) -> impl Iterator<Item = Unsettled> {
        let commerce = &self.state.commerce;
        let all = commerce.transfers_of(self.seller).chain(commerce.debits_of(self.seller));
        all.filter(|(_, line)| line.is_unassigned()).filter_map(move |(key, line)| {
            let books = commerce.account_books(self.seller, line.account);
            let date = line
                .credit
                .date
                .parse()
                .ok()
                .filter(|_| books.is_none_or(|one| self.closes(&one.account().issuer)))?;
            let amount = Some((signed(key, line.credit.amount), line.credit.currency.clone()));
            Some(Unsettled {
                kind: UnsettledKind::UnassignedTransfer,
                date,
                subject: id_of(key),
                tenant: None,
                amount,
            })
        })
    }

    /// Only the time since the first statement in a currency counts.
    fn payments(self) -> impl Iterator<Item = Unsettled> {
        let state = self.state;
        let first_day =
            |books: &'a AccountBooks| Some((&books.account().currency, *books.days().keys().next()?));
        let first_days = Vec::from_iter(self.accounts().filter_map(first_day));
        let is_closed = move |issuer: Option<&str>| issuer.is_some_and(|issuer| self.closes(issuer));
        let own = state.commerce.payments().iter().filter(move |((tenant, _), one)| {
            one.payee(state, *tenant) == self.seller
                && is_closed(one.creditor.as_ref().map(|of| of.issuer.as_str()))
        });
        let waiting = own.flat_map(move |(&(tenant, id), one)| {
            let paid = one.booked_on.filter(|_| one.lacks_line() && !one.credit().is_zero());
            let paid = paid.map(|day| (UnsettledKind::PaymentWithoutLine, day, one.request.amount));
            let refund = one.refunds.last().filter(|_| one.refunds_without_line() > Money(0)).map(|last| {
                let day = state.billing.issuers_day_at(tenant, ClusterTime(last.id));
                (UnsettledKind::RefundWithoutLine, day, one.refunds_without_line().negated())
            });
            paid.into_iter().chain(refund).map(move |(kind, date, amount)| {
                let amount = Some((amount, one.currency.clone()));
                Unsettled { kind, date, subject: id.to_string(), tenant: Some(tenant), amount }
            })
        });
        waiting.filter(move |one| {
            let currency = one.amount.as_ref().map(|(_, currency)| currency);
            first_days.iter().any(|(of, first)| Some(*of) == currency && *first <= one.date)
        })
    }

    fn months(self) -> impl Iterator<Item = Unsettled> {
        let state = self.state;
        state.billing.accounts().iter().filter_map(move |(&tenant, account)| {
            let month = account.closed_months.first()?;
            let issuer = month.period.as_ref().map_or("", |period| period.treatment.issuer.as_str());
            let is_own = state.reseller(tenant).unwrap_or(TenantId::PROVIDER) == self.seller
                || (self.seller == TenantId::PROVIDER && !issuer.is_empty() && issuer == self.issuer);
            let date = state.billing.issuers_day_at(tenant, month.ends()).plus(-1);
            let (kind, subject) =
                (UnsettledKind::MonthNotInvoiced, date.date().strftime("%Y-%m").to_string());
            (is_own && self.closes(issuer)).then_some(Unsettled {
                kind,
                date,
                subject,
                tenant: Some(tenant),
                amount: None,
            })
        })
    }
}
