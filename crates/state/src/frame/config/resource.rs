//! The resource types of the configuration, and the [`Resource`] trait that defines their behaviour.
//!
//! A resource type is a type and a row in `for_each_tenant_resource` or `for_each_provider_resource`. The same type is
//! stored, read from the apply file, and accepted, returned and described by the API. Its table, snapshot section,
//! change handling, diff and reference checks are generated from the row. Its API routes also need a row of `served!`
//! in `api`, with their roles, and a scenario in `tests/openapi`. The compiler asks for its share, in
//! `shares/bound.rs`. Its page in the console is written by hand.

use std::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{DynResource, DynRows, ResourceType, Rows};
use crate::bounds::{NAME_MAX, excerpt};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

pub use crate::billing::address::{PostalAddress, check_vat_id};
pub use crate::billing::cdr_feed::{CdrFeed, CdrFormat, DatabaseUrl, SslMode};
pub use crate::billing::exchange_rate::ExchangeRate;
pub use crate::billing::invoice::Invoice;
pub use crate::billing::issuer::Issuer;
pub use crate::billing::markup::{CallPriceChange, Markup};
pub use crate::billing::origin::AreaCode;
pub use crate::billing::plan::Plan;
pub use crate::billing::rate::Rate;
pub use crate::billing::rate_deck::RateDeck;
pub use crate::billing::rate_table::RateTable;
pub use crate::billing::spend_cap::SpendCap;
pub use crate::billing::tax_rule::{TaxRate, TaxRule};
pub use crate::billing::terms::{AccountSettings, FraudThresholds, InvoiceSettings, Pricing, SpendLimits};
pub use crate::callflows::callflow::Callflow;
pub use crate::callflows::inner_network::{InnerNetwork, InnerPurpose};
pub use crate::callflows::object::Object;
pub use crate::calls::scheduled_call::{Callback, Page, ScheduledCall, ScheduledTarget};
pub use crate::commerce::announcement::Announcement;
pub use crate::commerce::bank::BankAccount;
pub use crate::commerce::catalog::addon::Addon;
pub use crate::commerce::catalog::handset::Handset;
pub use crate::commerce::catalog::product::{Product, ProductKind};
pub use crate::commerce::catalog::redirect_service::{RedirectKind, RedirectService};
pub use crate::commerce::catalog::resale_price::{ResaleItem, ResalePrice};
pub use crate::commerce::dunning::{DunningPolicy, DunningStep};
pub use crate::commerce::payment::gateway::{GatewayKind, PaymentGateway};
pub use crate::commerce::signup::{ProbationTerms, SignupPage};
pub use crate::conferences::room::Conference;
pub use crate::config::credentials::Login;
pub use crate::crm::{Contact, Crm, CrmTemplate};
pub use crate::emergency::location::Location;
pub use crate::hep::{HepCollector, HepTransport};
pub use crate::hours::holiday_list::{ClosedDays, HolidayList};
pub use crate::hours::night_mode::NightMode;
pub use crate::identity::IdentityProvider;
pub use crate::logins::{OldProvisioning, SipLogin};
pub use crate::messaging::chat::ChatGroup;
pub use crate::messaging::instant_message::InstantMessage;
pub use crate::messaging::mail::Mail;
pub use crate::messaging::mail_relay::{MailOauth, MailRelay, MailTls};
pub use crate::messaging::mailbox::{MailboxProfile, MailboxSettings, SharedMailbox};
pub use crate::messaging::voicemail::VoicemailMessage;
pub use crate::microsoft::MicrosoftApp;
pub use crate::numbers::country::CountryNumbers;
pub use crate::numbers::did::{Number, NumberSms, NumberTarget};
pub use crate::numbers::range::NumberRange;
pub use crate::numbers::supplier::{NumberSupplier, SupplierKind};
pub use crate::object_store::ObjectStore;
pub use crate::phones::{DeniedPhone, Firmware, KeyProfile, KeyType, PhoneKey, PhoneOverride};
pub use crate::privacy::hold::LegalHold;
pub use crate::privacy::retention::Retention;
pub use crate::push::{PushKeys, PushKind, PushService};
pub use crate::queues::destinations::QueueDestination;
pub use crate::queues::queue::{Queue, QueueAgent, QueueStrategy};
pub use crate::recordings::recording::{
    RecordedGreeting, Recording, RecordingMode, RecordingQuota, StoredAudio,
};
pub use crate::registrations::SipProxy;
pub use crate::registrations::subscription::{EventPackage, Subscription, SubscriptionFields};
pub use crate::ring_groups::group::{RingGroup, RingGroupMember, RingOverflow, RingStrategy};
pub use crate::ring_groups::rota::{Rota, RotaShift};
pub use crate::screening::{ScreeningAction, ScreeningRule, ScreeningVersion};
pub use crate::shares::DefaultShare;
pub use crate::siprec::Recorder;
pub use crate::sms::{SmsGateway, SmsGatewayKind, SmsOptOut, SmsRate};
pub use crate::speech::{SpeechService, SpeechSettings, SystemPrompt};
pub use crate::stir::StirShaken;
pub use crate::streams::token::StreamToken;
pub use crate::tenants::account_codes::AccountCodes;
pub use crate::tenants::blocklist::{blocking_entry, caller_matches, is_placeholder};
pub use crate::tenants::brand::Brand;
pub use crate::tenants::calendar::Calendar;
pub use crate::tenants::device::{Device, Secret};
pub use crate::tenants::extension::{ANONYMOUS, DigestRestriction, Digests, Extension, PlainPassword};
pub use crate::tenants::feature_codes::{
    CallOptions, CodePreset, CodeTable, DIGIT_CODE_MAX, Feature, FeatureCodes, STORED_SLOT_PREFIX,
};
pub use crate::tenants::forwarding::{Forward, VOICEMAIL};
pub use crate::tenants::key_layout::KeyLayout;
pub use crate::tenants::outbound_rules::{LocalDialing, OutboundRule};
pub use crate::tenants::pbx::Pbx;
pub use crate::tenants::phone_transport::PhoneTransport;
pub use crate::tenants::quiet_hours::QuietHours;
pub use crate::tenants::tenant::{DialRules, Limits, Tenant};
pub use crate::tenants::token::Token;
pub use crate::tenants::user::{RECOVERY_CODES, User, UserRole, is_password_hash};
pub use crate::trunks::trunk::{
    Asserts, CallerIn, ClientCertificateChoice, Dialect, DialledIn, DialogHosts, DirectRouting,
    EmergencyLocation, ForwardedCallerId, FromUser, IdentityHeader, LookupServers, Network, NumberFormat,
    Proxy, QualityThresholds, TestSchedule, Trunk, TrunkPreset, TrunkSource,
};
pub use crate::webhook::Webhook;

/// Calls a macro with one row for each resource type of a tenant. A row has the type's number, which is never reused;
/// the name of its list in the apply file and in API paths; the Rust type; and the state machine version from which a
/// cluster accepts it. A type comes before the types that refer to it.
#[macro_export]
macro_rules! for_each_tenant_resource {
    ($then:ident) => {
        $crate::for_each_tenant_resource!($then;);
    };
    ($then:ident; $($before:tt)*) => {
        $then! {
            $($before)*
            58 locations Location since 5,
            3 extensions Extension since 1,
            60 mailboxes SharedMailbox since 5,
            23 queues Queue since 1,
            24 rooms Conference since 1,
            62 ring_groups RingGroup since 5,
            50 stream_tokens StreamToken since 4,
            67 night_modes NightMode since 5,
            68 holiday_lists HolidayList since 5,
            80 rotas Rota since 7,
            7 flows Callflow since 1,
            4 numbers Number since 1,
            64 key_profiles KeyProfile since 5,
            5 devices Device since 1,
            65 phone_overrides PhoneOverride since 5,
            49 chat_groups ChatGroup since 4,
            39 addons Addon since 3,
            40 prices ResalePrice since 3,
            41 webhooks Webhook since 4,
            47 identity_providers IdentityProvider since 4,
            42 crms Crm since 4,
            44 contacts Contact since 4,
            52 microsoft_apps MicrosoftApp since 4,
            85 recorders Recorder since 7,
            22 users User since 1,
        }
    };
}

/// Like `for_each_tenant_resource`, for the provider's top-level resource types. Some appear in both lists.
#[macro_export]
macro_rules! for_each_provider_resource {
    ($then:ident) => {
        $crate::for_each_provider_resource!([$then]
            22 users User since 1,
            41 webhooks Webhook since 4,
            47 identity_providers IdentityProvider since 4,
            65 phone_overrides PhoneOverride since 5,
        );
    };
    ([$($then:tt)*] $($before:tt)*) => {
        $($then)*! {
            $($before)*
            59 default_shares DefaultShare since 5,
            6 trunks Trunk since 1,
            11 mail_relays MailRelay since 1,
            12 inner_networks InnerNetwork since 1,
            15 rate_decks RateDeck since 1,
            17 plans Plan since 1,
            18 issuers Issuer since 1,
            75 tax_rules TaxRule since 7,
            20 cdr_feeds CdrFeed since 1,
            21 spend_caps SpendCap since 1,
            30 exchange_rates ExchangeRate since 3,
            76 country_numbers CountryNumbers since 7,
            71 area_codes AreaCode since 5,
            31 number_suppliers NumberSupplier since 3,
            32 number_ranges NumberRange since 3,
            33 products Product since 3,
            34 handsets Handset since 3,
            35 redirect_services RedirectService since 3,
            36 payment_gateways PaymentGateway since 3,
            74 bank_accounts BankAccount since 7,
            37 dunning_policies DunningPolicy since 3,
            38 signup_pages SignupPage since 3,
            120 announcements Announcement since 7,
            46 sms_gateways SmsGateway since 4,
            45 speech_services SpeechService since 4,
            48 push_services PushService since 4,
            43 crm_templates CrmTemplate since 4,
            56 hep_collectors HepCollector since 4,
            53 retention Retention since 4,
            77 legal_holds LegalHold since 7,
            78 caller_screening ScreeningRule since 7,
            57 denied_phones DeniedPhone since 4,
            72 sip_proxies SipProxy since 7,
            73 firmware Firmware since 7,
            55 stir_shaken StirShaken since 4,
            54 object_stores ObjectStore since 4,
        }
    };
}

/// Calls a macro with all resource types, including tenants and the types that no apply file contains.
#[macro_export]
macro_rules! for_each_resource {
    ($then:ident) => {
        $crate::for_each_provider_resource!([$crate::for_each_tenant_resource] $then;
            1 tenants Tenant since 1,
            2 tokens Token since 1,
            8 objects Object since 1,
            9 messages VoicemailMessage since 1,
            25 recordings Recording since 1,
            10 mails Mail since 1,
            13 watches Subscription since 1,
            14 texts InstantMessage since 1,
            16 rate_tables RateTable since 1,
            79 screening_versions ScreeningVersion since 7,
            19 invoices Invoice since 1,
            26 appointments ScheduledCall since 1,
            51 system_prompts SystemPrompt since 4,
            69 sms_opt_outs SmsOptOut since 5,
        );
    };
}

/// The metadata, validation and hooks of a resource type. Its number, list name and version are in its row of
/// `for_each_resource`.
pub trait Resource:
    Clone + Debug + Default + PartialEq + Record + Serialize + DeserializeOwned + ToSchema + Send + Sync + 'static
{
    /// The type's name in messages, such as `extension`.
    const NOUN: &'static str;
    /// The field that identifies a resource within its tenant.
    const KEY: &'static str;
    /// Whether [`Resource::complete`] alone decides which stored secrets stay, also when an apply file omits them.
    const COMPLETES_SECRETS: bool = false;
    /// Read-only numeric fields that the API adds, such as current usage.
    const STATS: &'static [StatField] = &[];
    /// Read-only status fields that the API adds when a single resource is requested.
    const LIVE_FIELDS: &'static [LiveField] = &[];
    /// Whether lists have the live fields too, and not only a single resource.
    const LISTS_LIVE_FIELDS: bool = false;
    /// Whether calls can have the resource's key as their caller or callee.
    const HAS_CALLS: bool = false;
    /// Whether this is the tenant type, which owns other resources.
    const IS_TENANT: bool = false;
    /// Whether the provider can own a resource of this type.
    const PROVIDER_OWNED: bool = false;
    /// Whether a tenant can own a resource of this type.
    const TENANT_OWNED: bool = !Self::IS_TENANT && !Self::PROVIDER_OWNED;
    /// Whether the provider owns these resources and tenants refer to them.
    const SERVES_TENANTS: bool = false;
    /// Whether messages name the owning tenant although the provider can own such resources too.
    const IS_NAMED_WITH_TENANT: bool = false;
    /// Whether a resource can only be created and removed, never changed.
    const IS_IMMUTABLE: bool = false;
    /// Whether a resource is removed with the one it refers to (cascading delete), instead of blocking that removal.
    const CASCADES: bool = false;
    /// The maximum number of these resources in the cluster.
    const MAX: usize = usize::MAX;
    /// The name, in messages, of the value that [`Resource::claim`] returns.
    const CLAIM: &'static str = Self::NOUN;

    /// The value of the [`Resource::KEY`] field.
    fn key(&self) -> &str;

    /// Converts a key from a client to its stored form.
    fn normalize_key(written: &str) -> String {
        written.to_owned()
    }

    /// Whether only an operator can create or remove the resource with this key. Its tenant can only change it.
    fn is_operator_managed(_key: &str) -> bool {
        false
    }

    /// Whether only an operator may make this change to the stored version, apart from the fields `for_operators`.
    fn needs_operator(&self, _former: Option<&Self>) -> bool {
        false
    }

    /// Validates the resource's own fields.
    fn check(&self) -> Result<(), ValidationError>;

    /// [`Resource::check`] as `apply` runs it, for a type whose valid values depend on the state machine version.
    fn check_at(&self, _apply_version: u16) -> Result<(), ValidationError> {
        self.check()
    }

    /// Validates that the provider, or a tenant, can own this resource.
    fn check_owner(&self, _is_provider: bool) -> Result<(), ValidationError> {
        Ok(())
    }

    /// Converts a submitted resource to its stored form. A type has marks and [`Resource::prepare`] for that.
    fn complete(
        &mut self,
        former: Option<&Self>,
        domain: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        self.keep_omitted(former);
        self.prepare(former, domain, edge)
    }

    /// Runs once the `kept` fields are filled in. Passwords are hashed, and omitted secrets are kept or generated.
    fn prepare(
        &mut self,
        _former: Option<&Self>,
        _domain: &str,
        _edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        Ok(())
    }

    /// Copies from the stored version the fields that only the state machine maintains, whatever was submitted.
    fn keep_runtime_fields(&mut self, _former: &Self) {}

    /// The resource with the defaults that the state machine adds in this state. `None` if it adds none.
    fn with_stored_defaults(&self, _state: &State) -> Option<Self> {
        None
    }

    /// A value that must be unique among the resources of this type across all tenants, such as a DID.
    fn claim(&self) -> Option<&str> {
        None
    }

    /// The networks from which the resource calls without credentials, and which no other may share.
    fn source_networks(&self) -> &[Network] {
        &[]
    }

    /// The SHA-256 of a bearer secret by which the resource is looked up.
    fn secret_hash(&self) -> Option<[u8; 32]> {
        None
    }

    /// The features that the resource uses and that a plan can make paid.
    fn features(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// The resources that must exist for as long as this one does.
    fn refers_to(&self) -> Vec<Reference> {
        Vec::new()
    }

    /// Omits the state that people switch by hand, except where `is_given` has its field. An export and an apply file
    /// then leave that state alone, because [`Resource::keep_runtime_fields`] fills it in.
    fn omit_switched_state(&mut self, _is_given: &dyn Fn(&str) -> bool) {}

    /// Whether a shared mailbox can stand for the extension with this number in [`Resource::refers_to`].
    fn takes_mailbox(&self, _number: &str) -> bool {
        false
    }

    /// Validates the resource against the resources that it refers to, which exist, and those that refer to it.
    fn check_against_state(&self, _state: &State, _tenant: TenantId) -> Result<(), ValidationError> {
        Ok(())
    }

    /// Whether a customer ordered the resource. Pruning then keeps it, and the customer may remove it.
    fn is_ordered(&self, _state: &State, _tenant: TenantId) -> bool {
        false
    }

    /// The name of a tenant's reseller, if it has one.
    fn reseller(&self) -> Option<&str> {
        None
    }

    /// The tenant that an invoice is for, and the time of its issue.
    fn billed(&self) -> Option<(TenantId, ClusterTime)> {
        None
    }

    /// A resource that must not coexist with this one, because a dialled number would be ambiguous.
    fn conflicts_with(&self) -> Option<Reference> {
        None
    }

    /// Whether this value may only update an existing resource, and never create one.
    fn is_update_only(&self) -> bool {
        false
    }

    /// The queue that the resource belongs to, for supervisors who are restricted to certain queues.
    fn queue(&self) -> Option<&str> {
        None
    }

    /// Whether the resource concerns this extension, so that the extension's user may see it.
    fn concerns_extension(&self, _extension: &str) -> bool {
        true
    }

    /// Whether this update ends the login sessions that depend on the resource.
    fn ends_sessions(&self, _now: &Self) -> bool {
        false
    }

    /// Whether this update, or a removal (`None`), drops the registrations of the extension or of the whole tenant.
    fn ends_registrations(&self, _now: Option<&Self>) -> bool {
        false
    }
}

/// Services for preparing a resource before it is proposed. The state machine itself has no randomness, no MD5 and no
/// time zone database.
pub trait ResourceEnv {
    /// The HA1 digests of a password.
    fn digests(&self, user: &str, domain: &str, password: &str) -> Digests;

    /// Derives another secret from this one with a one-way function.
    fn derive_secret(&self, secret: &str) -> String;

    /// The current wall-clock time.
    fn now(&self) -> ClusterTime;

    /// Generates a random secret. It is empty if the system has no randomness, and no resource accepts an empty one.
    fn generate_secret(&self) -> String;

    /// Hashes a password. Returns `known` unchanged if that is already a hash of the same password.
    fn hash_password(&self, password: &str, known: &str) -> String;

    /// Whether this is a known IANA time zone.
    fn is_time_zone(&self, name: &str) -> bool;

    /// Validates a STIR/SHAKEN profile's certificates and key, and returns its certificate's expiry. An environment
    /// without cryptography takes them as they are.
    fn check_stir_certificates(&self, _profile: &StirShaken) -> Result<Option<ClusterTime>, ValidationError> {
        Ok(None)
    }

    /// Validates a push service's private key, and derives its public key. For Web Push, an empty key is generated. An
    /// environment without cryptography takes the key as it is.
    fn push_keys(&self, _kind: PushKind, private_key: &Secret) -> Result<PushKeys, String> {
        Ok((private_key.clone(), String::new()))
    }
}

/// A validation error for one field.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ValidationError {
    pub field: &'static str,
    /// The problem, such as `is not 1 to 15 digits`.
    pub why: Reason,
}

impl ValidationError {
    pub(crate) fn new(field: &'static str, why: Reason) -> ValidationError {
        ValidationError { field, why }
    }
}

/// Validates a resource name.
pub fn check_name(field: &'static str, name: &str) -> Result<(), ValidationError> {
    let fits = |b: u8| b.is_ascii_alphanumeric() || b"._-".contains(&b);
    // `.` and `..` are special in URL paths.
    if (1..=NAME_MAX).contains(&name.len()) && name.bytes().all(fits) && name.bytes().any(|b| b != b'.') {
        return Ok(());
    }
    Err(ValidationError::new(
        field,
        reason!(BadName as bad_name(most = NAME_MAX), "is not 1 to {NAME_MAX} letters, digits, '.', '_' and '-'"),
    ))
}

/// Whether `text` is a dialable number: 1 to 20 digits with an optional leading `+`.
pub(crate) fn is_number(text: &str) -> bool {
    let digits = text.strip_prefix('+').unwrap_or(text);
    (1..=20).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit())
}

/// Checks the basic syntax of an e-mail address. The mail server has the last word.
pub fn check_email(field: &'static str, address: &str) -> Result<(), ValidationError> {
    let is_plain = |text: &str| {
        !text.is_empty() && text.bytes().all(|b| b.is_ascii_graphic() && !b"<>,;:\"()".contains(&b))
    };
    let fits = |(user, host): (&str, &str)| is_plain(user) && is_plain(host) && !host.contains('@');
    if address.len() <= 254 && address.split_once('@').is_some_and(fits) {
        return Ok(());
    }
    Err(ValidationError::new(
        field,
        reason!(
            BadEmail,
            "{:?} is not an e-mail address",
            was = "{:?} is no e-mail address",
            excerpt(address)
        ),
    ))
}

/// A read-only numeric field that the API adds to a resource.
#[derive(Debug, Clone, Copy)]
pub struct StatField {
    pub name: &'static str,
    /// The field's description in the API reference.
    pub description: &'static str,
    /// Computes the value, given the tenant and the resource's key.
    pub count: fn(&State, TenantId, &str) -> u32,
}

/// A read-only status field that the API adds to a resource, or shows in place of a stored field.
#[derive(Debug, Clone, Copy)]
pub struct LiveField {
    pub name: &'static str,
    /// The field's description in the API reference.
    pub description: &'static str,
    /// Computes the value, given the tenant and the resource's key.
    pub value: fn(&State, TenantId, &str) -> serde_json::Value,
}

/// A reference to a resource of the same tenant, or to a provider resource that serves tenants.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reference {
    pub kind: Kind,
    pub key: String,
}

impl Reference {
    /// The reference that an optional field makes.
    pub(crate) fn unless_empty(kind: Kind, key: &str) -> impl Iterator<Item = Reference> + use<> {
        (!key.is_empty()).then(|| Reference { kind, key: key.to_owned() }).into_iter()
    }
}

/// The items that are generated for each resource type from its row in `for_each_resource`.
pub trait ResourceTable: Resource + Into<AnyResource> {
    const KIND: Kind;
}

macro_rules! list {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        /// A resource type.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
        pub enum Kind {
            $(#[n($number, since = $since)] $type,)*
        }

        /// A resource of any kind.
        #[derive(Debug, Clone, PartialEq, Eq, Record)]
        pub enum AnyResource {
            $(#[n($number, since = $since)] $type(#[n(1)] $type),)*
        }

        /// The tables of all resource types.
        #[derive(Debug, Clone, Default, PartialEq, Eq)]
        pub struct Resources {
            $(pub $list: Rows<$type>,)*
        }

        /// For each resource list: its name, its key field, whether it appears at the top level, and whether it appears
        /// in tenants.
        pub const LISTS: &[(&str, &str, bool, bool)] = &[$((
            stringify!($list),
            $type::KEY,
            $type::IS_TENANT || $type::PROVIDER_OWNED,
            $type::TENANT_OWNED,
        )),*];

        impl Kind {
            /// The smallest value, for range scans.
            pub(crate) const FIRST: Kind = [$(Kind::$type),*][0];

            /// All types, in the order of their tables in a snapshot.
            pub const ALL: &[Kind] = &[$(Kind::$type),*];

            pub fn info(self) -> &'static ResourceType {
                match self {
                    $(Kind::$type => {
                        static INFO: ResourceType = ResourceType::of::<$type>();
                        &INFO
                    })*
                }
            }

            pub(crate) fn number(self) -> u64 {
                match self {
                    $(Kind::$type => $number,)*
                }
            }

            pub(crate) fn with_number(number: u64) -> Option<Kind> {
                match number {
                    $($number => Some(Kind::$type),)*
                    _ => None,
                }
            }
        }

        impl AnyResource {
            pub fn erased(&self) -> &DynResource {
                match self {
                    $(AnyResource::$type(one) => one,)*
                }
            }
        }

        impl Resources {
            pub fn table(&self, kind: Kind) -> &DynRows {
                match kind {
                    $(Kind::$type => &self.$list.0,)*
                }
            }

            /// The caller may insert only resources of this kind.
            pub(crate) fn table_mut(&mut self, kind: Kind) -> &mut DynRows {
                match kind {
                    $(Kind::$type => &mut self.$list.0,)*
                }
            }
        }

        $(
            impl ResourceTable for $type {
                const KIND: Kind = Kind::$type;
            }

            impl From<$type> for AnyResource {
                fn from(one: $type) -> AnyResource {
                    AnyResource::$type(one)
                }
            }
        )*
    };
}

for_each_resource!(list);

/// Validates an E.164 number: `+` and 1 to 15 digits.
pub fn check_e164(field: &'static str, number: &str) -> Result<(), ValidationError> {
    let digits = number.strip_prefix('+').unwrap_or_default();
    if (1..=15).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit()) {
        return Ok(());
    }
    Err(ValidationError::new(field, reason!(BadNumber as not_e164, "is not E.164: '+' and 1 to 15 digits")))
}

/// Validates a list of E.164 prefixes, in which `+` stands for all numbers.
pub(crate) fn check_prefixes(prefixes: &[String]) -> Result<(), ValidationError> {
    let fits = |prefix: &String| prefix == "+" || check_e164("prefixes", prefix).is_ok();
    if prefixes.len() <= 1_000 && prefixes.iter().all(fits) {
        return Ok(());
    }
    Err(ValidationError::new(
        "prefixes",
        reason!(
            BadList as expects(example = "+44"),
            "must be at most 1000 prefixes of '+' and digits, such as {example}"
        ),
    ))
}
