//! API tokens.

use serde::{Deserialize, Serialize};
use tandem_state::config::{Token, UserRole};
use tandem_state::{NodeId, State, TenantId};
use utoipa::ToSchema;

use super::tenant_name;
use crate::session::Who;
use crate::time::rfc3339;

/// A token, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TokenView {
    /// Its public name.
    pub id: String,
    /// What it may do.
    pub role: UserRole,
    /// The tenant that it is bound to.
    pub tenant: Option<String>,
    /// The extension whose user has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extension: Option<String>,
    /// The user who has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// When it was made.
    #[schema(format = DateTime)]
    pub created: String,
    /// It is good until then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub until: Option<String>,
}

/// A new token. The secret is shown here and never again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NewTokenView {
    /// Its public name.
    pub id: String,
    /// What it may do.
    pub role: UserRole,
    /// The tenant that it is bound to.
    pub tenant: Option<String>,
    /// The secret, for `Authorization: Bearer`.
    pub token: String,
    /// Of one that works once: where it is used, at this node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

impl TokenView {
    pub(crate) fn of(state: &State, owner: TenantId, token: &Token) -> TokenView {
        let (role, tenant) = speaks_for(state, owner, token);
        let known = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        let (extension, user) = (known(&token.extension), known(&token.user));
        let (created, until) = (rfc3339(token.created), token.until.map(rfc3339));
        TokenView { id: token.id.clone(), role, tenant, extension, user, created, until }
    }
}

impl NewTokenView {
    pub(crate) fn of(
        state: &State,
        here: NodeId,
        owner: TenantId,
        token: &Token,
        secret: String,
    ) -> NewTokenView {
        let (role, tenant) = speaks_for(state, owner, token);
        let node = state.nodes.records.get(&here).filter(|_| token.once);
        let url = node.map(|node| match token.device.is_empty() {
            true => format!("{}/#link={secret}", node.api_url),
            false => format!("{}/provision/{secret}/", node.api_url),
        });
        NewTokenView { id: token.id.clone(), role, tenant, token: secret, url }
    }
}

fn speaks_for(state: &State, owner: TenantId, token: &Token) -> (UserRole, Option<String>) {
    let tenant = (owner != TenantId::PROVIDER).then(|| tenant_name(state, owner));
    (Who::of(state, owner, token).role, tenant)
}
