//! The table of shares. `apply` reads it, so a change takes a new state machine version. A test compares the sizing
//! page with it.

/// A row of the table. [`Share::terms_in`] has an operator's defaults in place of the built-in ones.
#[derive(Debug, Clone, Copy)]
pub struct ShareTerms {
    /// The key in a tenant's `shares`, and the name in refusals and events.
    pub name: &'static str,
    /// The share of a tenant for which no operator has set one.
    pub standard: u32,
    /// The same on probation.
    pub probation: u32,
    /// The most rows in the cluster.
    pub cluster: Option<u32>,
    /// The part of `cluster` that only the provider's own rows can use.
    pub reserve: u32,
    /// Whether the subject itself allows no more than `standard`, so that no operator can raise the share.
    pub is_capped: bool,
    pub meaning: &'static str,
}

impl ShareTerms {
    /// The size of the cluster's table at which tenants can add no more.
    pub fn for_tenants(self) -> Option<u32> {
        self.cluster.map(|rows| rows.saturating_sub(self.reserve))
    }
}

macro_rules! shares {
    ($(
        $share:ident $name:literal $standard:literal $probation:literal ($cluster:expr) $reserve:literal
        $is_capped:literal $meaning:literal,
    )*) => {
        /// Something of which each tenant may hold a limited amount.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Share {
            $($share,)*
        }

        impl Share {
            pub const ALL: &[Share] = &[$(Share::$share,)*];

            pub const fn terms(self) -> ShareTerms {
                match self {
                    $(Share::$share => ShareTerms {
                        name: $name,
                        standard: $standard,
                        probation: $probation,
                        cluster: $cluster,
                        reserve: $reserve,
                        is_capped: $is_capped,
                        meaning: $meaning,
                    },)*
                }
            }
        }
    };
}

shares! {
    Extensions "extensions" 200_000 200 (None) 0 false "Extensions",
    Devices "devices" 200_000 200 (None) 0 false "Desk phones",
    KeyProfiles "key_profiles" 1_000 20 (None) 0 false "Key profiles of desk phones",
    Numbers "numbers" 500_000 2_000 (None) 0 false "Internal numbers and DIDs",
    Users "users" 100_000 200 (Some(500_000)) 5_000 false "Users",
    Tokens "tokens" 20_000 600 (Some(200_000)) 10_000 false "Console sessions, API tokens and one-time links",
    IdempotencyKeys "idempotency_keys" 10_000 1_000 (Some(100_000)) 10_000 false "Idempotency keys",
    Flows "flows" 10_000 100 (None) 0 false "Call flows",
    Queues "queues" 10_000 50 (None) 0 false "Queues",
    RingGroups "ring_groups" 10_000 50 (None) 0 false "Ring groups",
    Rooms "rooms" 50_000 50 (None) 0 false "Conference rooms",
    Mailboxes "mailboxes" 10_000 50 (None) 0 false "Shared mailboxes",
    Locations "locations" 1_000 20 (None) 0 true "Emergency locations",
    NightModes "night_modes" 1_000 20 (None) 0 false "Night modes",
    HolidayLists "holiday_lists" 200 10 (None) 0 false "Holiday lists",
    Rotas "rotas" 100 5 (None) 0 false "On-call rotas",
    ChatGroups "chat_groups" 5_000 50 (Some(50_000)) 0 false "Chat groups",
    StreamTokens "stream_tokens" 1_000 20 (Some(100_000)) 0 false "Tokens for audio streams",
    Prices "prices" 20_000 100 (None) 0 false "A reseller's prices",
    Files "files" 20_000 100 (Some(1_000_000)) 0 false "Prompts, documents and cached speech",
    Voicemail "voicemail" 10_000_000 500 (Some(200_000)) 0 false "Voicemail messages and faxes",
    Recordings "recordings" 100_000_000 1_000 (Some(1_000_000)) 0 false "Call recordings",
    Subscriptions "subscriptions" 200_000 2_000 (Some(500_000)) 0 false "Subscriptions (BLF, presence, MWI)",
    InstantMessages "instant_messages" 20_000 500 (Some(100_000)) 0 false "Messages that wait for phones",
    Contacts "contacts" 10_000 500 (Some(1_000_000)) 0 true "Contacts in the phone book",
    ScheduledCalls "scheduled_calls" 5_000 100 (Some(100_000)) 0 true "Scheduled calls and queue callbacks",
    Webhooks "webhooks" 20 5 (Some(100_000)) 20 true "Webhooks",
    IdentityProviders "identity_providers" 10 2 (Some(100_000)) 10 true "Identity providers",
    Crms "crms" 5 2 (Some(100_000)) 0 true "CRMs",
    MicrosoftApps "microsoft_apps" 10 2 (Some(100_000)) 0 true "Microsoft apps",
    Recorders "recorders" 4 1 (Some(10_000)) 0 true "SIPREC recorders",
    PendingTranscripts "pending_transcripts" 1_000 50 (Some(20_000)) 0 true "Files that wait for a transcript",
    PendingNotices "pending_notices" 2_000 100 (Some(200_000)) 0 false "Queued e-mails about orders and payments",
    SkippedDeliveries "skipped_deliveries" 2_000 50 (Some(100_000)) 10_000 false "Listed items that receivers refused",
    ErasuresPerDay "erasures_per_day" 200 5 (Some(1_000)) 0 false "Erasures that are open or less than a day old",
    InboundSmsPerMinute "inbound_sms_per_minute" 3_000 60 (None) 0 false "Inbound SMS parts in a minute",
    IncompleteSms "incomplete_sms" 1_000 50 (Some(10_000)) 0 false "Inbound SMS that wait for further parts",
    SmsOptOuts "sms_opt_outs" 100_000 500 (None) 0 false "Numbers that have opted out of SMS",
    Calls "calls" 10_000 30 (None) 0 false "Concurrent calls",
    Customers "customers" 10_000 10 (None) 0 false "A reseller's customers",
    Issuers "issuers" 5 1 (Some(2_000)) 0 false "A reseller's own issuers",
    Plans "plans" 50 5 (Some(2_000)) 0 false "A reseller's own plans",
    RateDecks "rate_decks" 10 1 (Some(1_000)) 0 false "A reseller's own rate decks",
    Certificates "certificates" 10 0 (Some(20_000)) 1_000 false "Names with a TLS certificate by ACME",
    TrashMb "trash_mb" 64 4 (Some(512)) 0 false "The trash, in MiB",
}

impl Share {
    pub const fn name(self) -> &'static str {
        self.terms().name
    }

    pub fn named(name: &str) -> Option<Share> {
        Share::ALL.iter().copied().find(|share| share.name() == name)
    }
}
