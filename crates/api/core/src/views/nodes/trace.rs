//! The JSON type for SIP traces.

use serde::{Deserialize, Serialize};
use tandem_state::State;
use utoipa::ToSchema;

use crate::switch::TracedMessage;
use crate::time::rfc3339;
use crate::views::{node_name, variant_name};

/// A SIP message that a node sent or received.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SipMessageView {
    /// Time. When the node sent or received the message.
    #[schema(format = DateTime)]
    pub at: String,
    /// Node. The node that sent or received the message. Example: `"n1"`.
    pub node: String,
    /// Direction. `in` if the node received the message, and `out` if it sent it. Example: `"in"`.
    pub direction: String,
    /// Transport. `udp`, `tcp`, `tls`, `ws` or `wss`. Example: `"udp"`.
    pub transport: String,
    /// Local address. The node's IP address and port. Example: `"192.0.2.1:5060"`.
    pub local: String,
    /// Remote address. The peer's IP address and port. Example: `"192.0.2.10:5060"`.
    pub remote: String,
    /// Message. The full SIP message, with credentials masked. The example shows only the first line.
    /// Example: `"INVITE sip:102@acme.example.com SIP/2.0"`.
    pub text: String,
}

impl SipMessageView {
    pub fn of(state: &State, message: &TracedMessage) -> SipMessageView {
        SipMessageView {
            at: rfc3339(message.at),
            node: node_name(state, message.node),
            direction: if message.is_sent { "out" } else { "in" }.to_owned(),
            transport: variant_name(message.flow.transport),
            local: message.flow.local.to_string(),
            remote: message.flow.remote.to_string(),
            text: message.text.clone(),
        }
    }
}
