//! Compares the name on a transfer with those of customers. Banks shorten names, and drop accents and legal forms.

use std::collections::BTreeMap;

use tandem_state::config::Tenant;
use tandem_state::names::fold;
use tandem_state::{State, TenantId};

const LEGAL_FORMS: [&str; 30] = [
    "ltd", "limited", "plc", "llp", "llc", "inc", "corp", "co", "gmbh", "ag", "kg", "ug", "ohg", "gbr", "sa",
    "sarl", "sas", "sl", "srl", "spa", "bv", "nv", "ab", "as", "oy", "aps", "uab", "the", "and", "und",
];
/// A name that a bank has cut short has at least this many letters.
const SHORTENED_MIN: usize = 12;

/// The words that tell a name from others.
pub(super) fn words(name: &str) -> Vec<String> {
    let folded = fold(name).replace(['.', '\''], "");
    let all = folded.split(|c: char| !c.is_alphanumeric());
    // Banks write ü as ue, or as u.
    let plain = |word: &str| word.replace("ae", "a").replace("oe", "o").replace("ue", "u");
    all.filter(|word| !word.is_empty() && !LEGAL_FORMS.contains(word)).map(plain).collect()
}

pub(super) fn names_of(tenant: &Tenant) -> impl Iterator<Item = Vec<String>> {
    let invoiced = tenant.account.as_ref().and_then(|terms| terms.invoices.as_ref()?.address.first());
    let all = invoiced.into_iter().chain(&tenant.display_name).chain([&tenant.name]);
    all.map(|name| words(name)).filter(|name| !name.is_empty())
}

/// Whether a text has one of the customer's names, in any order of its words, or is the start of one.
pub(super) fn names(text: &str, customer: &Tenant) -> bool {
    let written = words(text);
    let joined = written.concat();
    names_of(customer).any(|name| {
        let is_start = joined.len() >= SHORTENED_MIN && name.concat().starts_with(&joined);
        is_start || joined == name.concat() || name.iter().all(|word| written.contains(word))
    })
}

/// The customers of one seller by their whole names.
pub(super) struct Payers(BTreeMap<String, TenantId>);

impl Payers {
    /// Only customers with unpaid invoices count.
    pub(super) fn of(state: &State, is_customer: impl Fn(TenantId) -> bool) -> Payers {
        let mut owing: Vec<TenantId> =
            state.billing.receivables().keys().map(|(tenant, _)| *tenant).collect();
        owing.dedup();
        let known =
            owing.into_iter().filter(|id| is_customer(*id)).filter_map(|id| Some((id, state.tenant(id)?)));
        Payers(known.flat_map(|(id, tenant)| names_of(tenant).map(move |name| (name.concat(), id))).collect())
    }

    pub(super) fn find(&self, payer: &str) -> Option<TenantId> {
        self.0.get(&words(payer).concat()).copied()
    }
}
