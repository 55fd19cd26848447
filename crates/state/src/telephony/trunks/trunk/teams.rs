//! Trunks to Microsoft Teams Direct Routing, and the extensions that are Teams users.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Proxy, Trunk, TrunkPreset};
use crate::config::{Common, Extension, ValidationError, check_e164, check_name};
use crate::ids::TenantId;
use crate::tables::State;

/// Microsoft's hosts, in the order in which they are tried.
const HOSTS: [&str; 3] = ["sip", "sip2", "sip3"];
/// The networks from which Microsoft sends SIP.
const NETWORKS: [&str; 2] = ["52.112.0.0/14", "52.120.0.0/14"];
const PING_INTERVAL: Span = Span::seconds(60);

/// The link between a tenant and its Microsoft Teams organisation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DirectRouting {
    /// SBC name. The FQDN under which the organisation knows Tandem. It must resolve to the nodes, and their TLS
    /// certificate must cover it. Example: `"acme.sbc.example.com"`.
    #[n(1)]
    pub fqdn: String,
    /// Tenant. The tenant whose extensions with a `teams_number` are the organisation's users. It pays for their calls.
    /// Example: `"acme"`.
    #[n(2)]
    pub tenant: String,
}

impl Trunk {
    /// Fills in Microsoft's values where a trunk with the preset `teams` has none.
    pub(super) fn complete_teams(&mut self) {
        let Some(teams) = self.teams.as_mut().filter(|_| self.preset == Some(TrunkPreset::Teams)) else {
            return;
        };
        teams.fqdn.make_ascii_lowercase();
        if self.proxy.is_empty() && self.backup_proxies.is_empty() {
            let [first, others @ ..] =
                HOSTS.map(|host| format!("sip:{host}.pstnhub.microsoft.com:5061;transport=tls"));
            (self.proxy, self.backup_proxies) = (first, others.into());
        }
        if self.from.is_empty() {
            self.from = NETWORKS.iter().filter_map(|network| network.parse().ok()).collect();
        }
        self.options_ping.get_or_insert(PING_INTERVAL);
        self.srtp = true;
    }

    pub(super) fn check_teams(&self) -> Result<(), ValidationError> {
        let teams = match (self.teams.as_deref(), self.preset == Some(TrunkPreset::Teams)) {
            (None, false) => return Ok(()),
            (None, true) => {
                return Err(ValidationError::new(
                    "teams",
                    reason!(Required, "needs `fqdn` and `tenant` for this preset"),
                ));
            }
            (Some(_), false) => {
                return Err(ValidationError::new(
                    "preset",
                    reason!(NotApplicable, "must be `teams` for a trunk to Teams"),
                ));
            }
            (Some(teams), true) => teams,
        };
        let is_name =
            |host: Proxy<'_>| host.host == teams.fqdn && host.address().is_none() && host.host.contains('.');
        if !Proxy::parse("teams", &teams.fqdn).is_ok_and(is_name) {
            return Err(ValidationError::new(
                "teams",
                reason!(
                    BadHost as expects(example = "sbc.example.com"),
                    "needs an `fqdn` such as {example}, without a port"
                ),
            ));
        }
        check_name("teams", &teams.tenant)
            .map_err(|_| ValidationError::new("teams", reason!(BadName, "needs the name of a `tenant`")))?;
        let why = reason!(
            NotApplicable,
            "does not apply to a trunk to Teams, which carries only the calls of Teams users; remove it"
        );
        self.carrier_setting().map_or(Ok(()), |field| Err(ValidationError::new(field, why)))
    }

    /// The SBC name selects the tenant of a call from Teams, so two trunks cannot share it.
    pub(super) fn check_sbc_name(&self, state: &State) -> Result<(), ValidationError> {
        let Some(teams) = &self.teams else { return Ok(()) };
        let has_name = |other: &&Trunk| {
            other.name != self.name && other.teams.as_ref().is_some_and(|theirs| theirs.fqdn == teams.fqdn)
        };
        let Some(other) = state.index().trunks.shared().find(has_name) else { return Ok(()) };
        Err(ValidationError::new(
            "teams",
            reason!(Duplicate, "has the `fqdn` of trunk {}; choose another", other.name),
        ))
    }

    /// The first setting that only a trunk to a carrier can have.
    fn carrier_setting(&self) -> Option<&'static str> {
        let settings = [
            ("prefixes", !self.prefixes.is_empty()),
            ("brings", !self.brings.is_empty()),
            ("auth", self.auth.is_some()),
            ("channels", self.channels.is_some()),
            ("rate_deck", !self.rate_deck.is_empty()),
            ("codecs", !self.codecs.is_empty()),
            ("headers", !self.headers.is_empty()),
            ("emergency_preferred", self.emergency_preferred == Some(true)),
        ];
        settings.into_iter().find_map(|(field, is_set)| is_set.then_some(field))
    }
}

impl Extension {
    /// Validates `teams_number`, which identifies the extension in calls from Teams.
    pub(crate) fn check_teams_number(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        if self.teams_number.is_empty() {
            return Ok(());
        }
        check_e164("teams_number", &self.teams_number)?;
        match state.teams_user(tenant, &self.teams_number).filter(|other| other.number != self.number) {
            Some(other) => Err(ValidationError::new(
                "teams_number",
                reason!(Duplicate, "belongs to extension {}", other.number),
            )),
            None => Ok(()),
        }
    }
}

impl Common {
    /// A tenant's trunks to Teams.
    pub fn teams_trunks(&self, tenant: TenantId) -> impl Iterator<Item = (&Trunk, &DirectRouting)> {
        let all = self.index().trunks.shared().filter_map(|trunk| Some((trunk, trunk.teams.as_deref()?)));
        all.filter(move |(_, teams)| self.index().by_name.get(&teams.tenant) == Some(&tenant))
    }

    /// The extension that has this E.164 number in Teams.
    pub fn teams_user(&self, tenant: TenantId, number: &str) -> Option<&Extension> {
        self.all_of::<Extension>(tenant).find(|one| !number.is_empty() && one.teams_number == number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{ConfigChange, Resource, Tenant};
    use crate::fixture::{FakeEnv, configure, propose, run, started};

    fn completed(fields: &str) -> Trunk {
        let mut trunk: Trunk = serde_json::from_str(&format!(r#"{{"name":"a",{fields}}}"#)).unwrap();
        trunk.complete(None, "", &FakeEnv).unwrap();
        trunk
    }

    #[test]
    fn the_preset_has_microsofts_hosts_in_order_with_tls_srtp_and_pings() {
        let trunk = completed(r#""preset":"teams","teams":{"fqdn":"SBC.example.com","tenant":"acme"}"#);
        assert_eq!(trunk.check(), Ok(()));
        let hosts: Vec<&str> = trunk.proxies().map(|proxy| proxy.host).collect();
        assert_eq!(
            hosts,
            ["sip.pstnhub.microsoft.com", "sip2.pstnhub.microsoft.com", "sip3.pstnhub.microsoft.com"]
        );
        assert!(
            trunk.srtp && trunk.options_ping.is_some() && trunk.allows_source("52.114.7.24".parse().unwrap())
        );
        assert_eq!(trunk.teams.unwrap().fqdn, "sbc.example.com");
    }

    #[test]
    fn a_teams_trunk_reserves_its_sbc_name_and_its_tenant() {
        let trunk = completed(r#""preset":"teams","teams":{"fqdn":"sbc.example.com","tenant":"acme"}"#);
        let mut state = started().at_version(4);
        let mut accepts =
            |seq, change| run(&mut state, propose(1, seq, configure(vec![change]))).outcomes[0].is_ok();
        assert!(accepts(101, ConfigChange::put("", trunk.clone())));
        assert!(!accepts(102, ConfigChange::put("", Trunk { name: "b".into(), ..trunk })));
        assert!(!accepts(103, ConfigChange::remove::<Tenant>("acme", "acme")));
        assert!(accepts(104, ConfigChange::remove::<Trunk>("", "a")));
        assert!(accepts(105, ConfigChange::remove::<Tenant>("acme", "acme")));
    }

    #[test]
    fn an_invalid_teams_trunk_names_the_field() {
        for (fields, field) in [
            (r#""preset":"teams""#, "teams"),
            (r#""proxy":"a.example","teams":{"fqdn":"a.example","tenant":"acme"}"#, "preset"),
            (r#""preset":"teams","teams":{"fqdn":"192.0.2.1","tenant":"acme"}"#, "teams"),
            (r#""preset":"teams","teams":{"fqdn":"a.example:5061","tenant":"acme"}"#, "teams"),
            (r#""preset":"teams","teams":{"fqdn":"a.example"}"#, "teams"),
            (r#""preset":"teams","teams":{"fqdn":"a.example","tenant":"acme"},"prefixes":["+"]"#, "prefixes"),
            (
                r#""preset":"teams","teams":{"fqdn":"a.example","tenant":"acme"},"emergency_preferred":true"#,
                "emergency_preferred",
            ),
            (r#""preset":"teams","teams":{"fqdn":"a.example","tenant":"acme"},"proxy":"b.example""#, "srtp"),
        ] {
            assert_eq!(completed(fields).check().map_err(|unfit| unfit.field), Err(field), "{fields}");
        }
    }
}
