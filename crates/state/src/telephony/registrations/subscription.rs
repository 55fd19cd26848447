//! SIP subscriptions for BLF, MWI and presence.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{SUBSCRIPTIONS_MAX, URI_MAX};
use crate::config::{Kind, Reference, Resource, ValidationError, check_name};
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

/// The way to a subscriber.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SubscriptionPath {
    /// The flow of the last SUBSCRIBE.
    #[n(1)]
    pub flow: super::Flow,
    /// The dialog's route set: the `Record-Route` of the first SUBSCRIBE.
    #[n(2)]
    pub routes: Vec<String>,
    /// The phone was registered over that flow, so its later registrations show where it has moved.
    #[n(3)]
    pub is_registered: bool,
}

const ROUTES_MAX: usize = 16;

/// A SIP event package: `dialog` for call state (BLF, RFC 4235), `messages` for voicemail (MWI, RFC 3842),
/// `presence` for availability (RFC 3856), or `features` for a phone's DND and forward keys (`as-feature-event`).
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
#[schema(as = Package)]
pub enum EventPackage {
    /// BLF: whether the extension is ringing or on a call (RFC 4235).
    #[default]
    #[n(1)]
    Dialog,
    /// MWI: waiting voicemail messages (RFC 3842).
    #[n(2)]
    Messages,
    /// Presence (RFC 3856).
    #[n(3)]
    Presence,
    /// The extension's DND and call forwarding, which the phone also sets (`as-feature-event`).
    #[n(130, since = 5)]
    Features,
}

impl Subscription {
    /// The expiry if the last refresh was just now.
    pub fn expiry_without_refresh(&self, now: ClusterTime) -> ClusterTime {
        match self.granted_s {
            0 => self.until,
            granted_s => self.until.min(now.plus_ms(u64::from(granted_s) * 1_000)),
        }
    }
}

impl Resource for Subscription {
    const NOUN: &'static str = "watch";
    const KEY: &'static str = "id";
    const MAX: usize = SUBSCRIPTIONS_MAX;
    const CASCADES: bool = true;

    fn key(&self) -> &str {
        &self.id
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("id", &self.id)?;
        let texts = [
            &self.contact,
            &self.call_id,
            &self.remote,
            &self.local,
            &self.code,
            &self.event_id,
            &self.source,
        ];
        let fits = |text: &&String| text.len() <= URI_MAX && !text.contains(['\r', '\n']);
        let routes = self.path.as_ref().map(|path| path.routes.as_slice()).unwrap_or_default();
        if texts.iter().all(fits) && routes.len() <= ROUTES_MAX && routes.iter().all(|route| fits(&route)) {
            Ok(())
        } else {
            Err(ValidationError::new("contact", reason!(TooLong, "or another header is too long")))
        }
    }

    fn takes_mailbox(&self, number: &str) -> bool {
        self.package == EventPackage::Messages && number != self.by
    }

    fn refers_to(&self) -> Vec<Reference> {
        let extension = |number: &String| Reference { kind: Kind::Extension, key: number.clone() };
        let mut both = vec![extension(&self.by), extension(&self.of)];
        both.dedup();
        both
    }
}
