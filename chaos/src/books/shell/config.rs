//! Writes the settings into the configuration.

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tandem_state::commerce::{Action, Signup};
use tandem_state::config::{
    ConfigChange, Digests, DunningPolicy, Extension, Issuer, Number, NumberRange, NumberSupplier,
    PaymentGateway, Plan, Product, RateDeck, ResalePrice, SignupPage, SmsGateway, Tenant,
};
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{Command, TenantId};

use super::{Acted, Shell, orders, payments};
use crate::books::facts::Fact;
use crate::books::scenario::{ONE, Step, Verb, decimal};
use crate::books::settings::*;

pub(super) const CURRENCY: &str = "EUR";

pub(super) fn of<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).expect("the shell's JSON is valid")
}

/// The provider's configuration at the start of the year.
pub(super) fn catalogue(settings: &Settings) -> Vec<ConfigChange> {
    let items = ["retail", "wholesale", "did", QUOTA_ADDON, EXTENSION_ADDON].into_iter().chain(PLANS);
    let items = items.filter(|name| *name != RESELLERS_PLAN).map(|name| item(settings, name));
    let steps = json!([{"after_days": 1, "action": "remind"}, {"after_days": 60, "action": "restrict"}]);
    let range = json!({"name": "stock", "first": "+493010000000", "last": "+493010009999"});
    let sms = json!({"name": "sms", "url": "smpp://smsc.example:2775", "account": "a", "secret": "b"});
    let page = json!({"name": "main", "sip_domain": "sip.example", "currency": CURRENCY,
        "dial_rules": {"country": "49", "emergency": ["112"]}, "account": {"rate_deck": "retail"}});
    let rest = [
        ConfigChange::put(
            "",
            of::<NumberSupplier>(json!({"name": "api", "kind": "telnyx", "api_key": "key"})),
        ),
        ConfigChange::put("", of::<NumberRange>(range)),
        ConfigChange::put("", of::<PaymentGateway>(json!({"name": "card", "secret_key": "key"}))),
        ConfigChange::put("", of::<DunningPolicy>(json!({"name": "default", "steps": steps}))),
        ConfigChange::put("", of::<SmsGateway>(sms)),
        ConfigChange::put("", of::<SignupPage>(page)),
    ];
    items.chain(settings.issuers.iter().map(|name| issuer(name, ""))).chain(rest).collect()
}

/// Adds fields to a JSON object.
fn extend(object: &mut Value, more: Value) {
    if let (Value::Object(object), Value::Object(more)) = (object, more) {
        object.extend(more);
    }
}

/// A rate deck, plan or product at its current prices.
fn item(settings: &Settings, name: &str) -> ConfigChange {
    let price = |field: &str| decimal(settings.price(name, field));
    let mut item = json!({"name": name, "currency": CURRENCY});
    if ["retail", "wholesale"].contains(&name) {
        let rate = json!({"prefix": "+49", "per_minute": price("minute"), "increments": "1/1"});
        extend(&mut item, json!({"rates": [rate], "sms": [{"prefix": "+49", "per_part": price("sms")}]}));
        return ConfigChange::put("", of::<RateDeck>(item));
    }
    extend(&mut item, json!({"monthly": price("monthly"), "reseller_monthly": price("wholesale")}));
    if PLANS.contains(&name) {
        let terms = json!({"public": name != STAFF_PLAN, "free_minutes": settings.price(name, "minutes") / ONE,
            "included_extensions": INCLUDED_EXTENSIONS, "per_extension": price("extension"),
            "reseller_per_extension": price("wholesale-extension")});
        extend(&mut item, terms);
        if name == RESELLERS_PLAN {
            extend(&mut item, json!({"reseller": "partner", "base": BASE_PLAN}));
        }
        return ConfigChange::put("", of::<Plan>(item));
    }
    let of_kind = match name {
        QUOTA_ADDON => json!({"kind": "addon", "recording": {"minutes_monthly": 600}}),
        EXTENSION_ADDON => json!({"kind": "addon", "per_extension": true}),
        _ => json!({"prefixes": ["+49"], "porting": price("porting")}),
    };
    extend(&mut item, of_kind);
    extend(&mut item, json!({"setup": price("setup"), "reseller_setup": price("wholesale-setup")}));
    ConfigChange::put("", of::<Product>(item))
}

/// Its letterhead is its name.
fn issuer(name: &str, prefix: &str) -> ConfigChange {
    let mut issuer = json!({"name": name, "address": [name], "vat_id": "DE123456789"});
    if !prefix.is_empty() {
        extend(&mut issuer, json!({"series": {"prefix": prefix, "first": 1001}}));
    }
    if name == RESELLERS_ISSUER {
        extend(&mut issuer, json!({"reseller": "partner"}));
    }
    ConfigChange::put("", of::<Issuer>(issuer))
}

fn extension(tenant: &str, nth: u32) -> ConfigChange {
    let secret = Digests { md5: "0".repeat(32), sha256: "0".repeat(64) };
    ConfigChange::put(tenant, Extension { number: (101 + nth).to_string(), secret, ..Extension::default() })
}

/// An omitted setting of version 5 would keep its value, so from then on each is written out.
fn invoice_settings(invoicing: &Invoicing, is_newest: bool) -> Value {
    let Invoicing { issuer, is_net, percent, levy, exemption, surcharge } = invoicing;
    let is_reversed = exemption.as_deref() == Some("reverse_charge");
    let mut settings = json!({"issuer": issuer, "tax_percent": decimal(*percent), "vat_id": "FR12345678901",
        "pricing": if *is_net { "net" } else { "gross" }, "reverse_charge": is_reversed});
    let category = exemption.as_deref().filter(|_| !is_reversed);
    if is_newest || levy.is_some() || surcharge.is_some() || category.is_some() {
        let tax =
            |(on, percent): &(String, i64)| json!({"name": "Levy", "percent": decimal(*percent), "on": [on]});
        let fee =
            |(per, fee): &(String, i64)| json!({"name": "Line fee", "monthly": decimal(*fee), "per": per});
        extend(&mut settings, json!({"taxes": levy.iter().map(tax).collect::<Value>()}));
        extend(&mut settings, json!({"surcharges": surcharge.iter().map(fee).collect::<Value>()}));
        extend(&mut settings, json!({"tax_category": category.unwrap_or("standard")}));
    }
    settings
}

impl Shell {
    pub(super) fn configure(&mut self, changes: Vec<ConfigChange>) -> Acted {
        self.commit(Command::Configure { changes }).map(drop)
    }

    pub(super) fn change_catalogue(&mut self, step: &Step, settings: &Settings) -> Acted {
        let (name, field) = step.subject.split_once('.').unwrap_or((&step.subject, ""));
        self.configure(vec![match step.verb {
            Verb::Issuer => issuer(name, &step.item),
            Verb::RemoveIssuer => ConfigChange::remove::<Issuer>("", name),
            _ if RESELLERS.contains(&name) => {
                let kind = if PLANS.contains(&field) { "plan" } else { "product" };
                let price = json!({"name": field, "kind": kind, "monthly": decimal(step.amount)});
                ConfigChange::put(name, of::<ResalePrice>(price))
            }
            _ => item(settings, name),
        }])
    }

    fn tenant_config(&self, name: &str, settings: &Settings, plans: &[String]) -> Acted<Tenant> {
        let terms = settings.tenants.get(name).ok_or("no such tenant")?;
        // The opening balance counts only once, but must always be within the limit.
        let opening = if self.id_of(name).is_some() { 0 } else { terms.opening };
        let mut account = json!({"balance": decimal(opening), "credit_limit": decimal(terms.limit),
            "rate_deck": deck_of(name), "plans": plans});
        if !terms.invoicing.issuer.is_empty() {
            let is_newest = self.state.apply_version >= NEWEST_APPLY_VERSION;
            extend(&mut account, json!({"invoices": invoice_settings(&terms.invoicing, is_newest)}));
        }
        Ok(of(json!({"name": name, "domain": format!("{name}.example"), "currency": CURRENCY,
            "timezone": terms.zone, "reseller": terms.reseller, "account": account})))
    }

    pub(super) fn create_tenant(&mut self, step: &Step, settings: &Settings) -> Acted {
        let name = step.subject.as_str();
        if self.names.values().any(|used| used == name) {
            return Err("the name was used before".to_owned());
        }
        let tenant = self.tenant_config(name, settings, &[])?;
        if step.verb == Verb::Join {
            let number = format!("+49302000{:04}", self.names.len());
            let did =
                ConfigChange::put(name, of::<Number>(json!({"number": number, "to": {"extension": "101"}})));
            self.configure(vec![ConfigChange::tenant(tenant), extension(name, 0), did])?;
        } else {
            let (changes, lines) = (vec![extension(name, 0)], vec![orders::line(&step.item, 0)]);
            let payment = Some(payments::checkout(step.amount));
            self.commit(Action::SignUp(Box::new(Signup {
                page: "main".into(),
                tenant,
                changes,
                lines,
                payment,
            })))?;
        }
        let id = self.id_of(name).ok_or("the tenant is missing")?;
        self.names.insert(id, name.to_owned());
        let first = self.state.commerce.orders_of(id).next().map(|order| order.id);
        first.into_iter().for_each(|order| self.note_order(id, order, &step.item));
        Ok(())
    }

    pub(super) fn put_terms(&mut self, tenant: TenantId, settings: &Settings) -> Acted {
        let config = self.tenant_config(&self.name_of(tenant), settings, &self.service_of(tenant).plans)?;
        self.configure(vec![ConfigChange::tenant(config)])
    }

    pub(super) fn assign(&mut self, tenant: TenantId, plan: &str) -> Acted {
        let mut config = self.state.tenant(tenant).ok_or("no such tenant")?.clone();
        let plans = &mut config.account.as_mut().ok_or("no account")?.plans;
        plans.retain(|had| plan == STAFF_PLAN && had != plan);
        plans.extend((!plan.is_empty()).then(|| plan.to_owned()));
        self.configure(vec![ConfigChange::tenant(config)])
    }

    pub(super) fn set_extensions(&mut self, tenant: TenantId, wanted: u32) -> Acted {
        let (name, had) = (self.name_of(tenant), self.service_of(tenant).extensions);
        let removed = (wanted.max(1)..had)
            .map(|nth| ConfigChange::remove::<Extension>(&name, &(101 + nth).to_string()));
        self.configure((had..wanted).map(|nth| extension(&name, nth)).chain(removed).collect())
    }

    pub(super) fn delete(&mut self, tenant: TenantId) -> Acted {
        let (name, payments) = (self.name_of(tenant), self.state.commerce.payments_of(tenant).count());
        self.configure(vec![ConfigChange::remove::<Tenant>("", &name)])?;
        let lost_payments = payments.saturating_sub(self.state.commerce.payments_of(tenant).count());
        self.facts.push(Fact::Deleted { tenant: name, lost_payments });
        Ok(())
    }
}
