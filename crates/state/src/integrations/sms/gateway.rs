//! SMS gateways: the provider's connections to carriers, and the choice of one for a message.

use base64::Engine;
use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::CounterpartError;
use crate::config::credentials::{check_secret, check_url, keep_secret};
use crate::config::{
    Common, Kind, LiveField, Reference, Resource, ResourceEnv, Secret, StatField, ValidationError,
    check_name, check_prefixes,
};
use crate::ids::TenantId;
use crate::numbers::Numbers;

/// The protocol of an SMS gateway.
///
/// - `smpp`: SMPP 3.4.
/// - `telnyx`: the Telnyx API.
/// - `twilio`: the Twilio API.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SmsGatewayKind {
    #[default]
    #[n(1)]
    Smpp,
    #[n(2)]
    Telnyx,
    #[n(3)]
    Twilio,
}

/// The form of the message IDs in an SMSC's delivery receipts.
///
/// - `same`: as in `submit_sm_resp`.
/// - `decimal`: decimal, while `submit_sm_resp` has hexadecimal IDs.
/// - `hex`: hexadecimal, while `submit_sm_resp` has decimal IDs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReceiptIds {
    #[default]
    #[n(1)]
    Same,
    #[n(2)]
    Decimal,
    #[n(3)]
    Hex,
}

/// A carrier that sends and receives SMS for the tenants' DIDs.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SmsGateway {
    /// Name. Identifies the gateway. Example: `"carrier-a"`.
    #[n(1)]
    pub name: String,
    /// Kind. The gateway's protocol.
    #[n(2)]
    pub kind: SmsGatewayKind,
    /// URL. The SMSC as `smpp://HOST:PORT`, or as `smpps://HOST:PORT` with TLS. If omitted for Telnyx or Twilio, Tandem
    /// uses the public API. Example: `"smpps://smsc.carrier.example:3550"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// Account. The SMPP system ID, or the Twilio account SID. Example: `"tandem"`.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub account: String,
    /// Secret. The SMPP password, the Telnyx API key or the Twilio auth token. If omitted, the stored secret stays,
    /// provided that the URL is unchanged.
    #[n(5)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub secret: Secret,
    /// Public URL. The address at which Telnyx or Twilio reaches Tandem's API with its webhooks. Example:
    /// `"https://pbx.example.com"`.
    #[n(6)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub public_url: String,
    /// Public key. The key that verifies Telnyx's webhooks, in Base64. Example:
    /// `"11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo="`.
    #[n(7)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub public_key: String,
    /// Senders. The prefixes of the DIDs that send through this gateway. If omitted, all DIDs do. Example: `["+447"]`.
    #[n(8)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub senders: Vec<String>,
    /// Number supplier. If set, only this supplier's DIDs send through the gateway. Example: `"telnyx"`.
    #[n(9)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub supplier: String,
    /// Destinations. The prefixes of the numbers that the gateway reaches. If omitted, it reaches all. Example:
    /// `["+44"]`.
    #[n(10)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub prefixes: Vec<String>,
    /// Requests per second. The most parts (SMPP) or messages (HTTP) that Tandem submits in a second, 1 to 1,000.
    /// Example: `10`.
    #[n(11)]
    pub per_second: u32,
    /// Window. The most submissions that await a response at once, 1 to 100. Example: `10`.
    #[n(12)]
    pub window: u32,
    /// System type. The SMPP `system_type`, if the carrier requires one. Example: `"VMA"`.
    #[n(13)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub system_type: String,
    /// Keepalive interval. The seconds between SMPP `enquire_link` requests, 1 to 3,600. Example: `30`.
    #[n(14)]
    pub enquire_link_s: u32,
    /// Receipt IDs. The form of the message IDs in the text of SMPP delivery receipts.
    #[n(15)]
    pub receipt_ids: ReceiptIds,
    /// CA certificate. The PEM certificate that signs the SMSC's, for `smpps`. If omitted, the system's CA certificates
    /// apply. Example: `"-----BEGIN CERTIFICATE-----…"`.
    #[n(16)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub ca: String,
}

impl Default for SmsGateway {
    fn default() -> SmsGateway {
        let [name, url, account, public_url, public_key, supplier, system_type, ca] = Default::default();
        let (kind, secret, senders, prefixes, receipt_ids) = Default::default();
        SmsGateway {
            name,
            kind,
            url,
            account,
            secret,
            public_url,
            public_key,
            senders,
            supplier,
            prefixes,
            per_second: 10,
            window: 10,
            system_type,
            enquire_link_s: 30,
            receipt_ids,
            ca,
        }
    }
}

impl SmsGateway {
    /// The SMSC's host and port, and whether it uses TLS.
    pub fn smsc(&self) -> Option<(&str, u16, bool)> {
        let (scheme, rest) = self.url.split_once("://")?;
        let (host, port) = rest.trim_end_matches('/').rsplit_once(':')?;
        let (host, port) = (host.trim_matches(['[', ']']), port.parse().ok().filter(|port| *port > 0)?);
        let is_host = (1..=253).contains(&host.len())
            && host.bytes().all(|b| b.is_ascii_alphanumeric() || b".-_:".contains(&b));
        (is_host && matches!(scheme, "smpp" | "smpps")).then_some((host, port, scheme == "smpps"))
    }

    /// The URL for an HTTP gateway's webhooks.
    pub fn webhook_url(&self) -> Option<String> {
        let base = self.public_url.trim_end_matches('/');
        (self.kind != SmsGatewayKind::Smpp).then(|| format!("{base}/v1/sms-gateways/{}/webhook", self.name))
    }

    /// The Ed25519 key of Telnyx's webhooks.
    pub fn verifying_key(&self) -> Option<Vec<u8>> {
        base64::engine::general_purpose::STANDARD.decode(&self.public_key).ok().filter(|key| key.len() == 32)
    }

    fn check_smpp(&self) -> Result<(), ValidationError> {
        let is_plain = |text: &str| text.len() <= 64 && text.bytes().all(|b| b.is_ascii_graphic());
        ensure(
            self.smsc().is_some(),
            "url",
            reason!(BadUrl, "must be smpp://HOST:PORT, or smpps://HOST:PORT for TLS"),
        )?;
        let has_account = !self.account.is_empty() && is_plain(&self.account);
        ensure(
            has_account,
            "account",
            reason!(
                BadFormat as bad_name(most = 64),
                "must be the system ID: 1 to {most} ASCII characters without spaces"
            ),
        )?;
        ensure(
            is_plain(&self.system_type),
            "system_type",
            reason!(BadFormat as bad_name(most = 64), "must be at most {most} ASCII characters without spaces"),
        )?;
        let is_pem = self.ca.len() <= 16_384 && self.ca.contains("-----BEGIN CERTIFICATE-----");
        ensure(
            self.ca.is_empty() || is_pem,
            "ca",
            reason!(
                BadCertificate as too_large(most = 16, unit = "KB"),
                "must be a PEM certificate of at most {most} {unit}"
            ),
        )
    }

    fn check_http(&self) -> Result<(), ValidationError> {
        check_url("url", &self.url)?;
        check_url("public_url", &self.public_url)?;
        let is_base = !self.public_url.is_empty() && !self.public_url.contains(['?', '#']);
        ensure(
            is_base,
            "public_url",
            reason!(BadUrl, "must be the address at which the carrier reaches Tandem's API"),
        )?;
        if self.kind == SmsGatewayKind::Twilio {
            return check_name("account", &self.account);
        }
        let why = reason!(BadCertificate, "must be the public key of the Telnyx account: 32 bytes in Base64");
        ensure(self.verifying_key().is_some(), "public_key", why)
    }
}

fn ensure(holds: bool, field: &'static str, why: Reason) -> Result<(), ValidationError> {
    if holds { Ok(()) } else { Err(ValidationError::new(field, why)) }
}

impl Resource for SmsGateway {
    const NOUN: &'static str = "SMS gateway";
    const KEY: &'static str = "name";
    const COMPLETES_SECRETS: bool = true;
    const STATS: &'static [StatField] = &[StatField {
        name: "queued",
        description: "Queued messages. The messages that the gateway has not accepted yet. Example: `0`.",
        count: |state, _, name| {
            u32::try_from(state.sms.queued(name, TenantId(0)).count()).unwrap_or(u32::MAX)
        },
    }];
    const LIVE_FIELDS: &'static [LiveField] = &[CounterpartError::field::<Self>()];
    const LISTS_LIVE_FIELDS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = 100;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if self.kind == SmsGatewayKind::Smpp { self.check_smpp() } else { self.check_http() }?;
        check_secret("secret", &self.secret)?;
        check_prefixes(&self.senders).map_err(|error| ValidationError::new("senders", error.why))?;
        check_prefixes(&self.prefixes)?;
        ensure(
            (1..=1_000).contains(&self.per_second),
            "per_second",
            reason!(OutOfRange as out_of_range(least = 1, most = 1000), "must be {least} to {most}"),
        )?;
        ensure(
            (1..=100).contains(&self.window),
            "window",
            reason!(OutOfRange as out_of_range(least = 1, most = 100), "must be {least} to {most}"),
        )?;
        ensure(
            (1..=3_600).contains(&self.enquire_link_s),
            "enquire_link_s",
            reason!(OutOfRange as out_of_range(least = 1, most = 3600), "must be {least} to {most}"),
        )
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let same = former.filter(|former| (former.kind, &former.url) == (self.kind, &self.url));
        keep_secret(&mut self.secret, same.map(|former| &former.secret));
        Ok(())
    }

    fn refers_to(&self) -> Vec<Reference> {
        Reference::unless_empty(Kind::NumberSupplier, &self.supplier).collect()
    }
}

/// The gateway for a message. One that names the DID's supplier wins, then the longest sender prefix, then the
/// longest destination prefix, then the first name.
pub(super) fn sms_gateway_for<'a>(
    common: &'a Common,
    numbers: &'a Numbers,
    did: &str,
    remote: &str,
) -> Option<&'a SmsGateway> {
    let supplier = numbers.held().get(did).map_or("", |held| &held.supplier);
    let rank = |gateway: &SmsGateway| {
        let lengths = (longest(&gateway.senders, did)?, longest(&gateway.prefixes, remote)?);
        let is_named = !gateway.supplier.is_empty();
        (!is_named || gateway.supplier == supplier).then_some(std::cmp::Reverse((is_named, lengths)))
    };
    let ranked = common.all_of(TenantId::PROVIDER).filter_map(|gateway| Some((rank(gateway)?, gateway)));
    ranked.min_by_key(|(rank, _)| *rank).map(|(_, gateway)| gateway)
}

/// The length of the longest matching prefix. An empty list matches every number.
fn longest(prefixes: &[String], number: &str) -> Option<usize> {
    let matching = prefixes.iter().filter(|prefix| number.starts_with(*prefix)).map(String::len);
    matching.max().or(prefixes.is_empty().then_some(0))
}
