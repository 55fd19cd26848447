//! A subscription with a string for each text: the form in which it is built, encoded and shown by the API.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{EventPackage, SubscriptionPath};
use crate::ids::ClusterTime;

/// A SIP subscription (RFC 6665) of a phone to an extension's state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = Watch)]
pub struct Subscription {
    /// ID. Tandem's tag in the subscription dialog. Example: `"5f2a9c01"`.
    #[n(1)]
    pub id: String,
    /// Subscriber. The extension of the subscribing phone. Example: `"101"`.
    #[n(2)]
    pub by: String,
    /// Target. The extension whose state the phone is notified of. Example: `"102"`.
    #[n(3)]
    pub of: String,
    /// Event package. The kind of state that the phone subscribed to.
    #[n(4)]
    pub package: EventPackage,
    /// Contact. The phone's `Contact` URI. Example: `"sip:101@192.0.2.10:5060"`.
    #[n(5)]
    pub contact: String,
    /// Call-ID. The `Call-ID` of the subscription dialog. Example: `"a84b4c76e66710@192.0.2.10"`.
    #[n(6)]
    pub call_id: String,
    /// Remote party. The `From` header of the SUBSCRIBE, with its tag. Example:
    /// `"<sip:101@example.com>;tag=1928301774"`.
    #[n(7)]
    pub remote: String,
    /// Local party. The `To` header of the SUBSCRIBE, without Tandem's tag. Example: `"<sip:102@example.com>"`.
    #[n(8)]
    pub local: String,
    /// Start time. When the subscription began, in milliseconds since the Unix epoch. Example: `1767225600000`.
    #[n(9)]
    #[field(deadline)]
    #[schema(value_type = u64)]
    pub since: ClusterTime,
    /// Expiry. When the subscription ends at the latest, unless the phone refreshes it, in milliseconds since the Unix
    /// epoch. With `granted_s`, it ends that long after its last refresh. Example: `1767229200000`.
    #[n(10)]
    #[field(deadline)]
    #[schema(value_type = u64)]
    pub until: ClusterTime,
    /// Feature code. If set, the BLF key shows this code's setting instead of the call state. Example: `"*42"`.
    #[n(11, since = 2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub code: String,
    /// Event ID. The `id` parameter of the phone's `Event` header, which each NOTIFY repeats. Example: `"4"`.
    #[n(12, since = 3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub event_id: String,
    /// Source address. The IP address from which the phone subscribed. It tells phones with the same `Contact` apart.
    /// Example: `"198.51.100.7"`.
    #[n(13, since = 5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub source: String,
    /// Granted time. The seconds that each refresh is good for, or 0 if `until` is exact. Example: `3600`.
    #[n(14, since = 6)]
    pub granted_s: u32,
    /// Without one, NOTIFY requests follow a registration of the subscriber's extension.
    #[n(15, since = 7)]
    #[serde(skip)]
    pub path: Option<Box<SubscriptionPath>>,
    /// The phone reads presence only as XPIDF.
    #[n(16, since = 7)]
    #[serde(skip)]
    pub takes_xpidf: bool,
}
