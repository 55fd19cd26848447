//! The TURN servers that a browser gets.

use serde::{Deserialize, Serialize};
use tandem_integrations::turn::{Turn, TurnCredentials, TurnUser};
use utoipa::ToSchema;

/// TURN servers with short-lived credentials, in the form of WebRTC's `RTCIceServer`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct IceServerView {
    /// URLs. The addresses of the servers. Example: `["turns:turn.example.net:443"]`.
    pub urls: Vec<String>,
    /// User name. It starts with the expiry in Unix seconds. Example: `"1798624800:tenant-7"`.
    pub username: String,
    /// Credential. The password for that user name. Example: `"q0Jm3Xv8R1tYc2LkPz7uWn5aB4E="`.
    pub credential: String,
}

impl IceServerView {
    /// Empty on a node without `[turn]`.
    pub fn list(turn: Option<&Turn>, user: TurnUser) -> Vec<IceServerView> {
        let Some(turn) = turn else { return Vec::new() };
        let TurnCredentials { username, password } = turn.credentials(user);
        let urls = turn.urls().iter().map(ToString::to_string).collect();
        vec![IceServerView { urls, username, credential: password }]
    }
}
