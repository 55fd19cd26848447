//! SIP subscriptions for BLF, MWI and presence.

mod fields;
mod packed;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{SUBSCRIPTIONS_MAX, URI_MAX};
use crate::config::{Kind, Reference, Resource, ValidationError, check_name};
use crate::ids::ClusterTime;

pub use fields::Subscription as SubscriptionFields;
pub use packed::Subscription;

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
        self.id()
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("id", self.id())?;
        let texts = [
            self.contact(),
            self.call_id(),
            self.remote(),
            self.local(),
            self.code(),
            self.event_id(),
            self.source(),
        ];
        let fits = |text: &str| text.len() <= URI_MAX && !text.contains(['\r', '\n']);
        let routes = self.path.as_ref().map(|path| path.routes.as_slice()).unwrap_or_default();
        if texts.into_iter().all(fits) && routes.len() <= ROUTES_MAX && routes.iter().all(|route| fits(route))
        {
            Ok(())
        } else {
            Err(ValidationError::new("contact", reason!(TooLong, "or another header is too long")))
        }
    }

    fn takes_mailbox(&self, number: &str) -> bool {
        self.package == EventPackage::Messages && number != self.by()
    }

    fn refers_to(&self) -> Vec<Reference> {
        let extension = |number: &str| Reference { kind: Kind::Extension, key: number.to_owned() };
        let mut both = vec![extension(self.by()), extension(self.of())];
        both.dedup();
        both
    }
}
