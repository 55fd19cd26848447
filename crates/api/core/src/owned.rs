//! The path of a resource that a tenant or the provider owns, for routes that exist under both.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use serde::Deserialize;
use tandem_state::TenantId;
use tandem_state::config::ResourceTable;

use crate::api::Api;
use crate::problem::Problem;
use crate::query::Path;
use crate::session::Session;

/// The parameters of `/v1/tenants/{tenant}/LIST/{key}/…` or `/v1/LIST/{key}/…`.
#[derive(Debug, Deserialize)]
pub struct OwnedPath {
    tenant: Option<String>,
    pub key: String,
    /// A user's address, on the routes that have one.
    #[serde(default)]
    pub email: String,
}

impl FromRequestParts<Api> for OwnedPath {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        Path::<OwnedPath>::from_request_parts(parts, api).await.map(|path| path.0)
    }
}

impl OwnedPath {
    /// Checks access, and returns the resource with its owner.
    pub fn find<'a, T: ResourceTable>(&self, session: &'a Session) -> Result<(TenantId, &'a T), Problem> {
        let owner = match &self.tenant {
            Some(tenant) => session.tenant(tenant)?.0,
            None => session.require_operator().map(|()| TenantId::PROVIDER)?,
        };
        let found = session.view.find::<T>(owner, &self.key);
        Ok((owner, found.ok_or_else(|| Problem::not_found(format!("no {} {}", T::NOUN, self.key)))?))
    }
}
