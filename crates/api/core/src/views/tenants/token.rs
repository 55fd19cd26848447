//! JSON types for API tokens.

use serde::{Deserialize, Serialize};
use tandem_state::config::{Device, Token, UserRole};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use crate::password_link::console_for;
use crate::session::TokenIdentity;
use crate::time::rfc3339;
use crate::views::tenant_name;

/// An API token, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TokenView {
    /// Token ID. The token's public name. Example: `"acme-admin"`.
    pub id: String,
    /// Role. The token's permissions.
    pub role: UserRole,
    /// Tenant. The tenant that the token is restricted to. `null` for the provider's tokens. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Extension. The extension that the token belongs to, if any. Example: `"101"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extension: Option<String>,
    /// User. The e-mail address of the user that the token belongs to, if any. Example: `"ann@example.com"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// Created. When the token was created.
    #[schema(format = DateTime)]
    pub created: String,
    /// Expires. When the token expires. Omitted if it does not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub until: Option<String>,
    /// Provisioning link. The token is a tenant's provisioning link, which has no rights in the API. Omitted if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub provisioning: bool,
    /// Creator. The user who created the token, directly or with another token. Omitted if it is not known.
    /// Example: `"ann@example.com"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub creator: Option<String>,
}

/// A new API token. Its secret appears only in this response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NewTokenView {
    /// Token ID. The token's public name. Example: `"acme-admin"`.
    pub id: String,
    /// Role. The token's permissions.
    pub role: UserRole,
    /// Tenant. The tenant that the token is restricted to. `null` for the provider's tokens. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Secret. Send it as `Authorization: Bearer TOKEN`. The example is shortened. Example: `"tandem_5f0c1d2e3a4b"`.
    pub token: String,
    /// URL. The login link or provisioning URL at this node, if the token is for one.
    /// Example: `"https://n1.example.com:8080/#link=tandem_5f0c1d2e3a4b"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

impl TokenView {
    pub fn of(state: &State, owner: TenantId, token: &Token) -> TokenView {
        let (role, tenant) = role_and_tenant(state, owner, token);
        let non_empty = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        let (extension, user) = (non_empty(&token.extension), non_empty(&token.user));
        let (created, until) = (rfc3339(token.created), token.until.map(rfc3339));
        TokenView {
            id: token.id.clone(),
            role,
            tenant,
            extension,
            user,
            created,
            until,
            provisioning: token.provisioning,
            creator: non_empty(&token.creator),
        }
    }
}

impl NewTokenView {
    pub fn of(
        state: &State,
        cluster: &tandem_cluster::Cluster,
        owner: TenantId,
        token: &Token,
        secret: String,
    ) -> NewTokenView {
        let (role, tenant) = role_and_tenant(state, owner, token);
        let node = state.nodes.records().get(&cluster.node_id()).filter(|_| token.once || token.provisioning);
        // A desk phone adds the name of its file, and the mobile app does not.
        let app = state.find::<Device>(owner, &token.device).filter(|device| device.is_app());
        let file = app.map(|device| format!("{}.xml", device.mac)).unwrap_or_default();
        let url = node.map(|node| match token.is_for_phones() {
            // Acrobits' apps have a scheme of their own, and fetch the rest of the URL by HTTPS.
            true if app.is_some_and(|app| app.vendor == "acrobits") => {
                node.provisioning_url(&secret).replacen("https://", "provlinkbs://", 1) + &file
            }
            true => node.provisioning_url(&secret) + &file,
            false => format!(
                "{}/#link={secret}",
                console_for(cluster, state, &TokenIdentity::of(state, owner, token))
            ),
        });
        NewTokenView { id: token.id.clone(), role, tenant, token: secret, url }
    }
}

fn role_and_tenant(state: &State, owner: TenantId, token: &Token) -> (UserRole, Option<String>) {
    let tenant = (owner != TenantId::PROVIDER).then(|| tenant_name(state, owner));
    (TokenIdentity::of(state, owner, token).shown_role(), tenant)
}
