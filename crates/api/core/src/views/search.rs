//! The JSON types of search results.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The kind of thing that a search has found.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SearchKind {
    Tenant,
    Number,
    Extension,
    Device,
    User,
    Trunk,
    Call,
    Flow,
    Queue,
    RingGroup,
    Rota,
    Room,
    Order,
    PortOrder,
}

/// One result of a search.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SearchResultView {
    /// Kind. The type of the result. Example: `"extension"`.
    pub kind: SearchKind,
    /// Tenant. The tenant that the result belongs to. `null` for the provider's trunks and users. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Key. The name, number, MAC address, e-mail address or ID that identifies the result in its route.
    /// Example: `"101"`.
    pub key: String,
    /// Label. The text that names the result to a person. Example: `"101 Alice Archer"`.
    pub label: String,
    /// Detail. A second line of text, or empty. Example: `"acme.example"`.
    pub detail: String,
}
