//! Gives each tenant a messaging profile of its own, because a STOP blocks every number of a profile.

use reqwest::Method;
use serde_json::{Map, Value};

use super::Telnyx;
use crate::suppliers::error::{Refusals, Result, required};
use crate::wire::text;

/// The settings that a tenant's profile takes from the supplier's.
const COPIED: [&str; 4] =
    ["webhook_url", "webhook_failover_url", "webhook_api_version", "whitelisted_destinations"];

impl Telnyx {
    /// The ID of the profile for a tenant's new numbers; empty if the supplier has no `messaging_profile`. If Telnyx
    /// refuses a further profile, the numbers get the supplier's.
    pub(super) async fn profile_of(&self, tenant: &str) -> Result<String> {
        let shared = &self.0.messaging_profile;
        if shared.is_empty() {
            return Ok(String::new());
        }
        let own =
            self.find_or_copy_profile(shared, tenant).await.unless_refused("create a messaging profile")?;
        Ok(own.unwrap_or_else(|| shared.clone()))
    }

    async fn find_or_copy_profile(&self, shared: &str, tenant: &str) -> Result<String> {
        let original = self.call(Method::GET, &format!("/messaging_profiles/{shared}")).await?;
        let name = format!("{} / {tenant}", text(&original, "/data/name"));
        let listed = self.list("/messaging_profiles", &[("filter[name]", &name)]).await?;
        if let Some(known) = listed.iter().find(|one| text(one, "/name") == name) {
            return required(known, "/id");
        }
        let copy = |field: &str| {
            let value = original.get("data")?.get(field).filter(|value| !value.is_null())?;
            Some((field.to_owned(), value.clone()))
        };
        let body: Map<String, Value> =
            COPIED.into_iter().filter_map(copy).chain([("name".into(), name.into())]).collect();
        required(&self.write(Method::POST, "/messaging_profiles", &body.into()).await?, "/data/id")
    }
}
