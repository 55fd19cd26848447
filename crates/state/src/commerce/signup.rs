//! Self-service sign-up: the public pages, and the creation of a new customer.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::catalog::product::check_prices;
use super::plan_change::monthly_cost;
use super::{NewPayment, OrderLine, Probation};
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::bounds::{DAY_MS, PARTNERS_MAX, invalid};
use crate::commerce::payment::start::start_payment;
use crate::commerce::{Commerce, legacy};
use crate::config::credentials::check_url;
use crate::config::{
    AccountSettings, Brand, Common, ConfigChange, DialRules, Kind, Limits, Plan, Reference, Resource,
    ResourceEnv, Tenant, ValidationError, check_name,
};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// A public sign-up page, and the settings of the tenants that it creates. Sign-up is off while there is none.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SignupPage {
    /// Name. Identifies the page. Example: `"main"`.
    #[n(1)]
    pub name: String,
    /// Public URL. The address at which customers reach the console. The page answers for this host, and links in
    /// e-mails lead there. If omitted, it answers for all other hosts. Example: `"https://my.provider.example"`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// Reseller. The tenant whose customers sign up here. If omitted, they are direct customers. Example: `"partner"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reseller: String,
    /// Brand. The name, colour and logo of the page and of its customers' console. If omitted, it is the reseller's.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub brand: Option<Box<Brand>>,
    /// SIP domain suffix. A new tenant's SIP domain is its name, a dot and this. Example: `"sip.provider.example"`.
    #[n(5)]
    pub sip_domain: String,
    /// Currency. The ISO 4217 code of new tenants. Example: `"GBP"`.
    #[n(6)]
    pub currency: String,
    /// Time zone. The IANA time zone of new tenants. Example: `"Europe/London"`.
    #[n(7)]
    pub timezone: String,
    /// Dial rules. The country and emergency numbers of new tenants. Required.
    #[n(8)]
    pub dial_rules: DialRules,
    /// Account. The rate deck, limits and invoicing of new tenants. Required.
    #[n(9)]
    pub account: Box<AccountSettings>,
    /// Limits. The limits of new tenants on calls, registrations and storage. If omitted, they are 30 calls, 10 calls
    /// per second, 500 registrations and 1,000 MB.
    #[n(10)]
    pub limits: Limits,
    /// Plans. The plans to choose from. If omitted, these are all public plans in the currency. Example: `["basic"]`.
    #[n(11)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub plans: Vec<String>,
    /// First credit. The credit that a new customer buys in addition to set-up fees and the first month's fees.
    /// Example: `"10.00"`.
    #[n(12)]
    #[schema(value_type = String)]
    pub first_credit: Money,
    /// Probation. The restrictions on new tenants.
    #[n(13)]
    pub probation: ProbationTerms,
    /// Daily limit. The most tenants that can sign up here in 24 hours. Example: `100`.
    #[n(14)]
    pub daily_limit: u32,
    /// Terms URL. The terms of service, which a customer must accept. Example: `"https://provider.example/terms"`.
    #[n(15)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub terms_url: String,
}

/// The restrictions on a tenant that has signed up. It can call only its own country until they end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ProbationTerms {
    /// Days. The restrictions end after this many days. With 0, only staff can lift them. Example: `30`.
    #[n(1)]
    pub days: u32,
    /// Daily spend limit. The most that calls may cost in a day. Example: `"5.00"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub daily_spend: Money,
    /// Numbers. The most DIDs that the tenant can order. Example: `5`.
    #[n(3)]
    pub numbers: u32,
}

impl Default for ProbationTerms {
    fn default() -> ProbationTerms {
        ProbationTerms { days: 30, daily_spend: Money(5_000_000), numbers: 5 }
    }
}

impl Default for SignupPage {
    fn default() -> SignupPage {
        let [name, url, reseller, sip_domain, terms_url] = Default::default();
        let (brand, dial_rules, account, limits, plans, first_credit, probation) = Default::default();
        let Tenant { currency, timezone, .. } = Tenant::default();
        SignupPage {
            name,
            url,
            reseller,
            brand,
            sip_domain,
            currency,
            timezone,
            dial_rules,
            account,
            limits,
            plans,
            first_credit,
            probation,
            daily_limit: 100,
            terms_url,
        }
    }
}

impl SignupPage {
    /// The settings of a new tenant with this name.
    pub fn tenant(&self, name: &str) -> Tenant {
        Tenant {
            name: name.to_owned(),
            domain: format!("{name}.{}", self.sip_domain),
            timezone: self.timezone.clone(),
            currency: self.currency.clone(),
            limits: self.limits,
            dial_rules: Some(self.dial_rules.clone()),
            account: Some(self.account.clone()),
            reseller: self.reseller.clone(),
            ..Tenant::default()
        }
    }

    /// The host of `url`, with its port; empty for the page of all other hosts.
    pub fn host(&self) -> &str {
        self.url.split('/').nth(2).unwrap_or_default()
    }
}

/// Names the page's own field in an error of the tenant that it would create.
fn own_error(error: ValidationError) -> ValidationError {
    if error.field == "domain" { ValidationError { field: "sip_domain", ..error } } else { error }
}

impl Resource for SignupPage {
    const NOUN: &'static str = "sign-up page";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = PARTNERS_MAX;
    const CLAIM: &'static str = "the sign-up page of the host";

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_url("url", &self.url)?;
        check_url("terms_url", &self.terms_url)?;
        if self.account.rate_deck.is_empty() {
            return Err(ValidationError::new("account", reason!(Required, "needs a `rate_deck`")));
        }
        if self.brand.as_ref().is_some_and(|brand| brand.url.is_some()) {
            return Err(ValidationError::new(
                "brand",
                reason!(NotApplicable, "must leave `url` to the page"),
            ));
        }
        Tenant { brand: self.brand.clone(), ..self.tenant("new") }.check().map_err(own_error)?;
        if self.dial_rules.emergency.is_empty() {
            return Err(ValidationError::new(
                "dial_rules",
                reason!(Required, "needs the country's emergency numbers"),
            ));
        }
        check_prices(&[("first_credit", self.first_credit), ("probation", self.probation.daily_spend)])
    }

    fn prepare(&mut self, _: Option<&Self>, _: &str, edge: &dyn ResourceEnv) -> Result<(), ValidationError> {
        self.url = self.url.trim_end_matches('/').to_ascii_lowercase();
        self.sip_domain.make_ascii_lowercase();
        self.brand = self.brand.take().and_then(|brand| brand.normalized(None)).map(Box::new);
        self.tenant("new").complete(None, "", edge)
    }

    fn claim(&self) -> Option<&str> {
        Some(Some(self.host()).filter(|host| !host.is_empty()).unwrap_or("*"))
    }

    fn refers_to(&self) -> Vec<Reference> {
        let plans = self.plans.iter().map(|plan| Reference { kind: Kind::Plan, key: plan.clone() });
        self.account.refers_to().chain(plans).collect()
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        state.check_reseller(&self.reseller)?;
        self.account.check_against_state(state, &self.currency)?;
        let mut plans = self.plans.iter().filter_map(|name| state.find::<Plan>(TenantId::PROVIDER, name));
        match plans.find(|plan| plan.currency != self.currency || !plan.public) {
            Some(plan) => {
                let why = reason!(
                    UnknownReference,
                    "has {}, which is not a public plan in {}",
                    plan.name,
                    self.currency
                );
                Err(ValidationError::new("plans", why))
            }
            None => Ok(()),
        }
    }
}

/// A new customer whose e-mail address is confirmed.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Signup {
    /// The name of the sign-up page.
    #[n(1)]
    pub page: String,
    /// The tenant, whose name must be unused.
    #[n(2)]
    pub tenant: Tenant,
    /// Its first user, extension and session.
    #[n(3)]
    pub changes: Vec<ConfigChange>,
    /// The first order. It waits for the payment, if there is one.
    #[n(4)]
    pub lines: Vec<OrderLine>,
    #[n(5)]
    pub payment: Option<NewPayment>,
}

impl Common {
    /// The sign-up page for the `Host` header of a request.
    pub fn signup_page_at(&self, host: &str) -> Option<&SignupPage> {
        let claimed = |host: &str| self.index().claims.get(&(Kind::SignupPage, host.to_ascii_lowercase()));
        // A brand's host must not lead to another seller's shop.
        if claimed(host).is_none()
            && let Some(seller) = Brand::owner_of(self, host.split(':').next()?)
        {
            return self.all_of::<SignupPage>(TenantId::PROVIDER).find(|page| page.reseller == seller.name);
        }
        claimed(host).or_else(|| claimed("*")).and_then(|(owner, name)| self.find(*owner, name))
    }
}

impl Commerce {
    /// The page at which a tenant signed up, or else a page of its seller. It gives the URL for links in e-mails.
    pub fn signup_page_of<'a>(&'a self, common: &'a Common, tenant: TenantId) -> Option<&'a SignupPage> {
        let own = common.find(TenantId::PROVIDER, &self.customer(tenant).signup_page);
        let reseller = &common.tenant(tenant)?.reseller;
        own.or_else(|| {
            common.all_of::<SignupPage>(TenantId::PROVIDER).find(|page| page.reseller == *reseller)
        })
    }
}

/// The limits of a tenant whose sign-up page names none.
fn default_limits() -> Limits {
    Limits {
        calls: Some(30),
        calls_per_second: Some(10),
        registrations: Some(500),
        storage_mb: Some(1_000),
        ..Limits::default()
    }
}

/// A page's fixed plan comes without an order. Its free minutes are pro rata too, and need credit for its fee.
fn start_fixed_plan(state: &mut State, tenant: TenantId, now: ClusterTime) {
    let bundled =
        || state.plans_of(tenant).find(|plan| plan.minute_bundles.iter().flatten().next().is_some());
    let Some(fee) =
        state.free_plan(tenant).or_else(bundled).map(|plan| monthly_cost(&state.common, tenant, plan))
    else {
        return;
    };
    let is_covered = fee <= state.billing.available_credit(&state.common, &state.commerce, tenant);
    state.billing.start_free_minutes(tenant, now, if is_covered { Money(0) } else { fee });
}

/// Creates a tenant on probation, with its first order and payment. Returns the payment's ID, or 0.
pub(crate) fn sign_up(state: &mut State, step: &mut ApplyStep<'_>, signup: &Signup) -> Result<u64, Refusal> {
    let page = state.find::<SignupPage>(TenantId::PROVIDER, &signup.page);
    let page = page
        .ok_or_else(|| invalid("page", reason!(UnknownReference as not_found, "does not exist")))?
        .clone();
    let newest = state.commerce.customers.values().rev().filter(|one| one.signup_page == page.name);
    let today = newest.take_while(|one| one.signed_up.is_some_and(|at| step.now.since_ms(at) < DAY_MS));
    if today.count() >= page.daily_limit as usize {
        return Err(Refusal::LimitReached { name: "sign-ups in a day".to_owned(), limit: page.daily_limit });
    }
    if state.index().by_name.contains_key(&signup.tenant.name) {
        return Err(Refusal::Exists(format!("tenant {}", signup.tenant.name)));
    }
    let mut settings = signup.tenant.clone();
    if !crate::shares::legacy::predates_shares(state) && settings.limits == Limits::default() {
        settings.limits = default_limits();
    }
    let first = ConfigChange::tenant(settings);
    // The visitor has confirmed the address, so a provisional user elsewhere gives it up.
    let displaced = signup.changes.iter().filter_map(|change| match change {
        ConfigChange::Put { resource: crate::config::AnyResource::User(user), .. } => {
            state.provisional_login(&user.email).map(|(_, change)| change)
        }
        _ => None,
    });
    let displaced: Vec<ConfigChange> = displaced.collect();
    state.change_all(step, displaced.iter().chain([&first]).chain(&signup.changes))?;
    let (tenant, now, terms) = (state.last_tenant, step.now, page.probation);
    let until = (terms.days > 0).then(|| now.plus_ms(u64::from(terms.days) * DAY_MS));
    state.commerce.update_customer(step, tenant, |customer| {
        (customer.signup_page, customer.signed_up) = (page.name, Some(now));
        customer.probation =
            Some(Probation { until, daily_spend: terms.daily_spend, numbers: terms.numbers });
    });
    if !legacy::predates_plan_start(state) {
        start_fixed_plan(state, tenant, now);
    }
    if !signup.lines.is_empty() {
        state.place_order(step, tenant, &signup.lines, signup.payment.is_some())?;
    }
    signup.payment.as_ref().map_or(Ok(0), |payment| start_payment(state, step, tenant, payment))
}
