//! The tenant that a notice concerns: its addresses, its brand, and its formats of amounts, times and links.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tandem_billing::texts::Locale;
use tandem_state::billing::Day;
use tandem_state::billing::money::Money;
use tandem_state::commerce::recipients;
use tandem_state::config::Tenant;
use tandem_state::{ClusterTime, State, TenantId};

/// The sender's name for tenants without a brand.
const PRODUCT: &str = "Tandem";

/// A notice without its greeting and signature.
#[derive(Debug)]
pub(super) struct Notice {
    pub(super) subject: String,
    pub(super) paragraphs: Vec<String>,
}

impl Notice {
    /// Leaves out empty paragraphs.
    pub(super) fn new(subject: impl Into<String>, paragraphs: impl IntoIterator<Item = String>) -> Notice {
        let paragraphs = paragraphs.into_iter().filter(|text| !text.is_empty()).collect();
        Notice { subject: subject.into(), paragraphs }
    }
}

/// A tenant as the reader of a notice.
pub(super) struct Reader<'a> {
    pub(super) view: &'a State,
    pub(super) id: TenantId,
    pub(super) tenant: &'a Tenant,
    pub(super) t: Locale,
    /// The URL of the console.
    console: &'a str,
}

impl<'a> Reader<'a> {
    /// `None` if the tenant was removed. Links lead to the URL of its brand or sign-up page, or else to `node_url`.
    pub(super) fn new(view: &'a State, id: TenantId, node_url: &'a str) -> Option<Reader<'a>> {
        let page = view
            .commerce
            .signup_page_of(&view.common, id)
            .map(|page| page.url.as_str())
            .filter(|url| !url.is_empty());
        let (tenant, t) = (view.tenant(id)?, Locale::default());
        Some(Reader {
            view,
            id,
            tenant,
            t,
            console: tandem_state::tenants::branded_url(view, id).or(page).unwrap_or(node_url),
        })
    }

    pub(super) fn with_locale(&self, t: Locale) -> Reader<'a> {
        Reader { t, ..*self }
    }

    /// The name under which the tenant knows its provider.
    pub(super) fn brand(&self) -> &'a str {
        tandem_state::tenants::seller_brand(&self.view.common, &self.view.commerce, self.id)
            .map_or(PRODUCT, |brand| &brand.name)
    }

    /// The address for invoices unless probation bars it, or else that of the first tenant admin.
    pub(super) fn address(&self) -> Option<&'a str> {
        recipients::of_notices(self.view, self.id)
    }

    /// A paragraph with a link to one of the tenant's console pages.
    pub(super) fn link(&self, label: &str, page: &str) -> String {
        format!("{label}:\n{}/t/{}/{page}", self.console, self.tenant.name)
    }

    /// An amount in the tenant's currency.
    pub(super) fn amount(&self, amount: Money) -> String {
        self.amount_in(amount, &self.tenant.currency)
    }

    /// An amount with its currency, rounded to the minor unit.
    pub(super) fn amount_in(&self, amount: Money, currency: &str) -> String {
        self.t.money(currency, &amount.in_currency(currency))
    }

    /// The tenant's day at a time.
    pub(super) fn day_of(&self, time: ClusterTime) -> Day {
        Day::in_zone(time, &self.zone())
    }

    fn zone(&self) -> TimeZone {
        TimeZone::get(&self.tenant.timezone).unwrap_or(TimeZone::UTC)
    }

    pub(super) fn date(&self, time: ClusterTime) -> String {
        self.format(time, self.t.tr("%-d %B %Y"))
    }

    pub(super) fn date_and_time(&self, time: ClusterTime) -> String {
        self.format(time, self.t.tr("%-d %B %Y, %H:%M %Z"))
    }

    fn format(&self, time: ClusterTime, format: &str) -> String {
        let instant = i64::try_from(time.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        instant.unwrap_or(Timestamp::UNIX_EPOCH).to_zoned(self.zone()).strftime(format).to_string()
    }
}

/// A paragraph with one item on each line.
pub(super) fn list(items: impl Iterator<Item = String>) -> String {
    items.map(|item| format!("- {item}")).collect::<Vec<_>>().join("\n")
}

/// A labelled value, or an empty text if the value is empty.
pub(super) fn labelled(label: &str, value: &str) -> String {
    if value.is_empty() { String::new() } else { format!("{label}: {value}") }
}
