//! Limits the settings that a reseller gives a customer. A value that the customer already has is always accepted,
//! because an operator may have set it.

use std::net::IpAddr;

use tandem_state::config::{
    AccountSettings, DialRules, Issuer, Limits, Plan, RateDeck, RecordingQuota, Tenant,
};
use tandem_state::numbers::service;
use tandem_state::{NumberClass, TenantId};

use super::{Customer, is_deck_offered, is_plan_offered};
use crate::problem::Problem;

/// Widely used emergency numbers. Emergency calls are free and unlimited, so a reseller cannot declare any number one.
const EMERGENCY_NUMBERS: &[&str] = &[
    "000", "061", "091", "100", "101", "102", "103", "106", "108", "110", "111", "112", "113", "114", "115",
    "117", "118", "119", "120", "122", "133", "144", "15", "17", "18", "190", "192", "193", "911", "933",
    "988", "995", "997", "998", "999", "10111", "10177",
];

impl Customer<'_> {
    pub(super) fn apply_terms(&self, wanted: &mut Tenant) -> Result<(), Problem> {
        if wanted.is_staged() && !self.former.is_some_and(Tenant::is_staged) {
            return Err(Problem::invalid("staged", "only your provider can stage a tenant"));
        }
        if self.changes(wanted, |tenant| &tenant.currency) && wanted.currency != self.seller.currency {
            let why = format!("a customer must have your currency, {}", self.seller.currency);
            return Err(Problem::invalid("currency", why));
        }
        let account = wanted.account.as_deref();
        self.check_account(
            account.ok_or_else(|| Problem::invalid("account", "a customer needs an account"))?,
        )?;
        self.check_domain(wanted)?;
        self.check_operators_fields(wanted)?;
        self.check_time_zone(wanted)?;
        self.check_dial_rules(wanted)?;
        self.check_trunks(wanted)?;
        wanted.limits = self.limits(wanted.limits)?;
        wanted.recording = wanted.recording.as_ref().map(|quota| self.recording(quota)).transpose()?;
        Ok(())
    }

    fn changes<T: PartialEq>(&self, wanted: &Tenant, field: fn(&Tenant) -> &T) -> bool {
        self.former.is_none_or(|former| field(former) != field(wanted))
    }

    /// A deck or plan that is not offered gets the same error as one that does not exist.
    fn check_account(&self, wanted: &AccountSettings) -> Result<(), Problem> {
        let former = self.former.and_then(|former| former.account.as_deref());
        let refused =
            |what: String| Err(Problem::invalid("account", format!("{what} is not offered to you")));
        for name in decks(wanted).filter(|name| !former.into_iter().flat_map(decks).any(|had| had == *name)) {
            if !self.deck(name).is_some_and(|deck| is_deck_offered(self.view, self.seller, deck)) {
                return refused(format!("the rate deck {name}"));
            }
        }
        for name in
            wanted.plans.iter().filter(|name| former.is_none_or(|former| !former.plans.contains(name)))
        {
            if !self
                .view
                .find::<Plan>(TenantId::PROVIDER, name)
                .is_some_and(|plan| is_plan_offered(self.seller, plan))
            {
                return refused(format!("the plan {name}"));
            }
        }
        match wanted.invoices.as_ref().filter(|invoices| !self.has_issuer(&invoices.issuer)) {
            Some(invoices) => refused(format!("the invoice issuer {}", invoices.issuer)),
            None => Ok(()),
        }
    }

    fn deck(&self, name: &str) -> Option<&RateDeck> {
        self.view.find(TenantId::PROVIDER, name)
    }

    /// An issuer is a legal entity, so a reseller may use only its own, or one that an operator has given to one of its
    /// customers.
    fn has_issuer(&self, issuer: &str) -> bool {
        if self
            .view
            .find::<Issuer>(TenantId::PROVIDER, issuer)
            .is_some_and(|one| one.reseller == self.seller.name)
        {
            return true;
        }
        let accounts =
            self.view.resold_by(&self.seller.name).filter_map(|(_, customer)| customer.account.as_deref());
        accounts.filter_map(|account| account.invoices.as_ref()).any(|invoices| invoices.issuer == issuer)
    }

    /// A tenant with a node's address as its domain would receive the requests that are addressed to that node.
    fn check_domain(&self, wanted: &Tenant) -> Result<(), Problem> {
        let mut nodes = self.view.nodes.records().values();
        let is_reserved = wanted.domain.parse::<IpAddr>().is_ok()
            || nodes.any(|node| node.sip_advertise.eq_ignore_ascii_case(&wanted.domain));
        if is_reserved && self.changes(wanted, |tenant| &tenant.domain) {
            return Err(Problem::invalid(
                "domain",
                "the domain cannot be an IP address or the name of a node",
            ));
        }
        Ok(())
    }

    /// The reseller may send back what it was shown.
    fn check_operators_fields(&self, wanted: &Tenant) -> Result<(), Problem> {
        let mut shown = self.former.cloned().unwrap_or_default();
        tandem_state::Record::conceal(&mut shown, tandem_state::config::Audience::Administrator);
        let Some(field) = tandem_state::Record::operators_change(wanted, Some(&shown)) else { return Ok(()) };
        Err(Problem::invalid(field, format!("only your provider can change {field}")))
    }

    /// The customer's time zone also selects the peak hours of the reseller's own rates.
    fn check_time_zone(&self, wanted: &Tenant) -> Result<(), Problem> {
        let own =
            self.seller.account.as_deref().into_iter().flat_map(decks).filter_map(|name| self.deck(name));
        let has_peak = own.flat_map(|deck| deck.layers(self.view)).any(|layer| layer.peak.is_some());
        if has_peak
            && wanted.timezone != self.seller.timezone
            && self.changes(wanted, |tenant| &tenant.timezone)
        {
            let zone = &self.seller.timezone;
            let why = format!(
                "your rates have peak hours, so only the provider can set a time zone other than {zone}"
            );
            return Err(Problem::invalid("timezone", why));
        }
        Ok(())
    }

    fn check_dial_rules(&self, wanted: &Tenant) -> Result<(), Problem> {
        let Some(rules) = &wanted.dial_rules else { return Ok(()) };
        let granted =
            || [Some(self.seller), self.former].into_iter().filter_map(|tenant| tenant?.dial_rules.as_ref());
        let is_known = |number: &String| {
            EMERGENCY_NUMBERS.contains(&number.as_str())
                || granted().any(|rules| rules.emergency.contains(number))
        };
        if let Some(number) = rules.emergency.iter().find(|number| !is_known(number)) {
            let why = format!("{number} is not a known emergency number; ask your provider to add it");
            return Err(Problem::invalid("dial_rules", why));
        }
        // An unknown short number could cost the provider more than the country's ordinary rate.
        let by_default = Tenant {
            dial_rules: Some(DialRules { service_numbers: None, ..rules.clone() }),
            ..wanted.clone()
        };
        let is_priced = |number: &String| {
            service::cost(self.view, &by_default, number).is_some()
                || granted().any(|rules| rules.service_numbers.iter().flatten().any(|known| known == number))
        };
        if let Some(number) = rules.service_numbers.iter().flatten().find(|number| !is_priced(number)) {
            let why = format!("{number} is not a known service number; ask your provider to add it");
            return Err(Problem::invalid("dial_rules", why));
        }
        // The customer's country decides which calls are domestic, also for the reseller's own `allow`.
        let calls_abroad =
            self.seller.account.iter().any(|own| own.allow.contains(&NumberClass::International));
        if !calls_abroad && granted().all(|known| known.country != rules.country) {
            let why =
                "your account does not allow international calls, so a customer must have your country code";
            return Err(Problem::invalid("dial_rules", why));
        }
        Ok(())
    }

    /// Routing over the provider's trunks is the provider's cost, and calls to the old system are free.
    fn check_trunks(&self, wanted: &Tenant) -> Result<(), Problem> {
        let fallback = self.former.and_then(|former| former.fallback_trunk.as_deref()).unwrap_or_default();
        if wanted.fallback_trunk.as_deref().is_some_and(|name| name != fallback) {
            return Err(Problem::invalid(
                "fallback_trunk",
                "only your provider can change the fallback trunk",
            ));
        }
        let known = self.former.map(Tenant::rules).unwrap_or_default();
        let is_own =
            |name: &str| name != fallback && self.view.own_trunks(&wanted.name).any(|one| one.name == name);
        let mut named =
            wanted.rules().iter().filter(|rule| !known.contains(rule)).flat_map(|rule| &rule.trunks);
        named.find(|name| !is_own(name)).map_or(Ok(()), |name| {
            Err(Problem::invalid(
                "outbound_rules",
                format!("only your provider can send calls to the trunk {name}"),
            ))
        })
    }

    fn limits(&self, wanted: Limits) -> Result<Limits, Problem> {
        let limit = |name, of: fn(&Limits) -> Option<u32>| {
            let former = self.former.map(|former| of(&former.limits));
            capped(("limits", name), of(&wanted), former, of(&self.seller.limits))
        };
        let providers = |name: &str, of: fn(&Limits) -> Option<u32>| {
            let former = self.former.and_then(|former| of(&former.limits));
            match of(&wanted).is_none_or(|wanted| Some(wanted) == former) {
                true => Ok(former),
                false => Err(Problem::invalid("limits", format!("only your provider can change {name}"))),
            }
        };
        Ok(Limits {
            customers_calls: providers("customers_calls", |limits| limits.customers_calls)?,
            customers_calls_per_second: providers("customers_calls_per_second", |limits| {
                limits.customers_calls_per_second
            })?,
            customers_registrations: providers("customers_registrations", |limits| {
                limits.customers_registrations
            })?,
            customers_storage_mb: providers("customers_storage_mb", |limits| limits.customers_storage_mb)?,
            customers_sms_per_day: providers("customers_sms_per_day", |limits| limits.customers_sms_per_day)?,
            mails_per_day: providers("mails_per_day", |limits| limits.mails_per_day)?,
            speech_per_day: providers("speech_per_day", |limits| limits.speech_per_day)?,
            calls: limit("calls", |limits| limits.calls)?,
            calls_per_second: limit("calls per second", |limits| limits.calls_per_second)?,
            registrations: limit("registrations", |limits| limits.registrations)?,
            storage_mb: limit("storage", |limits| limits.storage_mb)?,
            sms_per_day: limit("SMS per day", |limits| limits.sms_per_day)?,
        })
    }

    /// A reseller's recording add-on does not count: it covers one tenant, and each customer orders its own.
    fn recording(&self, wanted: &RecordingQuota) -> Result<RecordingQuota, Problem> {
        let former = self.former.and_then(|former| former.recording.as_ref());
        let Some(own) = self.seller.recording.as_ref().or(former) else {
            return Err(Problem::invalid(
                "recording",
                "your own tenant cannot record calls by a quota of its own; ask your provider, or order an add-on for \
                 the customer",
            ));
        };
        let limit = |name, of: fn(&RecordingQuota) -> Option<u32>| {
            capped(("recording", name), of(wanted), former.map(of), of(own))
        };
        Ok(RecordingQuota {
            at_once: limit("concurrent recordings", |quota| quota.at_once)?,
            minutes_monthly: limit("recorded minutes", |quota| quota.minutes_monthly)?,
            keep: capped(
                ("recording", "retention time"),
                wanted.keep,
                former.map(|quota| quota.keep),
                own.keep,
            )?,
        })
    }
}

fn decks(account: &AccountSettings) -> impl Iterator<Item = &String> {
    std::iter::once(&account.rate_deck).chain(&account.inbound_rate_deck)
}

/// A customer's limit, which cannot exceed the reseller's `own`. An omitted limit becomes the reseller's.
fn capped<T: PartialOrd>(
    (field, name): (&str, &str),
    wanted: Option<T>,
    former: Option<Option<T>>,
    own: Option<T>,
) -> Result<Option<T>, Problem> {
    if former.as_ref() == Some(&wanted) {
        return Ok(wanted);
    }
    match (wanted, own) {
        (Some(wanted), Some(own)) if wanted > own => {
            Err(Problem::invalid(field, format!("a customer's limit on {name} cannot exceed your own")))
        }
        (wanted, own) => Ok(wanted.or(own)),
    }
}
