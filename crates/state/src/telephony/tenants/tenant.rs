//! The tenant resource: one of the provider's customers, with its SIP domain, limits and dial rules.

mod dial_rules;

pub use dial_rules::DialRules;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::account_codes::AccountCodes;
use super::feature_codes::{self, FeatureCodes};
use crate::billing::money::Money;
use crate::billing::rate_deck::check_currency;
use crate::bounds::{HOST_MAX, NAME_MAX, excerpt};
use crate::config::{
    AccountSettings, Brand, RecordingQuota, Reference, Resource, ResourceEnv, StatField, ValidationError,
};
use crate::tables::State;
use crate::tenants::phone_transport::PhoneTransport;

/// A tenant: one customer, with its own SIP domain and numbering plan. Only an operator or the tenant's reseller can
/// change these settings.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Tenant {
    /// Name. Identifies the tenant in the cluster and in API paths. 1 to 63 lower-case letters, digits and `-`.
    /// Example: `"acme"`.
    #[n(1)]
    pub name: String,
    /// Display name. The name that the console, e-mails and invoices show, up to 128 bytes. Without one, it is `name`.
    /// If omitted, it keeps its value; an empty string removes it. Example: `"Müller & Söhne Dental Ltd"`.
    #[n(160, since = 5)]
    #[field(kept(by = crate::names::complete))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// SIP domain. The host name with which the tenant's phones register, which is also the digest realm. It is unique
    /// in the cluster, and stored in lower case. Changing it removes all registrations, and each extension's password
    /// must be set again. Example: `"acme.example.com"`.
    #[n(2)]
    pub domain: String,
    /// Domain aliases. Up to 32 further host names or IP addresses at which the tenant's phones log in. Each is unique
    /// in the cluster. Only an operator can change them. If omitted, an existing tenant keeps its aliases.
    /// Example: `["pbx.acme.example","198.51.100.7"]`.
    #[n(210, since = 5)]
    #[field(kept(in_prepare), for_operators)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub domain_aliases: Option<Vec<String>>,
    /// Shared hosts. Up to 8 host names or IP addresses that other tenants can have too, and at which the login selects
    /// the tenant. Only an operator can change them. If omitted, an existing tenant keeps its hosts.
    /// Example: `["sip.provider.example"]`.
    #[n(211, since = 5)]
    #[field(kept(in_prepare), for_operators)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shared_hosts: Option<Vec<String>>,
    /// Old provisioning path. The login with which the tenant's devices fetch `/app/provision/`, as they did from
    /// FusionPBX. Only an operator can change it. If omitted, an existing tenant keeps it; an empty object removes it.
    /// Example: `{"username": "phones", "password": "from-fusionpbx", "until": "2027-03-31T00:00:00Z"}`.
    #[n(212, since = 5)]
    #[field(kept(in_prepare), for_operators)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub old_provisioning: Option<Box<crate::config::OldProvisioning>>,
    /// Time zone. The IANA time zone for schedules, spend limits and invoices. Example: `"Europe/London"`.
    #[n(3)]
    pub timezone: String,
    /// Currency. The ISO 4217 code of the currency in which the tenant is charged. It cannot be changed once the
    /// account has a balance or has been used. Example: `"GBP"`.
    #[n(4)]
    pub currency: String,
    /// Limits. The tenant's limits on calls, registrations and storage.
    #[n(5)]
    pub limits: Limits,
    /// Dial rules. How dialled numbers are normalised to E.164, and which are emergency numbers. If omitted, only
    /// numbers that start with `+` go to a carrier, and **emergency numbers do not work**.
    #[n(6)]
    pub dial_rules: Option<DialRules>,
    /// Outside-line prefix. The 1 to 4 digits that users dial before an external number. Numbers work without them too.
    /// If omitted, an existing tenant keeps its prefix; an empty string removes it. Example: `"9"`.
    #[n(220, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outside_prefix: Option<String>,
    /// Local dialling. The area code of numbers that users dial without one. If omitted, an existing tenant keeps its
    /// setting; an empty object removes it. Example: `{"area_code": "20", "lengths": [8]}`.
    #[n(221, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub local_dialing: Option<Box<crate::config::LocalDialing>>,
    /// Outbound rules. Up to 200 rules that rewrite dialled numbers and choose their trunks. The first that matches
    /// applies. If omitted, an existing tenant keeps its rules.
    #[n(222, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outbound_rules: Option<Vec<crate::config::OutboundRule>>,
    /// Fallback trunk. The tenant's own trunk to its old system, which gets the calls for unknown and unregistered
    /// extensions. Only an operator can change it. If omitted, an existing tenant keeps it; an empty string removes it.
    /// Example: `"acme-old"`.
    #[n(223, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fallback_trunk: Option<String>,
    /// Prepaid account. The rate deck, credit and fraud controls for the tenant's PSTN calls. If omitted, calls are not
    /// charged.
    #[n(7, since = 2)]
    pub account: Option<Box<AccountSettings>>,
    /// Reseller. The name of the tenant that resells service to this one. The reseller is also charged for this
    /// tenant's calls, by its own rate deck. Both need an `account`, and a reseller cannot have a reseller. If empty,
    /// the tenant is a direct customer. Example: `"partner"`.
    #[n(8, since = 2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reseller: String,
    /// Recording quota. Enables call recording and sets its limits. If omitted, the tenant cannot record calls.
    #[n(9, since = 2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recording: Option<RecordingQuota>,
    /// Brand. The name, colour and logo that the users of this tenant and of its customers see. If omitted, an existing
    /// tenant keeps its brand; an empty object removes it.
    #[n(10, since = 3)]
    #[field(kept(in_prepare))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub brand: Option<Box<Brand>>,
    /// Language. The language of the built-in prompts, of spoken numbers, dates and amounts, and of e-mails and
    /// invoices. If omitted, an existing tenant keeps its language, and a new one has English. `en`, `es`, `fr` and
    /// `de` are built in; another ISO 639-1 code uses the prompts that the provider has uploaded, and English texts.
    /// Example: `"es"`.
    #[n(11, since = 4)]
    #[field(kept(even_empty))]
    #[schema(value_type = Option<String>)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub language: Option<tandem_callflow::Language>,
    /// Speech. Enables transcripts and text-to-speech through one of the provider's speech services. If omitted, an
    /// existing tenant keeps its settings; an empty object turns speech off.
    #[n(12, since = 4)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub speech: Option<Box<crate::config::SpeechSettings>>,
    /// Main number. The DID that extensions present if they have neither a `caller_id` nor a DID of their own. Without
    /// it, they present the tenant's oldest DID. If omitted, an existing tenant keeps its main number; an empty string
    /// removes it. Example: `"+442079460100"`.
    #[n(13, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub main_number: Option<String>,
    /// Default location. The location of an emergency call for which no other is known. If omitted, an existing tenant
    /// keeps its default; an empty string removes it. Example: `"london"`.
    #[n(14, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub default_location: Option<String>,
    /// Feature codes. The preset of the codes that users dial, and single codes that differ from it. If omitted, an
    /// existing tenant keeps its codes; an empty object restores the default.
    #[n(120, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub feature_codes: Option<Box<FeatureCodes>>,
    /// Blocklist. Up to 1,000 external callers whose calls are rejected before any routing. Each is a number, the
    /// beginning of numbers and a `*`, or `anonymous`. If omitted, an existing tenant keeps its list.
    /// Example: `["+44870*","anonymous"]`.
    #[n(121, since = 5)]
    #[field(kept(even_empty), support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blocklist: Option<Vec<String>>,
    /// Caller IDs. The DIDs that users can present for one call, by a key of one or two digits. If omitted, an existing
    /// tenant keeps them. Example: `{"1":"+442079460100"}`.
    #[n(122, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub caller_ids: Option<BTreeMap<String, String>>,
    /// Account codes. Whether outbound calls need an account code, and which are allowed. If omitted, an existing
    /// tenant keeps its rule; an empty object removes it.
    #[n(190, since = 5)]
    #[field(for_admins, kept(even_empty))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account_codes: Option<Box<AccountCodes>>,
    /// Music on hold. The tenant's file that held and parked parties hear, and that plays wherever a queue, ring group
    /// or step names `hold-music`. While no such file exists, the prompt `hold-music` plays. If omitted, an existing
    /// tenant keeps its music; an empty string removes it. Example: `"jazz"`.
    #[n(150, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hold_music: Option<String>,
    /// Phone transport. The SIP transport of the tenant's provisioned phones: `udp`, `tcp`, `tls`, or `auto` for the
    /// nodes' first one. If omitted, an existing tenant keeps it, and a new one gets `tls` if all nodes have a
    /// certificate by ACME. Example: `"tls"`.
    #[n(260, since = 6)]
    #[field(kept(only = |one| *one != PhoneTransport::Auto))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phone_transport: Option<PhoneTransport>,
    /// Allowed networks. Up to 100 networks from which the tenant's phones may register and call. An emergency call passes
    /// from anywhere. An empty list allows all. If omitted, the stored list stays. Example: `["198.51.100.0/24"]`.
    #[n(270, since = 7)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>)]
    pub allowed_networks: Option<Vec<crate::config::Network>>,
    /// Recording announcement. An outside party whom a user calls hears the prompt `call-recorded` when the recording
    /// begins. If omitted, an existing tenant keeps its setting.
    #[n(271, since = 7)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub announce_recording: Option<bool>,
    /// Shares. The most that the tenant may hold of the cluster's shared tables, by the name of the share, in place of
    /// the defaults. Only an operator can change them. If omitted, an existing tenant keeps its shares; an empty object
    /// restores the defaults. Example: `{"voicemail":80000}`.
    #[n(40, since = 5)]
    #[field(kept, for_operators)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shares: Option<BTreeMap<String, u32>>,
    /// Staged. A staged tenant has no effect on anybody: no DID routing, fees, e-mail or webhooks. An operator can set
    /// it for a new tenant. After that, only `tandem tenant activate` and `tandem tenant stage` change it.
    #[n(230, since = 5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub staged: Option<bool>,
    /// Set in the cluster from which the tenant moves.
    #[n(250, since = 5)]
    #[serde(skip)]
    pub moving: Option<crate::moves::Moving>,
}

/// A tenant's usage limits. A call or registration over a limit gets 503 with `Retry-After`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Limits {
    /// Concurrent calls. How many calls the tenant can have at once, cluster-wide. If omitted, its share
    /// applies: 10,000, or 30 on probation. Example: `30`.
    #[n(1)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calls: Option<u32>,
    /// Calls per second. How many new calls the tenant can start in any second (CPS), counted at the node that receives
    /// them. If omitted, there is no limit. Example: `5`.
    #[n(2)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calls_per_second: Option<u32>,
    /// Registrations. How many contacts the tenant can have registered at once. If omitted, there is no limit.
    /// Example: `200`.
    #[n(3)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub registrations: Option<u32>,
    /// Storage. The space for prompts, voicemail and recordings, in megabytes of 1,000,000 bytes. If omitted, there is
    /// no limit. Example: `500`.
    #[n(4)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_mb: Option<u32>,
    /// SMS per day. How many SMS parts the tenant can send in a UTC day. If omitted, there is no limit. Example: `500`.
    #[n(10, since = 4)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sms_per_day: Option<u32>,
    /// E-mails per day. How many voicemail messages, faxes and invitations the tenant can send by e-mail in a UTC day.
    /// If omitted, it is 10,000, and 200 on probation. Only an operator can change it. Example: `20000`.
    #[n(30, since = 5)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mails_per_day: Option<u32>,
    /// Speech requests per day. How many texts the tenant can have spoken and files transcribed in a UTC day. If
    /// omitted, it is 100 on probation, and otherwise there is no limit. Only an operator can change it.
    /// Example: `1000`.
    #[n(31, since = 5)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub speech_per_day: Option<u32>,
    /// Customers' calls. For a reseller: the most that its customers' `calls` may add up to.
    /// Each customer then needs that limit. If omitted, the sum has no limit. Example: `500`.
    #[n(40, since = 5)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customers_calls: Option<u32>,
    /// Customers' call rate. For a reseller: the most that its customers' `calls_per_second` may add up to.
    /// Each customer then needs that limit. If omitted, the sum has no limit. Example: `50`.
    #[n(41, since = 5)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customers_calls_per_second: Option<u32>,
    /// Customers' registrations. For a reseller: the most that its customers' `registrations` may add up to.
    /// Each customer then needs that limit. If omitted, the sum has no limit. Example: `5000`.
    #[n(42, since = 5)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customers_registrations: Option<u32>,
    /// Customers' storage. For a reseller: the most that its customers' `storage_mb` may add up to.
    /// Each customer then needs that limit. If omitted, the sum has no limit. Example: `50000`.
    #[n(43, since = 5)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customers_storage_mb: Option<u32>,
    /// Customers' SMS. For a reseller: the most that its customers' `sms_per_day` may add up to.
    /// Each customer then needs that limit. If omitted, the sum has no limit. Example: `10000`.
    #[n(44, since = 5)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customers_sms_per_day: Option<u32>,
}

impl Tenant {
    /// The name that people see.
    pub fn label(&self) -> &str {
        self.display_name.as_deref().unwrap_or(&self.name)
    }

    /// Whether the tenant must have no effect in this cluster.
    pub fn is_staged(&self) -> bool {
        self.staged == Some(true) || self.moving.is_some()
    }

    /// Whether this cluster must neither route the tenant's DIDs nor carry its calls to a carrier.
    pub fn is_off_net(&self) -> bool {
        self.staged == Some(true) || self.moving == Some(crate::moves::Moving::Moved)
    }
}

impl Default for Tenant {
    fn default() -> Self {
        Tenant {
            name: String::new(),
            display_name: None,
            domain: String::new(),
            domain_aliases: None,
            shared_hosts: None,
            old_provisioning: None,
            timezone: "UTC".to_owned(),
            currency: "USD".to_owned(),
            limits: Limits::default(),
            dial_rules: None,
            outside_prefix: None,
            local_dialing: None,
            outbound_rules: None,
            fallback_trunk: None,
            account: None,
            reseller: String::new(),
            recording: None,
            brand: None,
            language: None,
            speech: None,
            main_number: None,
            default_location: None,
            hold_music: None,
            phone_transport: None,
            allowed_networks: None,
            announce_recording: None,
            feature_codes: None,
            blocklist: None,
            caller_ids: None,
            account_codes: None,
            shares: None,
            staged: None,
            moving: None,
        }
    }
}

impl Resource for Tenant {
    const NOUN: &'static str = "tenant";
    const KEY: &'static str = "name";
    const STATS: &'static [StatField] = &[
        StatField {
            name: "calls",
            description: "Active calls. The number of calls that the tenant currently has. Example: `12`.",
            count: |state, tenant, _| state.calls.slots_of(&state.common, tenant),
        },
        StatField {
            name: "registrations",
            description: "Registrations. The number of contacts that are currently registered. Example: `85`.",
            count: |state, tenant, _| state.registrations.count_of(tenant),
        },
    ];
    const IS_TENANT: bool = true;
    const CLAIM: &'static str = "domain";

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        crate::names::check(self.display_name.as_deref())?;
        crate::registrations::networks::check(self.allowed_networks.as_deref())?;
        if !(1..=NAME_MAX).contains(&self.name.len()) || !self.name.bytes().all(is_label) {
            return Err(ValidationError::new(
                "name",
                reason!(
                    BadName as bad_characters(most = NAME_MAX, characters = "a-z 0-9 -"),
                    "is not 1 to {NAME_MAX} of a-z, 0-9 and '-'"
                ),
            ));
        }
        if self.domain.is_empty() {
            return Err(ValidationError::new(
                "domain",
                reason!(
                    Required as expects(example = "acme.example"),
                    "is missing: a new tenant needs one, such as {example}"
                ),
            ));
        }
        if !is_host(&self.domain) {
            return Err(ValidationError::new(
                "domain",
                reason!(
                    BadHost as expects(example = "acme.example"),
                    "is not a lower-case host name, such as {example}",
                    was = "is no host name in lower case, such as acme.example"
                ),
            ));
        }
        let in_zone = |b: u8| b.is_ascii_alphanumeric() || b"_+-/".contains(&b);
        if !(1..=NAME_MAX).contains(&self.timezone.len()) || !self.timezone.bytes().all(in_zone) {
            return Err(ValidationError::new(
                "timezone",
                reason!(
                    BadTimeZone as expects(example = "Europe/London"),
                    "is not an IANA time zone, such as {example}",
                    was = "is no IANA name, such as Europe/London"
                ),
            ));
        }
        self.main_number.as_ref().map_or(Ok(()), |did| crate::config::check_e164("main_number", did))?;
        let location = self.default_location.as_ref();
        location.map_or(Ok(()), |name| crate::config::resource::check_name("default_location", name))?;
        let music = self.hold_music.as_ref();
        music.map_or(Ok(()), |name| crate::config::resource::check_name("hold_music", name))?;
        check_currency(&self.currency)?;
        self.shares.as_ref().map_or(Ok(()), crate::shares::check_overrides)?;
        self.speech.as_deref().map_or(Ok(()), crate::config::SpeechSettings::check)?;
        let brand = self.brand.as_deref().map_or(Ok(()), Brand::check);
        brand.map_err(|ValidationError { field, why }| {
            ValidationError::new("brand", why.prefixed(&format!("{field} ")))
        })?;
        self.account.as_deref().map_or(Ok(()), AccountSettings::check)?;
        feature_codes::check(self)?;
        self.check_dialling()?;
        crate::logins::hosts::check(self)?;
        self.account_codes.as_deref().map_or(Ok(()), |rule| rule.check(self.feature_codes.as_deref()))?;
        self.blocklist.as_deref().map_or(Ok(()), super::blocklist::check)?;
        self.dial_rules.as_ref().map_or(Ok(()), DialRules::check)
    }

    fn prepare(
        &mut self,
        former: Option<&Tenant>,
        _domain: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        self.domain.make_ascii_lowercase();
        crate::logins::hosts::complete(self, former);
        crate::commerce::cutover::complete(self, former)?;
        self.moving = former.and_then(|former| former.moving);
        self.account_codes = self.account_codes.take().and_then(|rule| rule.normalized());
        self.change_blocklist(&[], &[]);

        self.brand = match self.brand.take() {
            Some(given) => given.normalized(former.and_then(|former| former.brand.as_deref())).map(Box::new),
            None => former.and_then(|former| former.brand.clone()),
        };
        if let Some(terms) = &mut self.account {
            let stored = former.and_then(|former| former.account.as_deref());
            terms.as_mut().keep_omitted(stored);
            terms.balance = stored.map_or(terms.balance, |stored| stored.balance);
            if let Some(invoices) = &mut terms.invoices {
                invoices.keep_omitted(stored.and_then(|stored| stored.invoices.as_ref()));
            }
        }
        if edge.is_time_zone(&self.timezone) {
            return Ok(());
        }
        let why = reason!(
            BadTimeZone as expects(example = "Europe/London"),
            "cannot be {}: give an IANA name such as {example}",
            was = "no time zone {}: give an IANA name such as Europe/London",
            excerpt(&self.timezone)
        );
        Err(ValidationError::new("timezone", why))
    }

    fn check_at(&self, apply_version: u16) -> Result<(), ValidationError> {
        self.check()?;
        self.account.iter().try_for_each(|terms| terms.check_balance_at(apply_version))?;
        let id = self.account.as_ref().and_then(|terms| terms.invoices.as_ref()?.peppol_id.as_deref());
        crate::billing::peppol::check_scheme_at("account", id, apply_version)
    }

    fn with_stored_defaults(&self, state: &crate::State) -> Option<Tenant> {
        let completed = crate::billing::strict_classes::completed(state, self);
        let is_open = self.phone_transport.is_none() && state.tenant_by_name(&self.name).is_none();
        match PhoneTransport::of_new_tenant(state).filter(|_| is_open) {
            None => completed,
            phone_transport => Some(Tenant { phone_transport, ..completed.unwrap_or_else(|| self.clone()) }),
        }
    }

    fn keep_runtime_fields(&mut self, former: &Tenant) {
        self.staged = former.staged;
        self.moving = former.moving;
    }

    fn claim(&self) -> Option<&str> {
        Some(&self.domain)
    }

    fn refers_to(&self) -> Vec<Reference> {
        let service = self.speech.as_deref().map(crate::config::SpeechSettings::refers_to);
        self.account.as_deref().into_iter().flat_map(AccountSettings::refers_to).chain(service).collect()
    }

    fn check_against_state(&self, state: &State, own: crate::ids::TenantId) -> Result<(), ValidationError> {
        feature_codes::check_against_state(self, state, own)?;
        crate::commerce::cutover::check_reseller(state, self)?;
        self.brand.iter().try_for_each(|brand| brand.check_host(state, &self.name))?;
        self.account.as_deref().map_or(Ok(()), |terms| terms.check_against_state(state, &self.currency))?;
        let former = state.tenant_by_name(&self.name);
        if let Some((id, former)) = former.filter(|(_, former)| former.currency != self.currency) {
            if state
                .billing
                .accounts()
                .get(&id)
                .is_some_and(|account| account.entries > 1 || account.balance != Money(0))
            {
                let why =
                    reason!(Immutable, "can't be changed: the account has entries in {}", former.currency);
                return Err(ValidationError::new("currency", why));
            }
            if let Some(why) = state.billing.unsettled_reason(&state.common, &state.commerce, id) {
                return Err(ValidationError::new("currency", why.prefixed("can't be changed: the tenant ")));
            }
        }
        if let Some((id, _)) = former {
            let numbers = state.all_of::<crate::config::Number>(id).filter_map(|one| one.product.as_deref());
            let numbers = numbers.filter_map(|name| {
                state.find::<crate::config::Product>(crate::ids::TenantId::PROVIDER, name)
            });
            let seller =
                state.tenant_by_name(&self.reseller).map_or(&self.currency, |(_, one)| &one.currency);
            let mut products = numbers.chain(state.addon_products(id));
            if let Some(other) = products.find(|one| one.currency != self.currency || one.currency != *seller)
            {
                let why = reason!(
                    CurrencyMismatch,
                    "of the tenant and its reseller must be {}, for the product {}",
                    other.currency,
                    other.name
                );
                return Err(ValidationError::new("currency", why));
            }
        }
        let loses_account = former.filter(|(_, former)| former.account.is_some() && self.account.is_none());
        if let Some(why) = loses_account
            .and_then(|(id, _)| state.billing.unsettled_reason(&state.common, &state.commerce, id))
        {
            let why = why.after("can't be removed: the tenant ", "can't be taken away: the tenant ");
            return Err(ValidationError::new("account", why));
        }
        let error = |why: Reason| Err(ValidationError::new("reseller", why));
        match state.tenant_by_name(&self.reseller).map(|(_, seller)| seller) {
            _ if self.reseller.is_empty() => Ok(()),
            None => error(reason!(UnknownReference, "is not a tenant", was = "is no tenant")),
            Some(_) if self.account.is_none() => error(reason!(
                Required,
                "requires the tenant to have an `account`",
                was = "needs an `account`, by which the tenant pays"
            )),
            Some(seller) if seller.account.is_none() => {
                error(reason!(Required, "has no `account`", was = "has no `account`, by which he pays"))
            }
            Some(seller) if !seller.reseller.is_empty() => {
                error(reason!(Nested, "has a reseller itself", was = "has a reseller himself"))
            }
            Some(seller) if seller.name == self.name => error(reason!(Loop, "is the tenant itself")),
            Some(_) if state.resold_by(&self.name).next().is_some() => {
                error(reason!(Nested, "can't be set on a reseller", was = "can't be had by a reseller"))
            }
            Some(_) => Ok(()),
        }
    }

    fn reseller(&self) -> Option<&str> {
        Some(self.reseller.as_str()).filter(|name| !name.is_empty())
    }

    fn is_ordered(&self, state: &State, id: crate::ids::TenantId) -> bool {
        let has_ordered = |number: &crate::config::Number| number.is_ordered(state, id);
        state.commerce.customer(id).signed_up.is_some() || state.all_of(id).any(has_ordered)
    }

    fn ends_registrations(&self, now: Option<&Tenant>) -> bool {
        now.is_none_or(|now| now.domain != self.domain)
    }
}

pub(crate) fn is_host(domain: &str) -> bool {
    let fits = |label: &str| {
        (1..=63).contains(&label.len())
            && label.bytes().all(is_label)
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    domain.len() <= HOST_MAX && domain.split('.').all(fits)
}

fn is_label(b: u8) -> bool {
    b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-'
}

#[cfg(test)]
mod tests;
