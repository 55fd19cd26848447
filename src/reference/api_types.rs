//! The reference of the HTTP API's types, with a page for each subject.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use serde_json::Value;

use super::Page;
use super::api::{ORIGIN, entries};
use super::schema::{Schemas, text};

/// The page that lists the others, and has the types that most subjects use.
const COMMON: &str = "api-types.md";
/// A type that this many subjects use is common. Any other is on the page of the first subject that uses it.
const COMMON_FROM: usize = 4;

/// The page, the title and the operations' tags of each subject. The last one also has all other tags.
const SUBJECTS: [(&str, &str, &str); 7] = [
    (
        "api-types-calls.md",
        "Calls and reports",
        "appointments calls cdr_feeds cdrs line_tests recordings reports",
    ),
    (
        "api-types-pbx.md",
        "PBX and phones",
        "chat chat_groups contacts denied_phones devices extensions firmware flows handsets holiday_lists key_profiles \
         sip_proxies \
         locations mailboxes messages night_modes objects phone_overrides phones queues registrations ring_groups rooms",
    ),
    (
        "api-types-billing.md",
        "Billing and trunks",
        "addons area_codes dunning_policies exchange_rates issuers money payment_gateways plans prices rate_decks \
         spend_caps standing trunks",
    ),
    (
        "api-types-numbers.md",
        "Numbers and orders",
        "inventory number_ranges number_suppliers numbers orders porting products signup signup_pages",
    ),
    (
        "api-types-integrations.md",
        "Integrations",
        "crm_templates crms hep_collectors mail_relays microsoft_apps object_stores push_services redirect_services \
         sms_gateways speech speech_services stir_shaken stream_tokens webhooks",
    ),
    (
        "api-types-tenants.md",
        "Tenants and users",
        "identity_providers migration personal_data retention session tenants tokens trash users",
    ),
    ("api-types-cluster.md", "Cluster", ""),
];

/// The page of each type that an operation uses.
static PAGE_OF: LazyLock<BTreeMap<&str, &str>> = LazyLock::new(|| {
    let schemas = Schemas::of_api();
    let mut used: BTreeMap<usize, Vec<&str>> = BTreeMap::new();
    let paths = entries(tandem_api::published_openapi(), "/paths");
    for (_, operation) in paths.flat_map(|(_, item)| entries(item, "")) {
        let tag = operation.pointer("/tags/0").and_then(Value::as_str).unwrap_or_default();
        let subject = SUBJECTS.iter().position(|(.., tags)| tags.split_whitespace().any(|one| one == tag));
        let found = used.entry(subject.unwrap_or(SUBJECTS.len() - 1)).or_default();
        let responses = entries(operation, "/responses").flat_map(|(_, one)| entries(one, "/content"));
        let bodies = entries(operation, "/requestBody/content").chain(responses);
        bodies.filter_map(|(_, body)| body.get("schema")).for_each(|schema| schemas.used_by(schema, found));
    }
    let mut pages: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (subject, names) in used {
        // A page of a list has its item's schema inline.
        for name in
            names.into_iter().map(|name| name.strip_prefix("List_").unwrap_or(name)).collect::<BTreeSet<_>>()
        {
            pages.entry(name).or_default().extend(SUBJECTS.get(subject).map(|(page, ..)| *page));
        }
    }
    pages.retain(|_, pages| pages.len() < COMMON_FROM);
    pages.into_iter().filter_map(|(name, pages)| Some((name, *pages.first()?))).collect()
});

fn page_of(name: &str) -> &'static str {
    // An exported resource only points to its original.
    let original = PAGE_OF.get(name.strip_prefix("Exported").unwrap_or(name));
    original.or(PAGE_OF.get(name)).copied().unwrap_or(COMMON)
}

/// The address of a schema's description.
pub(super) fn in_api_types(name: &str) -> String {
    format!("{}#{}", page_of(name), name.to_lowercase())
}

pub(super) fn pages() -> Vec<(&'static str, Page)> {
    let mut common = Page::new("API types", ORIGIN);
    common.text(
        "The JSON bodies of the [HTTP API](api.md) are on these pages, and [events](events.md) on their own:",
    );
    common.text(&SUBJECTS.map(|(file, title, _)| format!("- [{title}]({file})")).join("\n"));
    common.text("The types below belong to no single subject.");
    let subjects = SUBJECTS.map(|(file, title, _)| {
        let mut page = Page::new(&format!("API types: {title}"), ORIGIN);
        page.text(&format!("These [types]({COMMON}) of the [HTTP API](api.md) are in alphabetical order."));
        (file, page)
    });
    let mut pages: Vec<_> = [(COMMON, common)].into_iter().chain(subjects).collect();
    let schemas = Schemas::of_api();
    // `TenantFile` has the fields of `Tenant`.
    let mut configuration = vec!["Tenant"];
    schemas.used_by(schemas.get("ConfigFile"), &mut configuration);
    configuration.push("ConfigFile");
    let is_listed = |name: &&str| !name.starts_with("List_") && schemas.get(name).get("x-event").is_none();
    for (file, page) in &mut pages {
        for name in schemas.names().filter(is_listed).filter(|name| page_of(name) == *file) {
            describe(page, &schemas, name, configuration.contains(&name));
        }
    }
    pages
}

/// The apply file's page describes the configuration, so only the fields that responses add are written for it.
fn describe(page: &mut Page, schemas: &Schemas, name: &str, is_configuration: bool) {
    let schema = schemas.get(name);
    page.heading(2, name);
    if let Some(original) = name.strip_prefix("Exported") {
        page.text(&format!("{} See [{original}]({}).", text(schema, "description"), in_api_types(original)));
    } else if is_configuration {
        let mut fields = schemas.fields(schema);
        fields.retain(|field| field.schema.get("readOnly").is_some());
        let addition = if fields.is_empty() { "" } else { " Responses also have these fields:" };
        page.text(&format!("See {}.{addition}", super::resources::link_to(schemas, name)));
        schemas.write_fields(page, fields, &in_api_types);
    } else {
        schemas.write(page, schema, &in_api_types);
    }
}
