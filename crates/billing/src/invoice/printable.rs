//! Finds text that the invoice font cannot print. The font covers the Latin, Greek and Cyrillic scripts.

use rustybuzz::ttf_parser::Face;
use tandem_state::config::{
    AnyResource, ConfigChange, InvoiceSettings, Issuer, Plan, PostalAddress, Product, Tenant, ValidationError,
};
use tandem_state::{State, TenantId, reason};

use super::pdf::{BOLD, REGULAR};

fn is_printable(c: char) -> bool {
    let is_in = |font: &[u8]| Face::parse(font, 0).is_ok_and(|face| face.glyph_index(c).is_some());
    c.is_ascii_graphic() || c.is_whitespace() || (!c.is_control() && is_in(REGULAR) && is_in(BOLD))
}

/// The first character that an invoice cannot print.
pub fn unprintable(text: &str) -> Option<char> {
    text.chars().find(|c| !is_printable(*c))
}

/// Replaces each unprintable character with its code point, such as `<U+4E2D>`, and white space with a space.
pub(super) fn printable(text: &str) -> String {
    let replaced = |c: char| match c {
        _ if c.is_whitespace() => " ".to_owned(),
        _ if is_printable(c) => c.to_string(),
        _ => format!("<U+{:04X}>", u32::from(c)),
    };
    text.chars().map(replaced).collect()
}

/// Refuses unprintable text as the value of `field`.
pub fn check_printable(field: &'static str, text: &str) -> Result<(), ValidationError> {
    let Some(c) = unprintable(text) else { return Ok(()) };
    let why = reason!(
        BadFormat as unprintable(value = c),
        "has {c:?} in {text:?}, which invoices cannot print; write it in Latin, Greek or Cyrillic letters"
    );
    Err(ValidationError { field, why })
}

/// The texts of a resource that appear on invoices, each with its field.
type Texts = Vec<(&'static str, String)>;

/// Refuses a change that adds unprintable text to invoices. Text that is already stored passes, so that the rest of
/// its resource can still be changed.
pub fn check_change(state: &State, change: &ConfigChange) -> Result<(), ValidationError> {
    let ConfigChange::Put { resource, .. } = change else { return Ok(()) };
    let provider = TenantId::PROVIDER;
    let plan = |plan: &Plan| vec![("title", plan.title.clone())];
    let product = |product: &Product| vec![("title", product.title.clone())];
    let (new, stored): (Texts, Option<Texts>) = match resource {
        AnyResource::Issuer(new) => (of_issuer(new), state.find(provider, &new.name).map(of_issuer)),
        AnyResource::Plan(new) => (plan(new), state.find(provider, &new.name).map(plan)),
        AnyResource::Product(new) => (product(new), state.find(provider, &new.name).map(product)),
        AnyResource::Tenant(new) => {
            (of_tenant(new), state.tenant_by_name(&new.name).map(|(_, old)| of_tenant(old)))
        }
        _ => return Ok(()),
    };
    check_new(&new, &stored.unwrap_or_default())
}

/// Refuses a tenant's new unprintable billing details.
pub fn check_details(new: &InvoiceSettings, stored: &InvoiceSettings) -> Result<(), ValidationError> {
    check_new(&of_settings(new), &of_settings(stored))
}

fn check_new(new: &Texts, stored: &Texts) -> Result<(), ValidationError> {
    let mut added = new.iter().filter(|text| !stored.contains(text));
    added.try_for_each(|(field, text)| check_printable(field, text))
}

fn of_addresses(lines: &[String], postal: Option<&PostalAddress>) -> Texts {
    let postal = postal.into_iter().flat_map(PostalAddress::lines).map(|line| ("postal_address", line));
    lines.iter().map(|line| ("address", line.clone())).chain(postal).collect()
}

fn of_issuer(issuer: &Issuer) -> Texts {
    let Issuer { foot, registration_number, bic, email, .. } = issuer;
    let more = [("foot", foot), ("registration_number", registration_number), ("bic", bic), ("email", email)];
    let mut texts = of_addresses(&issuer.address, issuer.postal_address.as_ref());
    texts.extend(more.map(|(field, text)| (field, text.clone())));
    texts.extend(issuer.telephone.clone().map(|text| ("telephone", text)));
    texts
}

fn of_settings(settings: &InvoiceSettings) -> Texts {
    let mut texts = of_addresses(&settings.address, settings.postal_address.as_ref());
    texts.push(("buyer_reference", settings.buyer_reference.clone()));
    texts.extend(settings.taxes.iter().flatten().map(|tax| ("taxes", tax.name.clone())));
    texts.extend(settings.surcharges.iter().flatten().map(|one| ("surcharges", one.name.clone())));
    texts.extend(settings.tax_exemption_reason.clone().map(|why| ("tax_exemption_reason", why)));
    texts
}

fn of_tenant(tenant: &Tenant) -> Texts {
    let settings = tenant.account.iter().filter_map(|account| account.invoices.as_ref());
    settings.flat_map(of_settings).map(|(_, text)| ("account", text)).collect()
}
