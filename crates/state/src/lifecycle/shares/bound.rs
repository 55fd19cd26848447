//! How much of each table one tenant may hold. A resource type that is missing here does not compile.
//! A subject's table declares its own bound.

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
        Kind::Rota => Bound::Share(Share::Rotas),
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
        Kind::Recorder => Bound::Share(Share::Recorders),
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
        | Kind::TaxRule
        | Kind::AreaCode
        | Kind::CountryNumbers
        | Kind::LegalHold
        | Kind::ScreeningRule
        | Kind::ScreeningVersion
        | Kind::NumberSupplier
        | Kind::NumberRange
        | Kind::Product
        | Kind::Handset
        | Kind::RedirectService
        | Kind::PaymentGateway
        | Kind::BankAccount
        | Kind::DunningPolicy
        | Kind::SignupPage
        | Kind::Announcement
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
