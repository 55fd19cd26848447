//! The prices and terms that the steps have set. The shell writes them into the configuration, and the model reads
//! them.

use std::collections::{BTreeMap, BTreeSet};

use super::scenario::{CENT, ONE, Step, Verb};

/// Tenants that can have customers. They pay by the deck `wholesale`, and all others by `retail`.
pub(super) const RESELLERS: [&str; 2] = ["partner", "agency"];
/// The plan and the issuer that `partner` owns.
pub(super) const RESELLERS_PLAN: &str = "partner-plus";
pub(super) const RESELLERS_ISSUER: &str = "partner-ltd";
/// The plan that [`RESELLERS_PLAN`] resells.
pub(super) const BASE_PLAN: &str = "big";
/// The only plan that customers cannot order.
pub(super) const STAFF_PLAN: &str = "support";
pub(super) const PLANS: [&str; 5] = ["small", "medium", BASE_PLAN, STAFF_PLAN, RESELLERS_PLAN];
/// The add-on that has a monthly quota.
pub(super) const QUOTA_ADDON: &str = "recorder";
/// The add-on that has a price for each extension.
pub(super) const EXTENSION_ADDON: &str = "softphone";
pub(super) const INCLUDED_EXTENSIONS: u32 = 2;

pub(super) const FIRST_PRICES: &[(&str, i64)] = &[
    ("retail.minute", 37_000),
    ("retail.sms", 41_500),
    ("wholesale.minute", 21_300),
    ("wholesale.sms", 30_100),
    ("small.monthly", 999 * CENT),
    ("small.minutes", 10 * ONE),
    ("small.extension", 150 * CENT),
    ("small.wholesale", 6 * ONE),
    ("small.wholesale-extension", ONE),
    ("medium.monthly", 19 * ONE),
    ("medium.minutes", 30 * ONE),
    ("medium.wholesale", 1_150 * CENT),
    ("big.monthly", 31 * ONE),
    ("big.minutes", 120 * ONE),
    ("big.extension", 75 * CENT),
    ("big.wholesale", 20 * ONE),
    ("big.wholesale-extension", 40 * CENT),
    ("support.monthly", 4 * ONE),
    ("partner-plus.monthly", 35 * ONE),
    ("partner-plus.minutes", 150 * ONE),
    ("did.setup", 2 * ONE),
    ("did.monthly", 125 * CENT),
    ("did.porting", 3 * ONE),
    ("did.wholesale", 50 * CENT),
    ("did.wholesale-setup", 150 * CENT),
    ("recorder.setup", 495 * CENT),
    ("recorder.monthly", 7 * ONE),
    ("recorder.wholesale", 4 * ONE),
    ("recorder.wholesale-setup", ONE),
    ("softphone.monthly", 99 * CENT),
    ("softphone.wholesale", 55 * CENT),
];

/// A tenant's issuer and taxes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Invoicing {
    /// Empty if the tenant gets no invoices.
    pub(super) issuer: String,
    pub(super) is_net: bool,
    pub(super) percent: i64,
    /// A kind of product, and the rate of its second tax.
    pub(super) levy: Option<(String, i64)>,
    /// The category that has no tax, if there is one.
    pub(super) exemption: Option<String>,
    /// `number` or `extension`, and the monthly fee for each.
    pub(super) surcharge: Option<(String, i64)>,
}

/// A tenant's settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Terms {
    pub(super) zone: String,
    pub(super) reseller: String,
    pub(super) opening: i64,
    pub(super) limit: i64,
    pub(super) invoicing: Invoicing,
}

#[derive(Debug, Clone)]
pub(super) struct Settings {
    prices: BTreeMap<String, i64>,
    /// A deleted tenant stays here, so that its name is not used again.
    pub(super) tenants: BTreeMap<String, Terms>,
    pub(super) issuers: BTreeSet<String>,
}

impl Terms {
    pub(super) fn first(limit: i64) -> Terms {
        let invoicing = Invoicing { issuer: "us".to_owned(), ..Invoicing::default() };
        Terms { zone: "UTC".to_owned(), reseller: String::new(), opening: 0, limit, invoicing }
    }

    fn change(&mut self, Step { verb, item, amount, .. }: &Step) {
        let (invoicing, pair) = (&mut self.invoicing, (*amount != 0).then(|| (item.clone(), *amount)));
        match verb {
            Verb::Zone => self.zone.clone_from(item),
            Verb::Reseller => self.reseller.clone_from(item),
            Verb::Limit => self.limit = *amount,
            Verb::InvoiceBy => invoicing.issuer.clone_from(item),
            Verb::Tax => (invoicing.is_net, invoicing.percent) = (item == "net", *amount),
            Verb::Levy => invoicing.levy = pair,
            Verb::Category => invoicing.exemption = (item != "standard").then(|| item.clone()),
            Verb::Surcharge => invoicing.surcharge = pair,
            _ => {}
        }
    }
}

impl Settings {
    pub(super) fn first() -> Settings {
        let prices = FIRST_PRICES.iter().map(|(name, price)| ((*name).to_owned(), *price)).collect();
        Settings { prices, tenants: BTreeMap::new(), issuers: ["us", "them"].map(str::to_owned).into() }
    }

    /// The settings if Tandem accepts the step. `None` if it changes none.
    pub(super) fn after(&self, step: &Step) -> Option<Settings> {
        let name = step.subject.clone();
        let changed = |change: &dyn Fn(&mut Settings)| {
            let mut settings = self.clone();
            change(&mut settings);
            Some(settings)
        };
        let with = |terms: Terms| changed(&|all| drop(all.tenants.insert(name.clone(), terms.clone())));
        match step.verb {
            Verb::Price => changed(&|all| all.prices.extend([(name.clone(), step.amount)])),
            Verb::Issuer => changed(&|all| all.issuers.extend([name.clone()])),
            Verb::RemoveIssuer => changed(&|all| all.issuers.retain(|issuer| *issuer != name)),
            Verb::Join => {
                with(Terms { reseller: step.item.clone(), opening: step.amount, ..Terms::first(200 * ONE) })
            }
            Verb::SignUp => with(Terms::first(0)),
            Verb::Zone
            | Verb::Reseller
            | Verb::Limit
            | Verb::InvoiceBy
            | Verb::Tax
            | Verb::Levy
            | Verb::Category
            | Verb::Surcharge => {
                let mut terms = self.tenants.get(&name)?.clone();
                terms.change(step);
                with(terms)
            }
            _ => None,
        }
    }

    /// Zero if the item has no such price.
    pub(super) fn price(&self, item: &str, field: &str) -> i64 {
        self.prices.get(&format!("{item}.{field}")).copied().unwrap_or(0)
    }

    pub(super) fn reseller_of(&self, tenant: &str) -> Option<&str> {
        self.tenants.get(tenant).map(|terms| terms.reseller.as_str()).filter(|name| !name.is_empty())
    }
}

pub(super) fn deck_of(tenant: &str) -> &'static str {
    if RESELLERS.contains(&tenant) { "wholesale" } else { "retail" }
}
