//! The roles and the body limit of each resource type. A type without a row here has no routes, and does not compile
//! in the lists of resource types.

use axum::http::Method;
use tandem_state::config::*;

use crate::route_table::BodyLimit;
use crate::session::Session;
use crate::staff::Grant;

/// A resource type that the generic routes serve. The roles apply to a tenant's resources. Those of the provider are
/// for operators only, except that a reseller manages its own issuers, plans and rate decks.
pub trait Served: ResourceTable {
    const READ: UserRole;
    const WRITE: UserRole;
    const BODY: BodyLimit;
}

macro_rules! served {
    ($($type:ident: read $read:ident, write $write:ident, body $body:ident;)*) => {
        $(impl Served for $type {
            const READ: UserRole = UserRole::$read;
            const WRITE: UserRole = UserRole::$write;
            const BODY: BodyLimit = BodyLimit::$body;
        })*

        /// The roles that read and write a type. Some fields of a tenant have routes for its administrators.
        pub fn roles_of(kind: Kind) -> (UserRole, UserRole) {
            match kind {
                $(Kind::$type => (UserRole::$read, UserRole::$write),)*
                Kind::Tenant => (UserRole::Supervisor, UserRole::TenantAdmin),
                _ => (UserRole::Operator, UserRole::Operator),
            }
        }
    };
}

served! {
    Addon: read TenantAdmin, write TenantAdmin, body JSON;
    Callflow: read Supervisor, write TenantAdmin, body JSON;
    ChatGroup: read Supervisor, write TenantAdmin, body JSON;
    Conference: read Supervisor, write TenantAdmin, body JSON;
    Contact: read User, write TenantAdmin, body JSON;
    Crm: read TenantAdmin, write TenantAdmin, body JSON;
    Device: read TenantAdmin, write TenantAdmin, body JSON;
    Extension: read User, write TenantAdmin, body JSON;
    HolidayList: read Supervisor, write TenantAdmin, body JSON;
    IdentityProvider: read TenantAdmin, write TenantAdmin, body JSON;
    KeyProfile: read TenantAdmin, write TenantAdmin, body JSON;
    Location: read TenantAdmin, write TenantAdmin, body JSON;
    MicrosoftApp: read TenantAdmin, write TenantAdmin, body JSON;
    NightMode: read User, write TenantAdmin, body JSON;
    Number: read Supervisor, write TenantAdmin, body JSON;
    Queue: read Supervisor, write TenantAdmin, body JSON;
    Recorder: read TenantAdmin, write TenantAdmin, body JSON;
    ResalePrice: read Reseller, write Reseller, body JSON;
    RingGroup: read Supervisor, write TenantAdmin, body JSON;
    Rota: read User, write TenantAdmin, body JSON;
    SharedMailbox: read User, write TenantAdmin, body JSON;
    StreamToken: read TenantAdmin, write TenantAdmin, body JSON;
    User: read TenantAdmin, write TenantAdmin, body JSON;
    Webhook: read TenantAdmin, write TenantAdmin, body JSON;

    CdrFeed: read Operator, write Operator, body JSON;
    CrmTemplate: read Operator, write Operator, body JSON;
    DefaultShare: read Operator, write Operator, body JSON;
    DeniedPhone: read Operator, write Operator, body JSON;
    Firmware: read Operator, write Operator, body JSON;
    SipProxy: read Operator, write Operator, body JSON;
    Announcement: read Operator, write Operator, body JSON;
    DunningPolicy: read Operator, write Operator, body JSON;
    AreaCode: read Operator, write Operator, body JSON;
    CountryNumbers: read Operator, write Operator, body JSON;
    TaxRule: read Operator, write Operator, body JSON;
    ExchangeRate: read Operator, write Operator, body JSON;
    Handset: read Operator, write Operator, body JSON;
    HepCollector: read Operator, write Operator, body JSON;
    InnerNetwork: read Operator, write Operator, body JSON;
    Issuer: read Reseller, write Reseller, body JSON;
    MailRelay: read Operator, write Operator, body JSON;
    NumberRange: read Operator, write Operator, body JSON;
    NumberSupplier: read Operator, write Operator, body JSON;
    ObjectStore: read Operator, write Operator, body JSON;
    BankAccount: read Operator, write Operator, body JSON;
    PaymentGateway: read Operator, write Operator, body JSON;
    PhoneOverride: read Operator, write Operator, body JSON;
    Plan: read Reseller, write Reseller, body JSON;
    Product: read Operator, write Operator, body JSON;
    PushService: read Operator, write Operator, body JSON;
    RateDeck: read Reseller, write Reseller, body Bulk;
    RedirectService: read Operator, write Operator, body JSON;
    Retention: read Operator, write Operator, body JSON;
    LegalHold: read Operator, write Operator, body JSON;
    ScreeningRule: read Operator, write Operator, body JSON;
    SignupPage: read Operator, write Operator, body JSON;
    SmsGateway: read Operator, write Operator, body JSON;
    SpeechService: read Operator, write Operator, body JSON;
    SpendCap: read Operator, write Operator, body JSON;
    StirShaken: read Operator, write Operator, body JSON;
    Trunk: read Operator, write Operator, body JSON;
}

macro_rules! list_of {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        fn list_of(kind: Kind) -> &'static str {
            match kind { $(Kind::$type => stringify!($list),)* }
        }
    };
}
tandem_state::for_each_resource!(list_of);

/// The type that has the generic routes under this name of a path, such as `rate-decks`.
pub(super) fn kind_of(list: &str, of_provider: bool) -> Option<Kind> {
    let mut kinds = Vec::from_iter(of_provider.then_some(Kind::Tenant));
    macro_rules! add {
        ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
            kinds.extend([$(Kind::$type),*]);
        };
    }
    if of_provider {
        tandem_state::for_each_provider_resource!(add);
    } else {
        tandem_state::for_each_tenant_resource!(add);
    }
    kinds.into_iter().find(|kind| list_of(*kind).replace('_', "-") == list)
}

/// Whether a session may read this type as far as a limited role decides it.
pub fn is_read_by_staff(session: &Session, kind: Kind, of_provider: bool) -> bool {
    session.identity.limited_to.is_none_or(|role| {
        let list = list_of(kind).replace('_', "-");
        let of_tenant = (!of_provider).then(|| format!("T/{list}"));
        of_tenant.into_iter().chain([list]).any(|path| Grant::of(&Method::GET, &path).has(role))
    })
}
