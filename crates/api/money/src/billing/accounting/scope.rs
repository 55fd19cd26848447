//! The period and the tenants that a report on money covers.

use std::ops::Range;

use jiff::tz::TimeZone;
use serde::Deserialize;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{parse_time, time_zone};
use tandem_api_core::session::Session;
use tandem_billing::accounting::creditors::was_customer;
use tandem_billing::accounting::period::{Cut, Period};
use tandem_state::billing::Day;
use tandem_state::{ClusterTime, TenantId};
use utoipa::IntoParams;

/// The end of a period that has none.
pub(crate) const END: ClusterTime = ClusterTime(u64::MAX);

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct PeriodQuery {
    /// The period's first date, or its start as a time (RFC 3339). The default is the first entry.
    #[param(format = DateTime)]
    since: Option<String>,
    /// The first date after the period, or its end as a time (RFC 3339). The default is now.
    #[param(format = DateTime)]
    until: Option<String>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ZoneQuery {
    /// The IANA time zone in which charges are dated. Without one, a charge in the books has its tenant's date, and
    /// all else goes by UTC. Documents and payments always have their own date.
    timezone: Option<String>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct BooksQuery {
    /// Only this tenant, which may be deleted.
    tenant: Option<String>,
    /// Only this reseller's customers.
    #[param(example = "partner")]
    reseller: Option<String>,
    /// Only the caller's own customers. For an operator, those are the tenants without a reseller.
    #[serde(default)]
    own: bool,
}

impl PeriodQuery {
    /// The period as instants.
    pub(crate) fn range(&self, zone: &TimeZone) -> Result<Range<ClusterTime>, Problem> {
        self.period(Some(zone.clone())).map(|period| period.since.time..period.until.time)
    }

    pub(super) fn period(&self, zone: Option<TimeZone>) -> Result<Period, Problem> {
        let since = cut_of("since", self.since.as_deref(), zone.as_ref())?.unwrap_or(Cut::START);
        let until = cut_of("until", self.until.as_deref(), zone.as_ref())?.unwrap_or(Cut::END);
        if until.time < since.time {
            return Err(Problem::bad_parameter("until", "until must not be before since"));
        }
        Ok(Period { since, until, zone })
    }
}

/// Parses a date or a time.
pub(super) fn cut_of(
    name: &str,
    text: Option<&str>,
    zone: Option<&TimeZone>,
) -> Result<Option<Cut>, Problem> {
    let text = text.filter(|text| !text.is_empty());
    match text.and_then(|text| text.parse::<Day>().ok()) {
        Some(day) => Ok(Some(Cut::before_day(day, zone))),
        None => Ok(parse_time(name, text)?.map(Cut::at)),
    }
}

impl ZoneQuery {
    /// `None` if the request names none.
    pub(super) fn zone(&self) -> Result<Option<TimeZone>, Problem> {
        let given = self.timezone.as_deref().filter(|name| !name.is_empty());
        given.map(|name| time_zone(Some(name))).transpose()
    }
}

/// The reseller whose books are the caller's own; `None` for the provider.
pub(crate) fn own_books(session: &Session) -> Option<TenantId> {
    (!session.is_operator()).then_some(session.identity.owner)
}

/// The tenants of a report.
#[derive(Debug, Clone, Copy)]
pub(super) struct Scope {
    tenant: Option<TenantId>,
    /// The reseller whose books are read; `None` for the provider.
    pub(super) seller: Option<TenantId>,
    /// The customers of all resellers count too.
    has_resold: bool,
}

impl BooksQuery {
    pub(super) fn scope(&self, session: &Session) -> Result<Scope, Problem> {
        let find = |name: &Option<String>| {
            name.as_deref().filter(|name| !name.is_empty()).map(|name| session.account(name)).transpose()
        };
        let (tenant, reseller) = (find(&self.tenant)?, find(&self.reseller)?);
        if self.own && reseller.is_some() {
            return Err(Problem::bad_parameter("own", "give either own or reseller"));
        }
        Ok(Scope {
            tenant,
            seller: reseller.or(own_books(session)),
            has_resold: !self.own && reseller.is_none(),
        })
    }
}

impl Scope {
    /// Whether the report has what `seller` has booked for a tenant. One that has moved away must be asked for by name.
    pub(super) fn has(self, session: &Session, tenant: TenantId, seller: Option<TenantId>) -> bool {
        let is_here = || !session.view.billing.has_books_elsewhere(&session.view.common, tenant);
        self.has_seller(session, seller) && self.tenant.map_or_else(is_here, |only| only == tenant)
    }

    /// Whether the report has the bank accounts of a reseller, or of the provider.
    pub(super) fn has_bank_of(self, session: &Session, owner: TenantId) -> bool {
        self.tenant.is_none() && self.has_seller(session, Some(owner).filter(|id| *id != TenantId::PROVIDER))
    }

    fn has_seller(self, session: &Session, seller: Option<TenantId>) -> bool {
        match own_books(session) {
            None => self.has_resold || seller == self.seller,
            own => seller == own && self.seller == own,
        }
    }

    /// The IDs in ascending order, also those of deleted tenants and former customers.
    pub(super) fn tenants(self, session: &Session) -> impl Iterator<Item = TenantId> {
        let has_all = self.has_resold && session.is_operator();
        (1..=session.view.last_tenant.0).map(TenantId).filter(move |tenant| {
            self.has(session, *tenant, self.seller)
                && (has_all || was_customer(&session.view, *tenant, self.seller))
        })
    }
}
