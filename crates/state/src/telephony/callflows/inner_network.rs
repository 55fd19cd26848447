//! The allowlist of private networks that tenants' URLs and STIR/SHAKEN downloads may reach (SSRF protection).

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::INNER_NETWORKS_MAX;
use crate::config::{Resource, ValidationError, check_name};
use crate::trunks::trunk::Network;

const TENANTS_MAX: usize = 100;

/// The requests that may reach an inner network: those to the URLs of `tenants`, the downloads of `stir_shaken`
/// certificates, whose URLs any caller chooses, or `all` of them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum InnerPurpose {
    #[default]
    #[n(1)]
    All,
    #[n(2)]
    Tenants,
    #[n(3)]
    StirShaken,
}

/// A private network that webhooks (the `http` step) and calendar URLs may reach. Tandem refuses all other private
/// addresses, so that tenants cannot send requests into the provider's internal network.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct InnerNetwork {
    /// Network. An IPv4 or IPv6 network in CIDR notation, or a single address. Example: `"10.20.0.0/16"`.
    #[n(1)]
    pub network: String,
    /// Purpose. The requests that may reach the network. Default: `all`. If omitted, the stored value stays.
    /// Example: `"tenants"`.
    #[n(340, since = 5)]
    #[field(kept(only = |one| *one != InnerPurpose::All))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub purpose: Option<InnerPurpose>,
    /// Tenants. Opens the network only to the URLs of these tenants, up to 100. An empty list stands for all tenants.
    /// If omitted, the stored list stays. Example: `["acme"]`.
    #[n(341, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tenants: Option<Vec<String>>,
}

impl Resource for InnerNetwork {
    const NOUN: &'static str = "inner network";
    const KEY: &'static str = "network";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = INNER_NETWORKS_MAX;

    fn key(&self) -> &str {
        &self.network
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        self.network.parse::<Network>().map(drop).map_err(|why| {
            ValidationError::new("network", reason!(BadNetwork, "is invalid: {why}", was = "is odd: {why}"))
        })?;
        if self.tenants().len() > TENANTS_MAX {
            return Err(ValidationError::new(
                "tenants",
                reason!(TooMany as at_most(most = TENANTS_MAX), "has more than {TENANTS_MAX} names"),
            ));
        }
        if self.purpose == Some(InnerPurpose::StirShaken) && !self.tenants().is_empty() {
            let why = reason!(NotApplicable, "must be empty for the purpose `stir_shaken`");
            return Err(ValidationError::new("tenants", why));
        }
        self.tenants().iter().try_for_each(|name| check_name("tenants", name))
    }
}

impl InnerNetwork {
    /// The parsed network, or `None` if it is invalid.
    pub fn addresses(&self) -> Option<Network> {
        self.network.parse().ok()
    }

    pub(crate) fn tenants(&self) -> &[String] {
        self.tenants.as_deref().unwrap_or_default()
    }

    /// Whether the URLs of the tenant with this name may reach the network.
    pub(crate) fn is_open_to(&self, tenant: &str) -> bool {
        let is_listed = self.tenants().is_empty() || self.tenants().iter().any(|name| name == tenant);
        is_listed && self.purpose != Some(InnerPurpose::StirShaken)
    }

    pub(crate) fn is_open_to_stir(&self) -> bool {
        self.tenants().is_empty() && self.purpose != Some(InnerPurpose::Tenants)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::config::{ConfigChange, Tenant};
    use crate::fixture::{FakeEnv, configure, propose, run, started};
    use crate::ids::TenantId;

    fn completed(mut fields: Value, former: Option<&InnerNetwork>) -> InnerNetwork {
        fields["network"] = "10.20.0.0/16".into();
        let mut inner: InnerNetwork = serde_json::from_value(fields).unwrap();
        inner.complete(former, "", &FakeEnv).unwrap();
        inner
    }

    #[test]
    fn a_network_is_open_only_to_its_tenants_and_its_purpose() {
        for (fields, expected) in [
            (json!({}), [true, true, true]),
            (json!({"purpose": "tenants"}), [true, true, false]),
            (json!({"tenants": ["acme"]}), [true, false, false]),
            (json!({"purpose": "stir_shaken"}), [false, false, true]),
        ] {
            let inner = completed(fields, None);
            assert_eq!(
                [inner.is_open_to("acme"), inner.is_open_to("other"), inner.is_open_to_stir()],
                expected
            );
        }
        assert!(completed(json!({"purpose": "stir_shaken", "tenants": ["acme"]}), None).check().is_err());
    }

    #[test]
    fn limits_stay_until_they_are_removed_explicitly() {
        let former = completed(json!({"purpose": "tenants", "tenants": ["acme"]}), None);
        assert_eq!(completed(json!({}), Some(&former)), former);
        let opened = completed(json!({"purpose": "all", "tenants": []}), Some(&former));
        assert_eq!(opened, completed(json!({}), None));
    }

    #[test]
    fn a_later_tenant_of_the_same_name_cannot_inherit_a_network() {
        let (mut state, inner) = (started().at_version(5), completed(json!({"tenants": ["acme"]}), None));
        run(&mut state, propose(1, 101, configure(vec![ConfigChange::put("", inner)])));
        assert_eq!([1, 9].map(|id| state.common.inner_networks_of(TenantId(id)).len()), [1, 0]);
        assert!(state.common.inner_networks_of_stir().is_empty());
        let removal = configure(vec![ConfigChange::remove::<Tenant>("acme", "acme")]);
        assert!(run(&mut state, propose(1, 102, removal.clone())).outcomes[0].is_err());
        run(
            &mut state,
            propose(1, 103, configure(vec![ConfigChange::remove::<InnerNetwork>("", "10.20.0.0/16")])),
        );
        assert!(run(&mut state, propose(1, 104, removal)).outcomes[0].is_ok());
    }
}
