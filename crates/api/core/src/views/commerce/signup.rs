//! JSON types for sign-up.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use tandem_state::config::{Brand, PostalAddress};
use utoipa::ToSchema;

use crate::views::SessionView;

/// The offer of a public sign-up page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignupOfferView {
    /// Brand. The name, colour and logo of the page or of its reseller. Omitted if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brand: Option<Brand>,
    /// Currency. The ISO 4217 code of all prices. Example: `"GBP"`.
    pub currency: String,
    /// Country code. The calling code of new tenants, without `+`. Example: `"44"`.
    pub calling_code: String,
    /// Plans. The plans to choose from, cheapest first.
    pub plans: Vec<SignupPlanView>,
    /// First credit. The credit for calls that the first payment includes. Example: `"10.00"`.
    pub first_credit: String,
    /// Added tax. The rate in percent that is added to all prices. Omitted if nothing is added. Example: `"20"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub added_tax_percent: Option<String>,
    /// Terms URL. The terms of service, which the customer must accept. Omitted if there are none.
    /// Example: `"https://provider.example/terms"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terms_url: Option<String>,
    /// Probation days. A new account can call only its own country for this many days. With 0, staff decide.
    /// Example: `30`.
    pub probation_days: u32,
    /// Daily spend limit. The most that a new account's calls may cost in a day. Example: `"5.00"`.
    pub probation_daily_spend: String,
}

/// A plan on a sign-up page, at the seller's prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignupPlanView {
    /// Name. The value of `plan` in a sign-up. Example: `"office"`.
    pub name: String,
    /// Title. The name for customers. Example: `"Office"`.
    pub title: String,
    /// Description. One line about the plan, or empty. Example: `"For teams of up to 20"`.
    pub description: String,
    /// Monthly fee. The price of a whole month. Example: `"10.00"`.
    pub monthly: String,
    /// Price per extension. The monthly fee of each extension beyond the included ones. Example: `"3.00"`.
    pub per_extension: String,
    /// Included extensions. The extensions that the monthly fee covers. Example: `5`.
    pub included_extensions: u32,
    /// Free minutes. The talk time per month that costs nothing. Example: `500`.
    pub free_minutes: u32,
    /// Features. The kinds of call-flow step that the plan includes. Example: `["voicemail"]`.
    pub features: Vec<String>,
    /// Terms. When the plan is charged, how it ends, and its bundles of minutes.
    #[serde(flatten)]
    pub terms: super::catalog::PlanTermsView,
}

/// The price of a sign-up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignupQuoteView {
    /// Set-up fees. They are charged once. Example: `"5.00"`.
    pub setup: String,
    /// Monthly fees. The price of a whole month of the plan, the number and one extension. Example: `"11.50"`.
    pub monthly: String,
    /// Credit. The part of the first payment that is left for calls. Example: `"10.00"`.
    pub credit: String,
    /// Tax. The tax that the first payment adds to net prices. Example: `"5.30"`.
    pub tax: String,
    /// Total. The first payment, by card. It is zero if nothing is paid at sign-up. Example: `"31.80"`.
    pub total: String,
}

/// A request for an account.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SignupRequest {
    /// Company. The legal name, which becomes the tenant's display name, and from which its name is derived. Required.
    /// Example: `"Acme Ltd"`.
    #[n(1)]
    pub company: String,
    /// Name. The name of the first user. Required. Example: `"Ann Baker"`.
    #[n(2)]
    pub name: String,
    /// E-mail address. The login of the first user, which also gets the invoices. Required.
    /// Example: `"ann@example.com"`.
    #[n(3)]
    pub email: String,
    /// Plan. The name of one of the page's plans. Required if the page has plans. Example: `"office"`.
    #[n(4)]
    pub plan: String,
    /// Number. An available number in E.164 form. If omitted, the account starts without one.
    /// Example: `"+442079460100"`.
    #[n(5)]
    pub number: String,
    /// Address. The billing address, and the number's emergency address. Its `name` defaults to the company. Required.
    #[n(6)]
    pub address: PostalAddress,
    /// VAT ID. The company's, with its country prefix. Example: `"GB123456789"`.
    #[n(7)]
    pub vat_id: String,
    /// Accepts the terms. It must be true if the page has terms of service. Example: `true`.
    #[n(8)]
    pub accepts_terms: bool,
    /// Language. `en`, `de`, `fr` or `es`, for the tenant's e-mails, invoices and prompts. Any other text means
    /// English. Example: `"en"`.
    #[n(9)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub language: String,
}

/// A new account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignupResultView {
    /// Tenant. The new tenant's name. Example: `"acme-ltd"`.
    pub tenant: String,
    /// Session. The console session of the first user.
    pub session: SessionView,
    /// Payment. The ID of the first payment. Omitted if nothing is due. Example: `"1798318790123"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment: Option<String>,
    /// Checkout URL. The gateway's payment page. Omitted if nothing is due, or if the gateway has not answered yet; the
    /// payment then gets it later. Example: `"https://checkout.example/pay/cs_123"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checkout_url: Option<String>,
}
