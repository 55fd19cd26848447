//! SMS gateways: SMPP, and the HTTP APIs of Telnyx and Twilio.
//!
//! The leader runs [`serve`] for each gateway. Any node receives the [`webhook`]s of the HTTP gateways.

mod dispatch;
mod http;
mod pace;
mod sender;
mod smpp;
pub mod webhook;

use std::sync::Arc;
use std::time::Duration;

use ring::rand::{Random, SystemRandom};
use tandem_state::Counterpart;
use tandem_state::config::{SmsGateway, SmsGatewayKind};
use tandem_state::sms::SmsAction;
use tandem_state::{Outcome, Principal, TenantId};

use self::sender::{Sender, Wire};
use crate::{Egress, ErrorKind, RemoteError};

/// Sends a gateway's queue, and receives by SMPP. Returns `Ok` when the gateway's settings or the leader have changed.
pub async fn serve(egress: &Egress, gateway: &SmsGateway) -> Result<(), RemoteError> {
    let carrier = Carrier { egress: egress.clone(), gateway: gateway.clone() };
    if gateway.kind == SmsGatewayKind::Smpp {
        return smpp::serve(&carrier).await.inspect_err(|error| carrier.report(Some(&error.text)));
    }
    dispatch::run(Arc::new(Sender::new(carrier, Wire::Http))).await;
    Ok(())
}

/// A gateway, with the node's access to it and to the cluster.
#[derive(Clone)]
struct Carrier {
    egress: Egress,
    gateway: SmsGateway,
}

impl Carrier {
    /// Whether this node still leads, and the gateway still has these settings.
    fn is_current(&self) -> bool {
        let cluster = self.egress.cluster();
        cluster.is_leader()
            && cluster.view().find(TenantId::PROVIDER, &self.gateway.name) == Some(&self.gateway)
    }

    fn report(&self, error: Option<&str>) {
        self.egress.report(Counterpart::of::<SmsGateway>(TenantId::PROVIDER, &self.gateway.name), error);
    }

    /// `None` if the cluster did not confirm the command, which it may still apply.
    async fn propose(&self, action: SmsAction) -> Option<Outcome> {
        let cluster = self.egress.cluster();
        let committed = cluster.propose(Principal::Node(cluster.node_id()), None, action.into()).await;
        committed.ok().map(|committed| committed.outcome)
    }
}

/// The result of handing a message or a part to a gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Submitted {
    /// The gateway's ID.
    Accepted(String),
    /// The gateway asks for a pause.
    Throttled(Duration),
    /// The error's kind says whether the message may be submitted again.
    Failed(RemoteError),
}

impl Submitted {
    fn failed(kind: ErrorKind, why: impl Into<String>) -> Submitted {
        Submitted::Failed(RemoteError::new(kind, why))
    }
}

/// A random token that is never 0.
fn random_token() -> u64 {
    let bytes = ring::rand::generate::<[u8; 8]>(&SystemRandom::new()).map(Random::expose);
    u64::from_be_bytes(bytes.unwrap_or_default()) | 1
}

/// The string at a JSON pointer, or an empty one.
fn text<'a>(value: &'a serde_json::Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(serde_json::Value::as_str).unwrap_or_default()
}
