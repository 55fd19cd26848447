//! Gives each ledger entry its accounting date, and closes periods (decision 0175).
//!
//! A charge counts on the tenant's day, so the charges of a ledger are in the order of their dates. Any other entry has
//! a date of its own, which can lie far back. Each entry links to the last such one, so a report finds them all without
//! a scan.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::{Account, Billing, Booking, Creditor, Day, legacy};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{DAY_MS, excerpt, invalid};
use crate::config::{Common, Issuer};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;
use crate::tables::{OrdMap, State};

/// The leader closes a month just after its end. Until then a charge gets onto that month's invoice, and keeps its day.
const CLOSING_LAG_MS: u64 = 60_000;

/// The first open day, by the seller that has closed the books and by issuer. An empty issuer stands for all of them.
pub(super) type ClosedBooks = OrdMap<(TenantId, String), Day>;

/// Points to the last entry of a ledger that has a date of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct DatedLink {
    #[n(1)]
    pub entry: u64,
    /// The latest date of that entry and of all those before it.
    #[n(2)]
    pub latest: Day,
}

fn closings_by(closed: &ClosedBooks, seller: TenantId) -> impl Iterator<Item = (&str, Day)> {
    let rows = closed.range((seller, String::new())..).take_while(move |((of, _), _)| *of == seller);
    rows.map(|((_, issuer), day)| (issuer.as_str(), *day))
}

/// The provider closes an issuer for all sellers. Entries without an issuer are closed with any of their seller's.
pub(super) fn first_open_day(closed: &ClosedBooks, creditor: &Creditor) -> Day {
    if closed.is_empty() {
        return Day(0);
    }
    let (seller, issuer) = (creditor.reseller.unwrap_or(TenantId::PROVIDER), creditor.issuer.as_str());
    if issuer.is_empty() {
        return closings_by(closed, seller).map(|(_, day)| day).max().unwrap_or_default();
    }
    let rows = [(seller, ""), (seller, issuer), (TenantId::PROVIDER, issuer)];
    let days = rows.into_iter().filter_map(|(by, name)| closed.get(&(by, name.to_owned())).copied());
    days.max().unwrap_or_default()
}

impl Account {
    /// Today in the issuer's time zone.
    pub(super) fn issuers_day(&self, now: ClusterTime) -> Day {
        self.days.map_or(Day::in_utc(now), |days| days.issuer.day_from(now))
    }

    pub(super) fn tenants_day(&self, now: ClusterTime) -> Day {
        let is_closing = now.since_ms(self.month.ends) < CLOSING_LAG_MS;
        let now = if is_closing { now.min(ClusterTime(self.month.ends.0.saturating_sub(1))) } else { now };
        self.days.map_or(Day::in_utc(now), |days| days.tenant.day_from(now))
    }

    /// The tenant's last day before `until`. At a month's end, noon of that day is safe from changes of the clocks.
    pub(super) fn last_day_before(&self, until: ClusterTime, is_midnight: bool) -> Day {
        let time = ClusterTime(until.0.saturating_sub(if is_midnight { DAY_MS / 2 } else { 1 }));
        self.days.map_or(Day::in_utc(time), |days| days.tenant.day_at(time))
    }

    /// Dates the booking of the next entry. Without a `wanted` date, one that is no charge gets the issuer's day.
    pub(super) fn date_booking(
        &mut self,
        closed: &ClosedBooks,
        now: ClusterTime,
        booking: &mut Booking,
        wanted: Option<Day>,
    ) {
        let open = self.books.claims.creditors().map(|one| first_open_day(closed, one)).max();
        booking.day = Some(self.tenants_day(now).max(open.unwrap_or_default()));
        booking.previous = self.books.claims.last_dated;
        let is_invoiced = self.books.treatment.as_ref().is_some_and(|current| current.is_invoiced());
        if booking.product.is_some() && booking.treatment.is_invoiced() == is_invoiced {
            return;
        }
        let creditor = Creditor { issuer: booking.treatment.issuer.clone(), reseller: booking.reseller };
        let date = wanted.unwrap_or_else(|| self.issuers_day(now)).max(first_open_day(closed, &creditor));
        let latest = booking.previous.map_or(date, |link| link.latest.max(date));
        booking.date = Some(date);
        self.books.claims.last_dated = Some(DatedLink { entry: self.entries.saturating_add(1), latest });
    }
}

impl Billing {
    /// The first day on which a creditor's books take an entry.
    pub fn open_from(&self, creditor: &Creditor) -> Day {
        first_open_day(&self.closed_books, creditor)
    }

    /// The creditor of a tenant's next invoice from an issuer.
    pub fn creditor_of(&self, common: &Common, tenant: TenantId, issuer: &str) -> Creditor {
        let unknown = || Creditor { issuer: issuer.to_owned(), reseller: common.reseller(tenant) };
        self.claims_on(tenant).map_or_else(unknown, |claims| claims.creditor_of(issuer))
    }

    /// The day of a time in the zone of a tenant's issuer.
    pub fn issuers_day_at(&self, tenant: TenantId, time: ClusterTime) -> Day {
        let days = self.accounts.get(&tenant).and_then(|account| account.days);
        days.map_or(Day::in_utc(time), |days| days.issuer.day_at(time))
    }

    /// The date for money that arrived on a day. A bank can date a transfer ahead, and it then counts today.
    pub(crate) fn date_of_receipt(&self, common: &Common, tenant: TenantId, day: Option<Day>) -> Option<Day> {
        let today = self.accounts.get(&tenant)?.issuers_day(common.time);
        day.filter(|_| !legacy::predates_dates(common)).map(|day| day.min(today))
    }

    /// Refuses a closing that would open a seller's books again.
    pub fn check_closing(&self, (seller, issuer): (TenantId, &str), until: Day) -> Result<(), Refusal> {
        let reseller = (seller != TenantId::PROVIDER).then_some(seller);
        let closed = match issuer {
            "" => self.closed_books.get(&(seller, String::new())).copied().unwrap_or_default(),
            _ => self.open_from(&Creditor { issuer: issuer.to_owned(), reseller }),
        };
        let why = || reason!(WrongState, "the books are closed until {closed}, and cannot be opened again");
        if until < closed { Err(Refusal::Conflict(why())) } else { Ok(()) }
    }
}

/// Closes a seller's books before a day. A closed period cannot be opened again.
pub(crate) fn close_books(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (seller, issuer): (TenantId, &str),
    until: Day,
) -> Result<(), Refusal> {
    if seller != TenantId::PROVIDER {
        state.known_tenant(seller)?;
    }
    if !issuer.is_empty() && state.find::<Issuer>(TenantId::PROVIDER, issuer).is_none() {
        return Err(Refusal::NoSuch(format!("issuer {}", excerpt(issuer))));
    }
    // No time zone is a whole day ahead of UTC.
    if until > Day::in_utc(state.clock.confirmed(step.now)).plus(1) {
        return Err(invalid("until", reason!(OutOfRange, "must not be after today")));
    }
    state.billing.check_closing((seller, issuer), until)?;
    state.billing.closed_books.insert((seller, issuer.to_owned()), until);
    let subject = if issuer.is_empty() { "all books".to_owned() } else { format!("the books of {issuer}") };
    step.effects.push(Publication::Audit(format!("close {subject} until {until}")));
    Ok(())
}
