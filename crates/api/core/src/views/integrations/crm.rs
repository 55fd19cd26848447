//! The request and response bodies of CRMs, screen pops and the phone book.

use serde::{Deserialize, Serialize};
use tandem_integrations::crm::Record;
use tandem_state::Message;
use tandem_state::config::{Contact, CrmTemplate};
use tandem_state::crm::CrmParameter;
use utoipa::ToSchema;

/// A CRM that a tenant can connect.
#[derive(Debug, Serialize, ToSchema)]
pub struct CrmOffer {
    /// Template. The value for a connection's `template`. Example: `"espocrm"`.
    name: String,
    /// Title. The product's name. Example: `"EspoCRM"`.
    title: String,
    /// Instructions. Tells how to prepare the CRM. Example: `"Create a user with an API key."`.
    help: String,
    /// Default URL. Empty if a connection must give one. Example: `"https://api.hubapi.com"`.
    url: String,
    /// Parameters. The values that a connection gives in `parameters` and `secrets`.
    parameters: Vec<CrmParameter>,
    /// Caller lookup. Whether the template can look callers up. Example: `true`.
    has_lookup: bool,
    /// Call logging. Whether the template can log calls. Example: `true`.
    has_log: bool,
}

impl CrmOffer {
    pub fn of(template: &CrmTemplate) -> CrmOffer {
        CrmOffer {
            name: template.name.clone(),
            title: if template.title.is_empty() { &template.name } else { &template.title }.clone(),
            help: template.help.clone(),
            url: template.url.clone(),
            parameters: template.parameters.clone(),
            has_lookup: !template.lookup.is_empty(),
            has_log: !template.log.is_empty(),
        }
    }
}

/// The record of a phone number's owner.
#[derive(Debug, Serialize, ToSchema)]
pub struct CrmRecord {
    /// Source. The CRM product, or `Phone book`. Example: `"EspoCRM"`.
    source: String,
    /// Name. The person or company. Example: `"Dana Reyes"`.
    name: String,
    /// Company. The person's organisation; empty if it is unknown. Example: `"Northwind"`.
    company: String,
    /// Link. The record's page; empty if it has none. Example: `"https://crm.example.com/#Contact/view/17"`.
    link: String,
}

impl From<Record> for CrmRecord {
    fn from(Record { source, name, company, link }: Record) -> CrmRecord {
        CrmRecord { source, name, company, link }
    }
}

impl CrmRecord {
    pub fn of_contact(contact: &Contact) -> CrmRecord {
        let company = if contact.name.is_empty() { String::new() } else { contact.company.clone() };
        let name = contact.display_name().to_owned();
        CrmRecord { source: "Phone book".to_owned(), name, company, link: String::new() }
    }
}

/// A number to look up as a test.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TestLookup {
    /// Number. In E.164, or as the tenant's people dial it. Example: `"+442079460321"`.
    pub number: String,
}

/// The result of a test lookup.
#[derive(Debug, Serialize, ToSchema)]
pub struct LookupResult {
    /// Number. The number that was looked up. Example: `"+442079460321"`.
    pub number: String,
    /// Record. `null` if the CRM does not know the number, or failed.
    pub record: Option<CrmRecord>,
    /// Error. Why the lookup failed, or `null`. Example: `"the CRM responded with 401 Unauthorized"`.
    pub error: Option<String>,
    /// Duration. The time that the lookup took, in milliseconds. Example: `120`.
    pub duration_ms: u32,
}

/// The screen pops of an extension.
#[derive(Debug, Serialize, ToSchema)]
pub struct ScreenPops {
    /// Pops. One for each outside call of the extension, at most ten.
    pub items: Vec<ScreenPop>,
    /// Enabled. Whether the tenant has a CRM with lookup, or a phone book. Example: `true`.
    pub is_enabled: bool,
}

/// An outside call of an extension, with the other party's record.
#[derive(Debug, Serialize, ToSchema)]
pub struct ScreenPop {
    /// Call. The call's ID. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    pub call: String,
    /// Inbound. Whether the other party is the caller. Example: `true`.
    pub is_inbound: bool,
    /// Answered. Whether the extension is connected. Example: `false`.
    pub is_answered: bool,
    /// Number. The other party's number, or `anonymous`. Example: `"+442079460321"`.
    pub number: String,
    /// Display name. The name that the phone shows; it may be empty. Example: `"Dana Reyes"`.
    pub name: String,
    /// Record. The CRM's record, or else the phone book's. `null` if the number is unknown.
    pub record: Option<CrmRecord>,
    /// Pending. A CRM has not responded yet; ask again. Example: `false`.
    pub is_pending: bool,
}

/// The result of an import of contacts.
#[derive(Debug, Serialize, ToSchema)]
pub struct ContactImport {
    /// Added. The number of new contacts. Example: `120`.
    pub added: u32,
    /// Updated. The number of contacts that gain a number or an e-mail address. Example: `3`.
    pub updated: u32,
    /// Unchanged. The number of entries that the phone book has already, or that the file repeats. Example: `0`.
    pub unchanged: u32,
    /// Skipped. The number of entries without a name or a number. Example: `2`.
    pub skipped: u32,
    /// Contacts. The first 20 contacts that are added or updated.
    pub contacts: Vec<Contact>,
    /// Notes. One message for each kind of omission. Example: `["contacts without a phone number are skipped: Bob"]`.
    pub notes: Vec<String>,
    /// Note messages. `notes`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub note_messages: Vec<Message>,
}
