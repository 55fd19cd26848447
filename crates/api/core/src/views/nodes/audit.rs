//! The JSON type for audit records.

use serde::{Deserialize, Serialize};
use tandem_state::State;
use tandem_state::archive::AuditRecord;
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::principal;

/// An audit record of an action, such as a change of configuration or tokens, a hang-up, or the creation of a join
/// token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditView {
    /// Time. When the action took place.
    #[schema(format = DateTime)]
    pub at: String,
    /// Principal. The author of the action: `user:<email>`, `token:<id>` or `node:<name>`. Example: `"token:admin"`.
    pub principal: String,
    /// Action. A description of the action, without secrets.
    /// Example: `"take a backup"`.
    pub action: String,
    /// Client address. Where the API request came from, also behind a trusted proxy. `null` for a node's own action.
    /// Example: `"198.51.100.7"`.
    #[serde(default)]
    pub address: Option<String>,
}

impl AuditView {
    pub fn of(state: &State, record: &AuditRecord) -> AuditView {
        let principal = principal(state, &record.principal);
        let address = record.client.map(|address| address.to_string());
        AuditView { at: rfc3339(record.at), principal, action: record.action.clone(), address }
    }
}
