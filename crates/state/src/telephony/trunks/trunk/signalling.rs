//! Where a trunk's SIP leaves the cluster, where it may go, and how fast calls may start.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Trunk, TrunkPreset, ValidationError};
use crate::ids::TenantId;
use crate::registrations::Transport;
use crate::tables::State;

const CALLS_PER_SECOND_MAX: u32 = 1_000;
const ANY: &str = "any";
const REGISTERED: &str = "registered";

/// The one socket from which a trunk's SIP leaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TrunkSource {
    /// The socket that holds the trunk's registration.
    Registered,
    /// A service address, or a node's SIP address.
    Address(IpAddr),
}

/// The hosts to which a carrier's `Record-Route` or `Contact` may send the requests of a dialog. A request for another
/// host goes to the address that the dialog came from.
///
/// - `from`: that address's host, and those in the trunk's `from`.
/// - `any`: also any other public host.
/// - `proxy`: none, as for a carrier behind NAT.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum DialogHosts {
    #[default]
    #[n(1)]
    From,
    #[n(2)]
    Any,
    #[n(3)]
    Proxy,
}

impl Trunk {
    /// `None` if each node uses its own socket.
    pub fn source(&self) -> Option<TrunkSource> {
        match self.source.as_deref().unwrap_or(self.presets_source()) {
            REGISTERED => self.registers().then_some(TrunkSource::Registered),
            other => other.parse().ok().map(TrunkSource::Address),
        }
    }

    fn presets_source(&self) -> &'static str {
        if self.preset == Some(TrunkPreset::SinglePbx) { REGISTERED } else { ANY }
    }

    /// Whether the replicated state must admit each outbound call before its INVITE leaves.
    pub fn limits_calls(&self) -> bool {
        self.channels.is_some() || self.calls_per_second.is_some()
    }

    pub(super) fn drop_presets_source(&mut self) {
        if self.source.as_deref() == Some(self.presets_source()) {
            self.source = None;
        }
    }

    pub(super) fn check_signalling(&self) -> Result<(), ValidationError> {
        if self.calls_per_second.is_some_and(|most| most > CALLS_PER_SECOND_MAX) {
            let reason = reason!(
                OutOfRange as at_most(most = CALLS_PER_SECOND_MAX),
                "must be at most {CALLS_PER_SECOND_MAX}"
            );
            return Err(ValidationError::new("calls_per_second", reason));
        }
        let has_connections =
            self.proxies().any(|proxy| proxy.transport.is_some_and(|one| one != Transport::Udp));
        let reason = match self.source.as_deref() {
            None | Some("" | ANY) => return Ok(()),
            Some(_) if self.teams.is_some() => reason!(NotApplicable, "does not apply to Microsoft Teams"),
            Some(REGISTERED) if self.registers() => return Ok(()),
            Some(REGISTERED) => reason!(
                NotApplicable,
                "is `registered`, which needs `auth.register`; without it, give the address that the carrier admits"
            ),
            Some(other) if other.parse::<IpAddr>().is_err() => {
                reason!(BadHost, "must be `any`, `registered`, or an IP address without a port")
            }
            Some(_) if has_connections => {
                reason!(BadTransport, "can be an address only with UDP; with TCP or TLS, use `registered`")
            }
            Some(_) => return Ok(()),
        };
        Err(ValidationError::new("source", reason))
    }

    /// An address that has left the cluster does not block other changes of its trunk.
    pub(super) fn check_source(&self, state: &State) -> Result<(), ValidationError> {
        let former = state.find::<Trunk>(TenantId::PROVIDER, &self.name).and_then(Trunk::source);
        match self.source().filter(|source| Some(*source) != former) {
            Some(TrunkSource::Address(address)) if state.nodes.udp_socket_at(address).is_none() => {
                Err(ValidationError::new(
                    "source",
                    reason!(
                        UnknownReference,
                        "is {address}, which is neither a service address nor the SIP address of a node with UDP"
                    ),
                ))
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::config::{Asserts, Resource};

    fn trunk(mut settings: Value) -> Trunk {
        settings["name"] = json!("carrier");
        settings.as_object_mut().unwrap().entry("proxy").or_insert(json!("sip:192.0.2.1"));
        serde_json::from_value(settings).unwrap()
    }

    fn completed(settings: Value, former: &Trunk) -> Trunk {
        let mut new = trunk(settings);
        new.keep_omitted(Some(former));
        new.drop_presets_dialect();
        new.drop_presets_source();
        new
    }

    #[test]
    fn a_source_must_be_able_to_work() {
        let auth = json!({"username": "a", "password": "b", "register": true});
        let is_valid = |settings| trunk(settings).check().is_ok();
        assert!(
            is_valid(json!({"source": "registered", "auth": auth}))
                && is_valid(json!({"source": "192.0.2.9"}))
        );
        assert!(!is_valid(json!({"source": "registered"})) && !is_valid(json!({"source": "192.0.2.9:5060"})));
        assert!(!is_valid(json!({"source": "192.0.2.9", "proxy": "sips:carrier.example"})));
        assert!(trunk(json!({"source": "192.0.2.9"})).check_source(&crate::fixture::started()).is_err());
    }

    #[test]
    fn omitted_settings_are_kept_and_defaults_remove_them() {
        let all = trunk(json!({
            "source": "192.0.2.9", "caller_in": "from", "asserts": "own", "user_phone": true,
            "from_domain": "a.example", "calls_per_second": 5, "dialog_hosts": "any",
        }));
        assert_eq!(completed(json!({}), &all), all);
        let defaults = json!({
            "source": "any", "caller_in": "pai", "asserts": "presented", "user_phone": false,
            "from_domain": "", "calls_per_second": 0, "dialog_hosts": "from",
        });
        assert_eq!(completed(defaults, &all), trunk(json!({})));
    }

    #[test]
    fn a_setting_overrides_the_preset() {
        let auth = json!({"username": "a", "password": "b", "register": true});
        let preset = trunk(json!({"preset": "single_pbx", "auth": auth}));
        assert_eq!(
            (preset.source(), preset.dialect().asserts),
            (Some(TrunkSource::Registered), Asserts::Own)
        );
        let own = completed(
            json!({"preset": "single_pbx", "auth": auth, "source": "any", "user_phone": false}),
            &preset,
        );
        assert_eq!((own.source(), own.dialect().user_phone), (None, false));
    }
}
