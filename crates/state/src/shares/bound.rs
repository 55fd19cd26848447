//! How much of each table one tenant may hold. A resource type or a stored table that is missing here does not compile.

use super::Share;
use crate::config::Kind;

/// The limit that keeps one tenant from filling a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bound {
    /// The rows count towards this share.
    Share(Share),
    /// There is a limited number of rows for each row of this share.
    Follows(Share),
    /// A rule of the table's subject.
    Rule(&'static str),
    /// No tenant can add a row.
    Provider,
}

pub const fn of_resource(kind: Kind) -> Bound {
    match kind {
        Kind::Extension => Bound::Share(Share::Extensions),
        Kind::Device => Bound::Share(Share::Devices),
        Kind::KeyProfile => Bound::Share(Share::KeyProfiles),
        Kind::User => Bound::Share(Share::Users),
        Kind::Token => Bound::Share(Share::Tokens),
        Kind::Callflow => Bound::Share(Share::Flows),
        Kind::Queue => Bound::Share(Share::Queues),
        Kind::RingGroup => Bound::Share(Share::RingGroups),
        Kind::Conference => Bound::Share(Share::Rooms),
        Kind::SharedMailbox => Bound::Share(Share::Mailboxes),
        Kind::Location => Bound::Share(Share::Locations),
        Kind::NightMode => Bound::Share(Share::NightModes),
        Kind::HolidayList => Bound::Share(Share::HolidayLists),
        Kind::ChatGroup => Bound::Share(Share::ChatGroups),
        Kind::StreamToken => Bound::Share(Share::StreamTokens),
        Kind::ResalePrice => Bound::Share(Share::Prices),
        Kind::Object => Bound::Share(Share::Files),
        Kind::VoicemailMessage => Bound::Share(Share::Voicemail),
        Kind::Recording => Bound::Share(Share::Recordings),
        Kind::Subscription => Bound::Share(Share::Subscriptions),
        Kind::InstantMessage => Bound::Share(Share::InstantMessages),
        Kind::SmsOptOut => Bound::Share(Share::SmsOptOuts),
        Kind::Contact => Bound::Share(Share::Contacts),
        Kind::ScheduledCall => Bound::Share(Share::ScheduledCalls),
        Kind::Webhook => Bound::Share(Share::Webhooks),
        Kind::IdentityProvider => Bound::Share(Share::IdentityProviders),
        Kind::Crm => Bound::Share(Share::Crms),
        Kind::MicrosoftApp => Bound::Share(Share::MicrosoftApps),
        Kind::Number => Bound::Share(Share::Numbers),
        Kind::Mail => Bound::Follows(Share::Voicemail),
        Kind::Tenant => Bound::Follows(Share::Customers),
        Kind::PhoneOverride => Bound::Rule("only operators add them"),
        Kind::Addon => Bound::Rule("only staff and orders add them"),
        Kind::Trunk
        | Kind::MailRelay
        | Kind::InnerNetwork
        | Kind::RateDeck
        | Kind::RateTable
        | Kind::Plan
        | Kind::Issuer
        | Kind::Invoice
        | Kind::CdrFeed
        | Kind::SpendCap
        | Kind::ExchangeRate
        | Kind::AreaCode
        | Kind::NumberSupplier
        | Kind::NumberRange
        | Kind::Product
        | Kind::Handset
        | Kind::RedirectService
        | Kind::PaymentGateway
        | Kind::DunningPolicy
        | Kind::SignupPage
        | Kind::SmsGateway
        | Kind::SpeechService
        | Kind::SystemPrompt
        | Kind::PushService
        | Kind::CrmTemplate
        | Kind::HepCollector
        | Kind::Retention
        | Kind::DeniedPhone
        | Kind::Firmware
        | Kind::SipProxy
        | Kind::StirShaken
        | Kind::DefaultShare
        | Kind::ObjectStore => Bound::Provider,
    }
}

/// The bound of a subject's stored table, by the table's number.
pub const fn of_table(number: u64) -> Option<Bound> {
    Some(match number {
        1 | 2 | 6 | 8 | 9 | 14 | 15 | 35 | 49 | 51 | 62 | 66 => Bound::Provider,
        86 | 87 => Bound::Rule("only operators import tenants, and an idle import loses its rows"),
        7 => Bound::Share(Share::IdempotencyKeys),
        96 => Bound::Share(Share::SkippedDeliveries),
        44 => Bound::Share(Share::IncompleteSms),
        61 => Bound::Share(Share::ErasuresPerDay),
        4 => Bound::Share(Share::Calls),
        5 | 34 | 39 => Bound::Follows(Share::Calls),
        3 | 16 | 41 | 42 | 46 | 56 | 59 | 94 | 100 => Bound::Follows(Share::Extensions),
        67 => Bound::Rule("a queue call stays for 15 minutes, and other records until the next tick"),
        68 => Bound::Follows(Share::Users),
        69 => Bound::Rule("a tenant has at most DISPLAYS_MAX"),
        52 => Bound::Rule("a tenant has at most VERDICTS_MAX"),
        17 => Bound::Follows(Share::Queues),
        57 | 58 => Bound::Follows(Share::RingGroups),
        19 | 21 | 22 | 81 | 84 => Bound::Follows(Share::Numbers),
        30 => Bound::Follows(Share::Flows),
        32 => Bound::Follows(Share::Webhooks),
        33 => Bound::Follows(Share::Users),
        36 | 65 | 76 => Bound::Follows(Share::Recordings),
        53 => Bound::Follows(Share::InboundSmsPerMinute),
        12 | 24 | 28 | 45 | 47 | 63 | 85 => Bound::Rule("a tenant has one row"),
        64 => Bound::Rule("a seller has one row for each issuer"),
        82 => Bound::Rule("a tenant has one row for each node"),
        18 | 20 | 48 | 79 => Bound::Rule("a tenant has one row for each day or invoice"),
        10 | 11 => Bound::Rule("failed authentications expire, and cause bans"),
        23 | 25 | 26 | 27 => Bound::Rule("a tenant has few pending orders, ports and payments"),
        50 | 60 => Bound::Rule("only staff import them, and a reseller keeps a limited number"),
        40 => Bound::Rule("a tenant has at most CONVERSATIONS_MAX"),
        43 | 54 => Bound::Rule("a tenant queues at most QUEUED_PER_TENANT_MAX, and has a daily limit"),
        72 => Bound::Rule("only staff add them, and a reseller has a quota"),
        80 => Bound::Rule("emergency calls are never refused, and are forgotten after an hour"),
        88 | 89 => Bound::Share(Share::TrashMb),
        70 | 71 | 74 | 75 | 77 | 78 | 83 | 92 => Bound::Provider,
        73 => Bound::Rule("the history of alerts keeps RECORDS_MAX rows for all tenants"),
        90 => Bound::Share(Share::Certificates),
        93 => Bound::Rule("the orders of all tenants have a limit, and are forgotten after a week"),
        91 => Bound::Rule("a CRM has one row, and a webhook one more for each of its few replays"),
        95 => Bound::Rule("transcripts and notices have shares, and any other task belongs to one record"),
        97 | 99 => Bound::Rule("only operators move tenants, and a move has one row"),
        98 => Bound::Rule("at BACKLOG_MAX, a moving tenant gets no further calls, SMS or payments"),
        _ => return None,
    })
}
