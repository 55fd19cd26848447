//! The phones in calls: their models and firmware, their own quality reports, and the deny list. Also the keys and
//! the overridden settings of provisioned phones.

mod deny;
pub(crate) mod endpoint;
mod firmware;
pub(crate) mod keys;
pub mod legacy;
mod model;
mod overrides;
mod report;

pub use deny::DeniedPhone;
pub use endpoint::{DialogKey, Endpoint, EndpointRole, POOR_MOS_X100, PartyMedia};
pub use firmware::Firmware;
pub use keys::{KeyProfile, KeyType, PhoneKey, PlacedKeys};
pub use model::PhoneModel;
pub use overrides::PhoneOverride;
pub use report::{PhoneMetrics, PhoneReport};
