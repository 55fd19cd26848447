//! The extension resource: a SIP account with its credentials, caller ID and calling features (DND, call forwarding,
//! call waiting, blocklist, speed dial, hot desking).

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tandem_callflow::reason;
use tandem_callflow::step::OpeningHours;
use tandem_encoding::{DecodeError, Reader, Record, Shape, Writer};
use utoipa::ToSchema;

use crate::bounds::DISPLAY_NAME_MAX;
use crate::calls::DtmfFallback;
use crate::config::{
    Calendar, Forward, Kind, LiveField, NumberTarget, Pbx, QuietHours, RecordingMode, Reference, Resource,
    ResourceEnv, Secret, StatField, ValidationError, check_e164, check_email, check_name, is_number,
};
use crate::emergency::location::Location;
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::class::NumberClass;
use crate::tables::State;

/// An extension: a SIP account in a tenant, with its calling features. A new extension needs `password`,
/// `password_digest` or `logins`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Extension {
    /// Extension number. 1 to 15 digits, unique in the tenant. It is also the SIP user name. Example: `"101"`.
    #[n(1)]
    pub number: String,
    /// Display name. The caller name that other parties see, up to 128 bytes. Example: `"Ann"`.
    #[n(2)]
    #[field(support, personal)]
    pub name: String,
    /// Password digests. The HA1 digests against which Tandem checks the SIP password. Give them in place of
    /// `password`, for example when you import an export.
    #[n(3)]
    #[field(digest)]
    #[serde(rename = "password_digest", skip_serializing_if = "Digests::is_none")]
    #[schema(write_only)]
    pub secret: Digests,
    /// Caller ID. The E.164 number that outbound calls present. If empty, Tandem uses the oldest DID that routes to the
    /// extension, or else the tenant's main number. A tenant can set only one of its DIDs, or a number that the provider
    /// has set on one of its extensions. Example: `"+442079460101"`.
    #[n(4)]
    #[field(dialled = Identity)]
    pub caller_id: String,
    /// SIP password. At least 10 characters and at most 256 bytes; common passwords are refused. Tandem stores only its
    /// digests. If omitted, an existing extension keeps its password. Changing it removes the extension's
    /// registrations. With `logins`, their registrations stay, and an empty string removes the password.
    #[n(5)]
    #[field(secret)]
    #[serde(skip_serializing_if = "PlainPassword::is_none")]
    #[schema(write_only)]
    pub password: PlainPassword,
    /// Further logins. Up to 10 SIP logins with their own user names, realms and passwords, such as the phones had at
    /// another system. Changing or removing one removes its registrations. If omitted, an existing extension keeps its
    /// logins. Example: `[{"username":"T2_101","realm":"asterisk","password":"plum-kettle-47"}]`.
    #[n(210, since = 5)]
    #[field(private, kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub logins: Option<Vec<crate::config::SipLogin>>,
    /// Digest algorithm. Set `md5` for phones that fail when a challenge also offers SHA-256. If omitted, Tandem offers
    /// SHA-256 and MD5.
    #[n(6)]
    pub auth: Option<DigestRestriction>,
    /// Concurrent call limit. How many calls the extension can place at once. If omitted, the limit is 10, or for a PBX
    /// its channel limit. Example: `4`.
    #[n(7, since = 2)]
    pub calls: Option<u32>,
    /// E-mail address. Tandem sends the extension's voicemail and faxes to this address, and keeps them in the mailbox
    /// too. If empty, no e-mail is sent. Example: `"ann@example.com"`.
    #[n(8)]
    #[field(personal)]
    pub email: String,
    /// Pickup group. Extensions in the same group can answer each other's ringing calls with `*8`. Up to 63 letters,
    /// digits, `.`, `_` and `-`. If empty, the extension is in no group. Example: `"sales"`.
    #[n(9)]
    #[field(support)]
    pub group: String,
    /// PBX trunk. Makes the extension a SIP trunk to a customer's PBX instead of a phone. Only an operator can set or
    /// change it.
    #[n(10, since = 2)]
    #[field(dialled(inside))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pbx: Option<Box<Pbx>>,
    /// Offer SRTP. Tandem offers SRTP with SDES keys when it calls the extension's phones. An SRTP offer from a phone
    /// is answered with SRTP regardless of this setting.
    #[n(11, since = 2)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub srtp: bool,
    /// Do not disturb. The extension's phones do not ring (DND). Calls follow `forward.busy` if that is set.
    #[n(12, since = 2)]
    #[field(support)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub do_not_disturb: bool,
    /// Call forwarding. Where the extension's calls go: always, when busy, on no answer, or when unreachable. If
    /// omitted, calls are not forwarded.
    #[n(13, since = 2)]
    #[field(private, support(internal), personal, dialled(inside))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forward: Option<Box<Forward>>,
    /// Call recording. Selects the calls of the extension that are recorded. Requires the tenant's `recording` quota.
    /// If omitted, the mode is `on_demand`.
    #[n(14, since = 2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<RecordingMode>,
    /// Blocked callers. Up to 200 caller numbers whose calls are rejected. The entry `anonymous` rejects all callers
    /// that present no number. Example: `["anonymous","+442079460999"]`.
    #[n(15, since = 2)]
    #[field(private, support, personal, dialled = Identity)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub refuses: Vec<String>,
    /// Disable call waiting. A second call gets 486 Busy Here.
    #[n(16, since = 2)]
    #[field(support)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub one_call: bool,
    /// Allowed number classes. Narrows the classes of PSTN numbers that the tenant may call. If omitted, all of the
    /// tenant's classes are allowed; an empty list bars all PSTN calls. Emergency calls are always allowed.
    #[n(17, since = 2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow: Option<Vec<NumberClass>>,
    /// Call barring. Up to 200 rules, each `permit` or `deny` and a pattern as in an outbound rule. A PSTN number is
    /// compared in E.164 form, and an internal one as it is. The first match decides, and without one the call is
    /// permitted. `allow` applies too. If omitted, an existing extension keeps its rules; an empty list removes them.
    /// Example: `["deny +447.","permit +44.","deny +."]`.
    #[n(211, since = 6)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub call_barring: Option<Vec<String>>,
    /// Speed dials. Maps keys of one or two digits to numbers. The user dials `*7` followed by the key.
    /// Example: `{"1":"102","20":"+442079460123"}`.
    #[n(18, since = 2)]
    #[field(private, support(internal), personal, dialled = Destination)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub speed_dials: BTreeMap<String, String>,
    /// PIN. 4 to 12 digits that the user enters for hot desking, for voicemail, and with `asks_pin` for calls. If
    /// omitted, an existing extension keeps its PIN; an empty string removes it. A new PIN clears a lockout.
    /// Example: `"4711"`.
    #[n(19, since = 2)]
    #[field(secret, kept(even_empty))]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(write_only, value_type = Option<String>)]
    pub pin: Option<Secret>,
    /// PIN for outbound calls. Tandem asks for `pin` before each PSTN call from the extension's phones. Emergency calls
    /// and hot-desk users are exempt.
    #[n(20, since = 2)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub asks_pin: bool,
    /// Hot-desk guest. The extension whose user is logged in at this extension's phones. These phones place calls as
    /// the guest, and also ring for the guest's calls. If empty, no guest is logged in. Example: `"102"`.
    #[n(21, since = 2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub guest: String,
    /// Calendar. While this calendar shows a busy event, the extension is treated as in do not disturb. If omitted, no
    /// calendar is read.
    #[n(22, since = 2)]
    #[field(for_admins, private, personal, dialled(inside))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub calendar: Option<Box<Calendar>>,
    /// The end of the current busy period in the calendar.
    #[n(23, since = 2)]
    #[serde(skip)]
    #[calendar_date]
    pub busy_until: ClusterTime,
    /// Calls from the extension's own phones that failed to give its PIN.
    #[n(24, since = 2)]
    #[serde(skip)]
    pub pin_failures: crate::tenants::PinFailures,
    /// Calls from other phones that failed to give its PIN. They count separately, so that they cannot lock out the
    /// extension's own phones.
    #[n(25, since = 2)]
    #[serde(skip)]
    pub remote_pin_failures: crate::tenants::PinFailures,
    /// Location. Where the extension's phones are, for emergency calls, unless a phone's device or network says
    /// otherwise. If omitted, an existing extension keeps its location; an empty string removes it.
    /// Example: `"leeds"`.
    #[n(40, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Teams number. The user's E.164 phone number in Microsoft Teams. The extension's calls also ring Teams, and calls
    /// from that user count as the extension's. It needs a trunk with the preset `teams` for the tenant.
    /// Example: `"+442079460101"`.
    #[n(31, since = 4)]
    #[field(personal)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub teams_number: String,
    /// Mobile number. The E.164 number to which a handover moves the extension's live call. The extension pays for the
    /// call to it. If empty, the extension has no handover. Example: `"+447700900101"`.
    #[n(30, since = 4)]
    #[field(private, personal)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub mobile: String,
    /// Also ring the mobile. `mobile` rings with the extension's phones, and accepts a call with 1. If omitted, the
    /// setting is kept.
    #[n(212, since = 6)]
    #[field(private, kept(in_prepare), personal)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ring_mobile: Option<bool>,
    /// Mobile hours. Up to 20 periods in the tenant's time zone to which `ring_mobile` is limited. If omitted, they are
    /// kept; with an empty list, the mobile always rings. Example: `["Mon-Fri 08:00-18:00"]`.
    #[n(213, since = 6)]
    #[field(private, kept, personal)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>)]
    pub mobile_hours: Option<Vec<OpeningHours>>,
    /// Forward exceptions. Up to 200 numbers whose calls and transfers ring the extension in spite of an `always`
    /// forward. The entry `internal` exempts all extensions from `forward.always`. If omitted, they are kept; an empty
    /// list removes them. Example: `["102"]`.
    #[n(214, since = 6)]
    #[field(private, kept, personal, dialled = Identity)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forward_except: Option<Vec<String>>,
    /// Forwards for internal callers. Each one that is set takes the place of that in `forward` when an extension
    /// calls. If omitted, they are kept; an empty object removes them.
    #[n(215, since = 6)]
    #[field(private, kept, support(internal), personal, dialled(inside))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forward_internal: Option<Box<Forward>>,
    /// DTMF fallback. How Tandem sends DTMF if RFC 4733 events are not negotiated: `info`, which is the default, or
    /// `inband` for a phone that accepts SIP INFO but ignores it. If omitted, an existing extension keeps its setting.
    /// Example: `"inband"`.
    #[n(60, since = 5)]
    #[field(kept(only = |mode| *mode != DtmfFallback::Info), support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dtmf_fallback: Option<DtmfFallback>,
    /// Voicemail. The settings of the extension's mailbox. If omitted, an existing extension keeps them; an empty object
    /// removes them.
    #[n(100, since = 5)]
    #[field(private, kept, personal, dialled(inside))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub voicemail: Option<Box<crate::config::MailboxSettings>>,
    /// Wrong PINs that PSTN callers have entered for its mailbox.
    #[n(101, since = 5)]
    #[serde(skip)]
    pub external_pin_failures: crate::tenants::PinFailures,
    /// Unlisted. The step `directory` (dial-by-name) does not offer the extension. A caller who knows its number can
    /// still dial it from a menu. If omitted, an existing extension keeps its setting.
    #[n(150, since = 5)]
    #[field(kept, support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unlisted: Option<bool>,
    /// Allowed networks. Up to 100 networks from which its phones may register and call. An emergency call passes
    /// from anywhere. The list replaces the tenant's, unless it is empty. If omitted, the stored list stays. Example: `["198.51.100.0/24"]`.
    #[n(270, since = 7)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>)]
    pub allowed_networks: Option<Vec<crate::config::Network>>,
    /// For each forward, what a phone's key or code has replaced: voicemail while the user's target is on, and that
    /// target while it is off. Any other change of `forward` clears it.
    #[n(271, since = 7)]
    #[serde(skip)]
    pub former_forward: Option<Box<Forward>>,
    /// Quiet hours. The extension takes calls as in DND during these hours. If omitted, they are kept; an empty object
    /// removes them.
    #[n(272, since = 7)]
    #[field(private, kept(only = |quiet| **quiet != QuietHours::default()), support, personal, dialled(inside))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quiet_hours: Option<Box<QuietHours>>,
}

/// The entry in [`Extension::refuses`] that matches callers without a number.
pub const ANONYMOUS: &str = "anonymous";

/// Maximum length of an extension's blocklist.
const BLOCKLIST_MAX: usize = 200;

impl Extension {
    /// Whether DND applies to a call from `from`, by the setting or by the calendar. The calendar's `except` list
    /// overrides only the calendar.
    pub fn is_dnd(&self, now: ClusterTime, from: &str) -> bool {
        let is_exempt = |calendar: &Calendar| calendar.except.iter().any(|number| number == from);
        let is_busy = || self.busy_until > now && !self.calendar.as_deref().is_none_or(is_exempt);
        self.do_not_disturb || is_busy()
    }

    /// Whether `other` has the same settings, and only another result of reading the calendar.
    pub(crate) fn differs_only_by_calendar(&self, other: &Extension) -> bool {
        let Some((own, new)) = self.calendar.as_deref().zip(other.calendar.as_deref()) else { return false };
        let calendar = Some(Box::new(Calendar { error: new.error.clone(), ..own.clone() }));
        Extension { busy_until: other.busy_until, calendar, ..self.clone() } == *other
    }

    /// The PIN, or an empty string if there is none.
    pub fn pin(&self) -> &str {
        self.pin.as_ref().map(|pin| pin.0.as_str()).unwrap_or_default()
    }

    /// Whether the blocklist rejects this caller.
    pub fn refuses(&self, from: &str) -> bool {
        // Some callers present `unavailable` or `restricted` instead of `anonymous`.
        let from = if from.bytes().any(|byte| byte.is_ascii_digit()) { from } else { ANONYMOUS };
        self.refuses.iter().any(|refused| refused == from)
    }
}

/// Restricts the digest algorithms that Tandem offers in a challenge. The only value is `md5`, which offers MD5 (RFC
/// 3261) without SHA-256.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = Auth)]
pub enum DigestRestriction {
    /// MD5 only (RFC 3261).
    #[n(1)]
    Md5,
}

/// The HA1 digests of a SIP password: hashes of `number:domain:password` (RFC 8760). They are valid for only one SIP
/// domain.
#[derive(Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Digests {
    /// MD5 digest. 32 lower-case hexadecimal digits, for phones that do not support SHA-256. May be empty if `sha256`
    /// is given. Example: `"5ebe2294ecd0e0f08eab7690d2a6ee69"`.
    #[n(1)]
    #[serde(default)]
    pub md5: String,
    /// SHA-256 digest. 64 lower-case hexadecimal digits. May be empty if `md5` is given.
    /// Example: `"2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b"`.
    #[n(2)]
    #[serde(default)]
    pub sha256: String,
}

/// A password in plain text. Tandem hashes it on receipt, and never stores or logs it. Example: `"plum-kettle-47"`.
#[derive(Clone, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
#[schema(as = Clear)]
pub struct PlainPassword(pub Option<String>);

impl Resource for Extension {
    const NOUN: &'static str = "extension";
    const KEY: &'static str = "number";
    const STATS: &'static [StatField] = &[StatField {
        name: "registrations",
        description: "Registrations. The number of contacts that are currently registered. Example: `2`.",
        count: |state, tenant, number| {
            u32::try_from(state.registrations.bindings_of(tenant, number).count()).unwrap_or(u32::MAX)
        },
    }];
    const LIVE_FIELDS: &'static [LiveField] = &[
        crate::emergency::Whereabouts::FIELD,
        LiveField {
            name: "busy_until",
            description: "Busy until. The end of the calendar's busy period, or null. \
                Example: `\"2026-12-24T10:00:00Z\"`.",
            value: busy_until,
        },
        LiveField {
            name: "calendar_error",
            description: "Calendar error. Why the calendar cannot be read, or null. \
            Example: `\"the calendar file is incomplete\"`.",
            value: calendar_error,
        },
    ];
    const HAS_CALLS: bool = true;
    const CLAIM: &'static str = "address";

    fn key(&self) -> &str {
        &self.number
    }

    fn check(&self) -> Result<(), ValidationError> {
        if !(1..=15).contains(&self.number.len()) || !self.number.bytes().all(|b| b.is_ascii_digit()) {
            return Err(ValidationError::new(
                "number",
                reason!(BadNumber as digits_between(least = 1, most = 15), "is not {least} to {most} digits"),
            ));
        }
        crate::registrations::networks::check(self.allowed_networks.as_deref())?;
        if self.name.len() > DISPLAY_NAME_MAX {
            return Err(ValidationError::new(
                "name",
                reason!(TooLong as too_long(most = DISPLAY_NAME_MAX), "is longer than {DISPLAY_NAME_MAX} bytes"),
            ));
        }
        if self.name.chars().any(char::is_control) {
            return Err(ValidationError::new(
                "name",
                reason!(BadFormat as control_character, "has a control character"),
            ));
        }
        if !self.caller_id.is_empty() {
            check_e164("caller_id", &self.caller_id)?;
        }
        if !self.mobile.is_empty() {
            check_e164("mobile", &self.mobile)?;
        }
        let is_caller = |text: &String| text == ANONYMOUS || is_number(text);
        if self.refuses.len() > BLOCKLIST_MAX || !self.refuses.iter().all(is_caller) {
            return Err(ValidationError::new(
                "refuses",
                reason!(
                    BadList as bad_numbers(most = BLOCKLIST_MAX),
                    "is not a list of up to {BLOCKLIST_MAX} numbers, or `anonymous`",
                    was = "is no list of up to {BLOCKLIST_MAX} numbers, or `anonymous`"
                ),
            ));
        }
        let is_key = |key: &str| (1..=2).contains(&key.len()) && key.bytes().all(|b| b.is_ascii_digit());
        if !self.speed_dials.iter().all(|(key, number)| is_key(key) && is_number(number)) {
            return Err(ValidationError::new(
                "speed_dials",
                reason!(
                    BadList as bad_speed_key,
                    "must map codes of one or two digits to numbers",
                    was = "has something else than numbers by one or two digits"
                ),
            ));
        }
        if !self.email.is_empty() {
            check_email("email", &self.email)?;
        }
        if !self.group.is_empty() {
            check_name("group", &self.group)?;
        }
        let pin = self.pin();
        let is_pin = (4..=12).contains(&pin.len()) && pin.bytes().all(|b| b.is_ascii_digit());
        if !pin.is_empty() && !is_pin {
            return Err(ValidationError::new(
                "pin",
                reason!(BadFormat as digits_between(least = 4, most = 12), "is not {least} to {most} digits"),
            ));
        }
        if self.asks_pin && pin.is_empty() {
            return Err(ValidationError::new(
                "asks_pin",
                reason!(Required as needs_pin, "requires a `pin`", was = "wants a `pin`"),
            ));
        }
        self.call_barring.as_deref().map_or(Ok(()), crate::numbers::barring::check)?;
        self.check_reach()?;
        self.check_mailbox()?;
        self.quiet_hours.as_deref().map_or(Ok(()), QuietHours::check)?;
        self.calendar.as_deref().map_or(Ok(()), Calendar::check)?;
        self.pbx.as_deref().map_or(Ok(()), Pbx::check)?;
        self.forward.as_deref().map_or(Ok(()), |forward| forward.check(&self.number))?;
        self.check_passwords()
    }

    fn prepare(
        &mut self,
        former: Option<&Extension>,
        domain: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        self.complete_reach(former);
        let same_forward = former.filter(|former| former.forward == self.forward);
        self.former_forward = self.former_forward.take().or_else(|| same_forward?.former_forward.clone());
        if let Some(pbx) = &mut self.pbx {
            **pbx = pbx.keeping_networks(former.and_then(|former| former.pbx.as_deref()));
            pbx.address =
                pbx.static_address().map_or_else(|| pbx.address.clone(), |address| address.to_string());
        }
        if let Some(calendar) = &mut self.calendar {
            let former = former.and_then(|former| former.calendar.as_deref());
            calendar.complete(former);
        }
        if let Some(former) = former {
            let url = |one: &Extension| one.calendar.as_deref().map(|calendar| calendar.source().to_owned());
            let is_same = url(self).is_none_or(|now| url(former) == Some(now));
            self.busy_until = if is_same { former.busy_until } else { ClusterTime(0) };
        }
        self.complete_passwords(former, domain, edge)
    }

    fn keep_runtime_fields(&mut self, former: &Extension) {
        // A new PIN clears the lockout.
        if self.pin == former.pin {
            (self.pin_failures, self.remote_pin_failures) = (former.pin_failures, former.remote_pin_failures);
            self.external_pin_failures = former.external_pin_failures;
        }
    }

    fn refers_to(&self) -> Vec<Reference> {
        let guest = Some(&self.guest).filter(|guest| !guest.is_empty());
        let guest = guest.map(|key| Reference { kind: Kind::Extension, key: key.clone() });
        let holidays = self.quiet_hours.iter().flat_map(|quiet| quiet.refers_to());
        guest.into_iter().chain(Location::reference(self.location.as_deref())).chain(holidays).collect()
    }

    fn claim(&self) -> Option<&str> {
        self.pbx.as_deref().map(|pbx| pbx.address.as_str()).filter(|address| !address.is_empty())
    }

    fn source_networks(&self) -> &[crate::config::Network] {
        self.pbx.as_deref().map(Pbx::source_networks).unwrap_or_default()
    }

    /// Only the provider decides which addresses can call without a password, and on how many channels.
    fn needs_operator(&self, former: Option<&Extension>) -> bool {
        self.changes_pbx(former)
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        self.check_teams_number(state, tenant)?;
        crate::trunks::sources::check_pbx(state, tenant, self)?;
        crate::trunks::sources::check_pbx_is_no_node(state, tenant, self)?;
        self.check_reception(state, tenant)?;
        let other = self.pbx.as_deref().and_then(|pbx| state.find_did(&pbx.when_down));
        match other.map(|(_, number)| &number.to) {
            Some(NumberTarget::Extension(own)) if *own == self.number => Err(ValidationError::new(
                "pbx",
                reason!(
                    Loop,
                    "has a `when_down` that forwards to itself",
                    was = "has a `when_down` that leads to it"
                ),
            )),
            _ => Ok(()),
        }
    }

    fn conflicts_with(&self) -> Option<Reference> {
        Some(Reference { kind: Kind::Number, key: self.number.clone() })
    }

    fn ends_registrations(&self, now: Option<&Extension>) -> bool {
        // With logins, `Registrant` ends only the registrations of the changed password.
        now.is_none_or(|now| now.secret != self.secret && self.logins.is_none())
    }
}

fn busy_until(state: &State, tenant: TenantId, number: &str) -> Value {
    let own = state.extension(tenant, number).filter(|own| own.calendar.is_some());
    let until = own.map(|own| own.busy_until).filter(|until| *until > state.time);
    json!(until.map(ClusterTime::rfc3339))
}

fn calendar_error(state: &State, tenant: TenantId, number: &str) -> Value {
    json!(state.extension(tenant, number).and_then(|own| own.calendar.as_deref()?.failure()))
}

impl Digests {
    pub fn is_none(&self) -> bool {
        self.md5.is_empty() && self.sha256.is_empty()
    }
}

impl PlainPassword {
    pub fn is_none(&self) -> bool {
        self.0.is_none()
    }
}

impl fmt::Debug for Digests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

impl fmt::Debug for PlainPassword {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

/// Always encoded as absent, so that a plain-text password is never stored.
impl Record for PlainPassword {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        String::new().put(to);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        match String::take(from)?.is_empty() {
            true => Ok(PlainPassword::default()),
            false => Err(DecodeError::Malformed("a secret is stored in plain text")),
        }
    }

    fn absent() -> Option<Self> {
        Some(PlainPassword::default())
    }

    fn is_absent(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{FakeEnv, extension};

    #[test]
    fn validation_errors_name_the_field() {
        assert_eq!(extension("101").check(), Ok(()));
        type Edit = (&'static str, fn(&mut Extension));
        let edits: [Edit; 14] = [
            ("number", |e| e.number.clear()),
            ("number", |e| e.number = "10a".into()),
            ("number", |e| e.number = "1".repeat(16)),
            ("caller_id", |e| e.caller_id = "0207".into()),
            ("speed_dials", |e| e.speed_dials = [("123".into(), "102".into())].into()),
            ("speed_dials", |e| e.speed_dials = [("1".into(), "*97".into())].into()),
            ("email", |e| e.email = "ann".into()),
            ("email", |e| e.email = "a@b@c".into()),
            ("group", |e| e.group = "my team".into()),
            ("password", |e| e.secret = Digests::default()),
            ("password_digest", |e| e.secret.md5 = "A".repeat(32)),
            ("password_digest", |e| e.secret.sha256 = "a".repeat(63)),
            ("name", |e| e.name = "a\r\nb".into()),
            ("name", |e| e.name = "a".repeat(1000)),
        ];
        for (field, edit) in edits {
            let mut odd = extension("101");
            edit(&mut odd);
            assert_eq!(odd.check().map_err(|unfit| unfit.field), Err(field));
        }
    }

    #[test]
    fn a_password_becomes_digests_and_is_neither_stored_nor_printed() {
        let mut given: Extension =
            serde_json::from_str(r#"{"number": "101", "password": "hush-hush-hush"}"#).unwrap();
        assert!(!format!("{given:?}").contains("hush-"));
        let stored = tandem_encoding::encode(&given);
        assert!(!String::from_utf8_lossy(&stored).contains("hush-"));
        assert!(
            serde_json::to_string(&given).unwrap().contains("hush-"),
            "the client must send the password in the JSON"
        );
        given.complete(None, "acme.example", &FakeEnv).unwrap();
        assert_eq!(
            (given.secret.md5.as_str(), given.password.is_none()),
            ("101:acme.example:hush-hush-hush", true)
        );
        let mut odd = Extension { password: PlainPassword(Some("101".into())), ..extension("101") };
        let refused = odd.complete(Some(&given), "acme.example", &FakeEnv);
        assert_eq!(refused.map_err(|unfit| unfit.field), Err("password"));
    }
}
