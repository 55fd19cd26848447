//! The table of all resource types, and the items that are generated from it.
//!
//! A resource type is a type and a row in `for_each_tenant_resource` or `for_each_provider_resource`. The same type is
//! stored, read from the apply file, and accepted, returned and described by the API. Its table, snapshot section,
//! change handling, diff and reference checks are generated from the row. Its API routes also need a row of `served!`
//! in `api`, with their roles, and a scenario in `tests/openapi`. The compiler asks for its share, in
//! `shares/bound.rs`. Its page in the console is written by hand.

use tandem_encoding::Record;

use super::Resource;
use crate::config::{DynResource, DynRows, ResourceType, Rows};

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
