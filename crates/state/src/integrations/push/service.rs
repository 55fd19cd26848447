//! The provider's accounts at push notification services.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::CounterpartError;
use crate::bounds::{PARTNERS_MAX, URI_MAX};
use crate::config::credentials::{check_url, keep_secret};
use crate::config::{
    LiveField, Resource, ResourceEnv, Secret, StatField, ValidationError, check_email, check_name,
};

const WAIT: Span = Span::seconds(30);
const KEY_BYTES_MAX: usize = 8_192;

/// The kind of a push service, as phones name it in `pn-provider`: `webpush` for browsers, `apns` for Apple, or `fcm`
/// for Firebase Cloud Messaging.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum PushKind {
    #[default]
    #[n(1)]
    Webpush,
    #[n(2)]
    Apns,
    #[n(3)]
    Fcm,
}

impl PushKind {
    /// The value of `pn-provider`.
    pub fn name(self) -> &'static str {
        match self {
            PushKind::Webpush => "webpush",
            PushKind::Apns => "apns",
            PushKind::Fcm => "fcm",
        }
    }
}

/// A push service's private key in PEM and, for Web Push, its public key in base64url.
pub type PushKeys = (Secret, String);

/// A push notification service (RFC 8599), which wakes sleeping softphones for their calls. Web Push needs only a name.
/// APNs and FCM need the credentials of the app's publisher.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PushService {
    /// Name. Identifies the service. Of several services that fit a phone, the first is used. Example: `"web"`.
    #[n(1)]
    pub name: String,
    /// Kind. Default: `webpush`.
    #[n(2)]
    pub kind: PushKind,
    /// App. For APNs: the app's bundle ID, without `.voip`. For FCM: the project ID. Example: `"com.example.phone"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub app: String,
    /// Team ID. For APNs: the publisher's Apple team. Example: `"DEF123GHIJ"`.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub team_id: String,
    /// Key ID. For APNs: the ID of the signing key. Example: `"ABC123DEFG"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub key_id: String,
    /// E-mail address. For FCM: the service account's `client_email`. For Web Push, optionally: where the browsers'
    /// vendors can reach the provider. Example: `"push@example.com"`.
    #[n(6)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub email: String,
    /// Private key. A PKCS #8 key in PEM: Apple's `.p8` file, or the service account's `private_key`. For Web Push,
    /// Tandem generates it. If omitted, the stored key stays, provided that the kind and the URLs are unchanged.
    #[n(7)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub private_key: Secret,
    /// Public key. For Web Push: the VAPID key with which browsers subscribe. Tandem derives it from the private key,
    /// and ignores it in a request. Example: `"BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIg"`.
    #[n(8)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub public_key: String,
    /// API URL. For APNs and FCM. If omitted, it is Apple's or Google's production server.
    /// Example: `"https://api.sandbox.push.apple.com"`.
    #[n(9)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// Token URL. For FCM: the service account's `token_uri`. If omitted, it is Google's.
    /// Example: `"https://oauth2.googleapis.com/token"`.
    #[n(10)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub token_url: String,
    /// Wake-up time. How long a call waits for a sleeping phone to register, as a duration from `2s` to `2m`.
    /// Default: `30s`. Example: `"20s"`.
    #[n(11)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub wait: Option<Span>,
}

impl PushService {
    /// How long a call waits for a sleeping phone.
    pub fn wait_ms(&self) -> u64 {
        self.wait.unwrap_or(WAIT).0
    }

    /// Requires the identifiers that the kind needs. They become parts of URLs and headers.
    fn check_identifiers(&self) -> Result<(), ValidationError> {
        let (is_apns, is_web) = (self.kind == PushKind::Apns, self.kind == PushKind::Webpush);
        let fields = [
            ("app", &self.app, !is_web),
            ("team_id", &self.team_id, is_apns),
            ("key_id", &self.key_id, is_apns),
        ];
        for (field, text, is_required) in fields {
            if is_required && text.is_empty() {
                return Err(ValidationError::new(
                    field,
                    reason!(Required as required, "is required for the kind {}", self.kind.name()),
                ));
            }
            if text.len() > URI_MAX || !text.bytes().all(|b| b.is_ascii_alphanumeric() || b"._-".contains(&b))
            {
                return Err(ValidationError::new(
                    field,
                    reason!(BadName, "must have only letters, digits, '.', '_' and '-'"),
                ));
            }
        }
        Ok(())
    }
}

impl Resource for PushService {
    const NOUN: &'static str = "push service";
    const KEY: &'static str = "name";
    const COMPLETES_SECRETS: bool = true;
    const STATS: &'static [StatField] = &[StatField {
        name: "phones",
        description: "Phones. The number of phones that the service can wake. Example: `12`.",
        count: |state, _, name| {
            let all = state.push.bindings.values();
            let own = all.filter(|one| one.address.service == name && one.last.spec.expires > state.time);
            u32::try_from(own.count()).unwrap_or(u32::MAX)
        },
    }];
    const LIVE_FIELDS: &'static [LiveField] = &[CounterpartError::field::<Self>()];
    const LISTS_LIVE_FIELDS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = PARTNERS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        self.check_identifiers()?;
        check_url("url", &self.url)?;
        check_url("token_url", &self.token_url)?;
        if self.kind == PushKind::Fcm || !self.email.is_empty() {
            check_email("email", &self.email)?;
        }
        if self.wait.is_some_and(|wait| !(Span::seconds(2)..=Span::seconds(120)).contains(&wait)) {
            return Err(ValidationError::new(
                "wait",
                reason!(OutOfRange as out_of_range(least = "2s", most = "2m"), "must be from {least} to {most}"),
            ));
        }
        if self.private_key.is_none() || self.private_key.0.len().max(self.public_key.len()) > KEY_BYTES_MAX {
            let why = reason!(
                BadCertificate,
                "needs a PEM key of up to 8 KiB; give it again after a change of `kind` or of a URL, or export \
                with --with-secrets"
            );
            return Err(ValidationError::new("private_key", why));
        }
        Ok(())
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let is_same =
            |one: &&Self| (one.kind, &one.url, &one.token_url) == (self.kind, &self.url, &self.token_url);
        let same = former.filter(is_same);
        keep_secret(&mut self.private_key, same.map(|former| &former.private_key));
        if self.kind == PushKind::Webpush || !self.private_key.is_none() {
            let keys = edge.push_keys(self.kind, &self.private_key);
            (self.private_key, self.public_key) =
                keys.map_err(|why| ValidationError::new("private_key", reason!(BadCertificate, "{why}")))?;
        }
        Ok(())
    }
}
