//! JSON types for single sign-on.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The identity providers that the login page offers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SsoChoicesView {
    /// Identity providers. The tenant's come first, and then the provider's.
    pub providers: Vec<SsoChoiceView>,
    /// Tenants have their own. Whether any tenant has an identity provider, so that the page should ask for the tenant.
    pub tenants_have_own: bool,
}

/// An identity provider on the login page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SsoChoiceView {
    /// Tenant. The identity provider's owner. `null` for the provider. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Tenant's display name. `null` for the provider. Example: `"Acme Ltd"`.
    #[serde(default)]
    pub tenant_display_name: Option<String>,
    /// Name. The identity provider's name. Example: `"entra"`.
    pub name: String,
    /// Label. The name for the button. Example: `"Microsoft"`.
    pub label: String,
}

/// A login that has been started.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SsoStartView {
    /// Authorization URL. The browser continues here. The example is shortened.
    /// Example: `"https://id.example.com/auth?response_type=code"`.
    pub url: String,
    /// Ticket. The browser keeps it, and sends it with the callback within 15 minutes. The example is shortened.
    /// Example: `"WyJhY21lIiwiZW50cmEi"`.
    pub ticket: String,
}

/// A user who is linked to an account at an identity provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct IdentityLinkView {
    /// E-mail address. The user's login name. Example: `"ann@example.com"`.
    pub email: String,
    /// Subject. The account's `sub` at the identity provider. Example: `"248289761001"`.
    pub subject: String,
}

/// The result of testing an identity provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct IdentityProviderTestView {
    /// Error. Why the discovery document or the signing keys are unusable. `null` if both are in order.
    /// Example: `"cannot read the discovery document: the request timed out"`.
    pub error: Option<String>,
}
