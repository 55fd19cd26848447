//! The phones in calls: their models and firmware, their own quality reports, and the deny list.

mod deny;
pub(crate) mod endpoint;
mod model;
mod report;

pub use deny::DeniedPhone;
pub use endpoint::{DialogKey, Endpoint, EndpointRole, POOR_MOS_X100};
pub use model::PhoneModel;
pub use report::{PhoneMetrics, PhoneReport};
