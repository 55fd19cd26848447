//! JSON types for console sessions and two-factor authentication.

use serde::{Deserialize, Serialize};
use tandem_state::config::{Brand, UserRole};
use utoipa::ToSchema;

use crate::views::phones::ice_server::IceServerView;

/// A console session. It is valid at every node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SessionView {
    /// Session token. Send it as `Authorization: Bearer TOKEN` to any node. The example is shortened.
    /// Example: `"tandem_5f0c1d2e3a4b"`.
    pub token: String,
    /// Expires. When the session ends.
    #[schema(format = DateTime)]
    pub expires_at: String,
    /// Role. The user's role, which determines the permissions.
    pub role: UserRole,
    /// Allowed operations. The method and OpenAPI path of each operation that the role may use.
    /// Example: `["GET /v1/calls"]`.
    pub may: Vec<String>,
    /// Frozen operations. Those in `may` that are refused because the tenant is frozen. Omitted if it is not.
    /// Example: `["POST /v1/tenants/{tenant}/orders"]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub frozen: Vec<String>,
    /// E-mail address. The user's login name. Omitted if an extension's login link opened the session.
    /// Example: `"ann@example.com"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// Tenant. The user's tenant. Omitted for an operator without an extension. Example: `"acme"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant: Option<String>,
    /// Tenant's display name. Omitted if the tenant has none. Example: `"Acme Ltd"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant_display_name: Option<String>,
    /// Language. The language of the user's e-mails. Omitted if it is the tenant's. Example: `"de"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    /// Two-factor authentication. The user's login needs a code.
    #[serde(default)]
    pub second_factor: bool,
    /// Recovery codes. How many unused ones the user has. Example: `10`.
    #[serde(default)]
    pub recovery_codes: usize,
    /// Name. The user's display name. Example: `"Ann"`.
    pub name: String,
    /// Browser phone. The SIP account for the WebRTC softphone. Omitted if the user has no extension.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phone: Option<PhoneView>,
    /// Node URLs. The base URLs of all full nodes, with the responding node first. Each accepts SIP over WebSocket at
    /// `/sip` (RFC 7118). Example: `["https://n1.example.com:8080"]`.
    pub nodes: Vec<String>,
    /// SIP proxies. The host and SIP port of each full node, for phones that are set up by hand.
    /// Example: `["n1.example.com:5060"]`.
    #[serde(default)]
    pub sip_proxies: Vec<String>,
    /// Brand. The brand of the user's tenant, or else of its reseller. `null` if there is none.
    #[serde(default)]
    pub brand: Option<Brand>,
}

/// The SIP account that a browser phone registers with.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneView {
    /// Extension. The extension's number. Example: `"101"`.
    pub extension: String,
    /// SIP URI. The address of record. Example: `"sip:101@acme.example.com"`.
    pub uri: String,
    /// Authentication name. The user name for SIP digest authentication. Example: `"tok-5f0c1d2e3a4b"`.
    pub username: String,
    /// Password. The password for SIP digest authentication, valid for this session. The example is shortened.
    /// Example: `"tandem_5f0c1d2e3a4b"`.
    pub password: String,
    /// Web Push key. The VAPID key with which the browser subscribes to notifications of calls. Absent if the provider
    /// has no Web Push service. The example is shortened. Example: `"BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIg"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub push_key: Option<String>,
    /// ICE servers. The TURN servers for calls without UDP. Read the session again for fresh credentials. Absent if
    /// the node has no `[turn]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ice_servers: Vec<IceServerView>,
}

/// A new TOTP secret for two-factor authentication (RFC 6238).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SecondFactorView {
    /// Secret. The shared secret in Base32. Example: `"GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"`.
    pub secret: String,
    /// Setup URI. The secret as an `otpauth://` URI for an authenticator app.
    /// Example: `"otpauth://totp/Tandem:ann@example.com?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=Tandem"`.
    pub uri: String,
}

/// A user's new recovery codes. They are shown only once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecoveryCodesView {
    /// Codes. Each one replaces a TOTP code once. Example: `["5f0c-1d2e-3a4b-49c8-a7d6"]`.
    pub codes: Vec<String>,
}
