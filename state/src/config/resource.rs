//! The nouns of the configuration.
//!
//! One more of them is a type in a file of this folder and a row in [`for_each_belonging`] or [`for_each_of_provider`]. The type is what is stored, what
//! the apply file reads, and what the API takes, gives and describes. Its table, its part of the snapshot, its changes, the
//! comparison with a file, the checks of who refers to whom, its rights and its paths in the API follow from that.

use std::fmt::Debug;
use std::sync::Arc;

use imbl::OrdMap;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{NAME_MAX, shown};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

pub use crate::billing::cdr_feed::{CdrFeed, CdrFormat};
pub use crate::billing::invoice::Invoice;
pub use crate::billing::issuer::Issuer;
pub use crate::billing::plan::Plan;
pub use crate::billing::rate_deck::{Markup, Rate, RateDeck};
pub use crate::billing::rate_table::RateTable;
pub use crate::billing::spend_cap::SpendCap;
pub use crate::billing::terms::{Billing, Guard, SpendLimits, Terms};
pub use crate::callflows::callflow::Callflow;
pub use crate::callflows::inner_network::InnerNetwork;
pub use crate::callflows::object::Object;
pub use crate::calls::scheduled_call::{Appointment, Callback, Purpose};
pub use crate::conferences::room::Room;
pub use crate::config::credentials::Login;
pub use crate::messaging::instant_message::Text;
pub use crate::messaging::mail::Mail;
pub use crate::messaging::mail_relay::{MailRelay, MailTls};
pub use crate::messaging::voicemail::Message;
pub use crate::numbers::did::{Number, NumberTarget};
pub use crate::queues::queue::{Queue, QueueAgent, QueueStrategy};
pub use crate::recordings::recording::{Recorded, Recording, RecordingTerms, Taken};
pub use crate::registrations::subscription::{Package, Watch};
pub use crate::tenants::calendar::Calendar;
pub use crate::tenants::device::{Device, Secret};
pub use crate::tenants::extension::{ANONYMOUS, Auth, Clear, Digests, Extension};
pub use crate::tenants::forwarding::{Forward, VOICEMAIL};
pub use crate::tenants::pbx::Pbx;
pub use crate::tenants::tenant::{DialRules, Limits, Tenant};
pub use crate::tenants::token::Token;
pub use crate::tenants::user::{User, UserRole, is_password_hash};
pub use crate::trunks::trunk::{Expected, Network, Proxy, Shows, Trunk};

/// Calls a macro with a row for each noun of a tenant: its number, which is never used again; its list, as the apply file
/// and the API's paths name it; its type. What others refer to stands before them.
#[macro_export]
macro_rules! for_each_belonging {
    ($then:ident) => {
        $crate::for_each_belonging!($then;);
    };
    ($then:ident; $($before:tt)*) => {
        $then! {
            $($before)*
            3 extensions Extension,
            23 queues Queue,
            24 rooms Room,
            7 flows Callflow,
            4 numbers Number,
            5 devices Device,
            22 users User,
        }
    };
}

/// The same for the nouns of the provider, which stand beside the tenants. Users are there and in tenants.
#[macro_export]
macro_rules! for_each_of_provider {
    ($then:ident) => {
        $crate::for_each_of_provider!([$then] 22 users User,);
    };
    ([$($then:tt)*] $($before:tt)*) => {
        $($then)*! {
            $($before)*
            6 trunks Trunk,
            11 mail_relays MailRelay,
            12 inner_networks InnerNetwork,
            15 rate_decks RateDeck,
            17 plans Plan,
            18 issuers Issuer,
            20 cdr_feeds CdrFeed,
            21 spend_caps SpendCap,
        }
    };
}

/// All of them, with tenants themselves, and with those that are in no file.
#[macro_export]
macro_rules! for_each_resource {
    ($then:ident) => {
        $crate::for_each_of_provider!([$crate::for_each_belonging] $then; 1 tenants Tenant, 2 tokens Token, 8 objects Object, 9 messages Message, 25 recordings Recording, 10 mails Mail, 13 watches Watch, 14 texts Text, 16 rate_tables RateTable, 19 invoices Invoice, 26 appointments Appointment,);
    };
}

/// What a noun says of itself.
pub trait Resource:
    Clone + Debug + Default + PartialEq + Record + Serialize + DeserializeOwned + ToSchema + Send + Sync + 'static
{
    /// What one is called in messages, such as `extension`.
    const NOUN: &'static str;
    /// The field by which one is known in its tenant.
    const KEY: &'static str;
    /// Fields that are taken and never shown.
    const SECRETS: &'static [&'static str] = &[];
    /// Fields that users see of their own extension alone.
    const PRIVATE: &'static [&'static str] = &[];
    /// What it uses now, shown beside it.
    const FIGURES: &'static [Figure] = &[];
    /// What is known of one now, shown when it alone is asked for.
    const LIVE: &'static [Live] = &[];
    /// Calls come from it and go to it, under its key.
    const HAS_CALLS: bool = false;
    /// Others belong to it.
    const IS_TENANT: bool = false;
    /// One can be the provider's own.
    const IS_OF_PROVIDER: bool = false;
    /// One can be a tenant's.
    const IS_OF_TENANTS: bool = !Self::IS_TENANT && !Self::IS_OF_PROVIDER;
    /// Tenants refer to the provider's.
    const SERVES_TENANTS: bool = false;
    /// It is never changed, only removed.
    const IS_FINAL: bool = false;
    /// It is removed with what it refers to, and does not stand in the way of that.
    const GOES_ALONG: bool = false;
    /// How many there may be in the cluster.
    const MAX: usize = usize::MAX;
    /// What [`Resource::claim`] gives.
    const CLAIM: &'static str = Self::NOUN;

    /// By which it is known in its tenant.
    fn key(&self) -> &str;

    /// A key that somebody wrote, as it is stored.
    fn plain_key(written: &str) -> String {
        written.to_owned()
    }

    /// The operator makes and removes the one of this key; its tenant may only change it.
    fn is_granted(_key: &str) -> bool {
        false
    }

    /// Whether only the operator may make this of what there was.
    fn is_for_operator(&self, _former: Option<&Self>) -> bool {
        false
    }

    /// Whether its values are acceptable.
    fn check(&self) -> Result<(), Unfit>;

    /// Whether it can be the provider's, or a tenant's.
    fn check_owner(&self, _is_provider: bool) -> Result<(), Unfit> {
        Ok(())
    }

    /// Makes of what was given what is stored: secrets are sealed, and those that it leaves unsaid are as before or drawn.
    fn complete(&mut self, _former: Option<&Self>, _domain: &str, _edge: &dyn Edge) -> Result<(), Unfit> {
        Ok(())
    }

    /// What the log alone knows of it goes on, whatever was asked.
    fn keeps(&mut self, _former: &Self) {}

    /// Takes away secrets that can be used as they stand; what is a digest may stay.
    fn conceal(&mut self) {}

    /// What only one of its kind may have, in all tenants together.
    fn claim(&self) -> Option<&str> {
        None
    }

    /// SHA-256 of a secret: whoever shows that is known by it.
    fn secret_hash(&self) -> Option<[u8; 32]> {
        None
    }

    /// What tenants may have to pay for: it can be in their plans.
    fn features(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// What has to be there as long as this is.
    fn refers_to(&self) -> Vec<Reference> {
        Vec::new()
    }

    /// Whether it fits to what it refers to, which is there, and to who refers to it.
    fn goes_with(&self, _state: &State, _tenant: TenantId) -> Result<(), Unfit> {
        Ok(())
    }

    /// What can't be there beside it, for one could not tell whom a caller means.
    fn excludes(&self) -> Option<Reference> {
        None
    }

    /// It says something of one that is there, and makes none.
    fn is_remark(&self) -> bool {
        false
    }

    /// The queue that it belongs to: some supervisors see those of a few alone.
    fn queue(&self) -> Option<&str> {
        None
    }

    /// Whether it is about this extension, so that its user sees it.
    fn is_of(&self, _extension: &str) -> bool {
        true
    }

    /// Whether this change of it ends the sessions of who is logged in by it.
    fn ends_sessions(&self, _now: &Self) -> bool {
        false
    }

    /// Whether this change of it ends the registrations under its key, or of the whole tenant; `None`: it is removed.
    fn ends_registrations(&self, _now: Option<&Self>) -> bool {
        false
    }
}

/// What is done where a configuration comes in: the state draws nothing, and knows no MD5 and no time zones.
pub trait Edge {
    /// The HA1 digests of a password.
    fn digests(&self, user: &str, domain: &str, password: &str) -> Digests;

    /// Another secret that follows from this one, and does not tell it.
    fn derived(&self, secret: &str) -> String;

    /// The time of day.
    fn now(&self) -> ClusterTime;

    /// A new secret; empty when the system has no randomness, which no resource accepts.
    fn draw(&self) -> String;

    /// The hash of a password: this one, if it was made of the same.
    fn hashed(&self, password: &str, known: &str) -> String;

    /// Whether readers can show times in this zone.
    fn knows_zone(&self, name: &str) -> bool;
}

/// A value that is not acceptable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unfit {
    /// Of which field.
    pub field: &'static str,
    /// Such as `is not 1 to 15 digits`.
    pub why: String,
}

impl Unfit {
    pub(crate) fn new(field: &'static str, why: impl Into<String>) -> Unfit {
        Unfit { field, why: why.into() }
    }
}

/// Whether something can be called so.
pub(crate) fn check_name(field: &'static str, name: &str) -> Result<(), Unfit> {
    let fits = |b: u8| b.is_ascii_alphanumeric() || b"._-".contains(&b);
    // `.` and `..` mean something else in a path.
    if (1..=NAME_MAX).contains(&name.len()) && name.bytes().all(fits) && name.bytes().any(|b| b != b'.') {
        return Ok(());
    }
    Err(Unfit::new(field, format!("is not 1 to {NAME_MAX} letters, digits, '.', '_' and '-'")))
}

/// Whether somebody can be called by it: digits, with a `+` before them or not.
pub(crate) fn is_number(text: &str) -> bool {
    let digits = text.strip_prefix('+').unwrap_or(text);
    (1..=20).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit())
}

/// Whether an e-mail can go there. Its server knows better, and is asked.
pub(crate) fn check_email(field: &'static str, address: &str) -> Result<(), Unfit> {
    let is_plain = |text: &str| {
        !text.is_empty() && text.bytes().all(|b| b.is_ascii_graphic() && !b"<>,;:\"()".contains(&b))
    };
    let fits = |(user, host): (&str, &str)| is_plain(user) && is_plain(host) && !host.contains('@');
    if address.len() <= 254 && address.split_once('@').is_some_and(fits) {
        return Ok(());
    }
    Err(Unfit::new(field, format!("{:?} is no e-mail address", shown(address))))
}

/// A number that is shown beside a resource.
#[derive(Debug, Clone, Copy)]
pub struct Figure {
    /// The field's name.
    pub name: &'static str,
    /// What it counts.
    pub what: &'static str,
    /// Counts it, for a tenant and a key.
    pub count: fn(&State, TenantId, &str) -> u32,
}

/// What is shown of a resource as it is now: beside its fields, or in place of one.
#[derive(Debug, Clone, Copy)]
pub struct Live {
    /// The field's name.
    pub name: &'static str,
    /// What stands there.
    pub what: &'static str,
    /// Finds it, for a tenant and a key.
    pub value: fn(&State, TenantId, &str) -> serde_json::Value,
}

/// Names a resource of the same tenant, or one of the provider's that serves tenants.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reference {
    /// Which noun.
    pub kind: Kind,
    /// Its key.
    pub key: String,
}

/// A table: by tenant and key.
pub type Rows<T> = OrdMap<(TenantId, String), Arc<T>>;

/// What follows for each noun from its row in the list.
pub trait Listed: Resource + Into<AnyResource> {
    /// Which noun.
    const KIND: Kind;

    /// Its table.
    fn rows(of: &Resources) -> &Rows<Self>;
    /// Its table.
    fn rows_mut(of: &mut Resources) -> &mut Rows<Self>;
}

macro_rules! list {
    ($($number:tt $list:ident $type:ident,)*) => {
        /// Which noun.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
        pub enum Kind {
            $(#[doc = concat!("A [`", stringify!($type), "`].")] #[n($number)] $type,)*
        }

        /// A resource of any kind.
        #[derive(Debug, Clone, PartialEq, Eq, Record)]
        pub enum AnyResource {
            $(#[doc = concat!("A [`", stringify!($type), "`].")] #[n($number)] $type(#[n(1)] $type),)*
        }

        /// The tables.
        #[derive(Debug, Clone, Default, PartialEq, Eq)]
        pub struct Resources {
            $(#[doc = concat!("Each [`", stringify!($type), "`].")] pub $list: Rows<$type>,)*
        }

        /// Each list with the field that is the key in it, whether it stands beside the tenants, and whether in them.
        pub const LISTS: &[(&str, &str, bool, bool)] = &[$((
            stringify!($list),
            $type::KEY,
            $type::IS_TENANT || $type::IS_OF_PROVIDER,
            $type::IS_OF_TENANTS,
        )),*];

        impl Kind {
            /// The first in order.
            pub(crate) const FIRST: Kind = [$(Kind::$type),*][0];

            /// What one is called in messages.
            pub fn noun(self) -> &'static str {
                match self {
                    $(Kind::$type => $type::NOUN,)*
                }
            }

            /// Whose one is to which something of this tenant refers.
            pub(crate) fn owner(self, tenant: TenantId) -> TenantId {
                let serves_tenants = match self {
                    $(Kind::$type => $type::SERVES_TENANTS,)*
                };
                if serves_tenants { TenantId::PROVIDER } else { tenant }
            }

            /// Whether one is removed with what it refers to.
            pub(crate) fn goes_along(self) -> bool {
                match self {
                    $(Kind::$type => $type::GOES_ALONG,)*
                }
            }
        }

        impl Resources {
            /// How many there are.
            pub fn len(&self) -> usize {
                0 $(+ self.$list.len())*
            }

            /// Whether there is none.
            pub fn is_empty(&self) -> bool {
                self.len() == 0
            }
        }

        $(
            impl Listed for $type {
                const KIND: Kind = Kind::$type;

                fn rows(of: &Resources) -> &Rows<Self> {
                    &of.$list
                }

                fn rows_mut(of: &mut Resources) -> &mut Rows<Self> {
                    &mut of.$list
                }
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

/// What an operator calls it: `tenant acme`, `token ci`, `extension acme/101`.
pub(crate) fn named<T: Resource>(tenant: &str, key: &str) -> String {
    let (tenant, key) = (shown(tenant), shown(key));
    if T::IS_TENANT || T::IS_OF_PROVIDER {
        format!("{} {key}", T::NOUN)
    } else {
        format!("{} {tenant}/{key}", T::NOUN)
    }
}

/// `+` and 1 to 15 digits.
pub(crate) fn e164(field: &'static str, number: &str) -> Result<(), Unfit> {
    let digits = number.strip_prefix('+').unwrap_or_default();
    if (1..=15).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit()) {
        return Ok(());
    }
    Err(Unfit::new(field, "is not E.164: '+' and 1 to 15 digits"))
}
