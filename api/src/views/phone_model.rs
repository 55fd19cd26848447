//! JSON types for desk phone quality statistics and device imports.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The recent audio quality of one desk phone model.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneModelView {
    /// Model. The phone model. Example: `"t54w"`.
    pub model: String,
    /// Vendor. The phone's manufacturer. Example: `"yealink"`.
    pub vendor: String,
    /// Phones. The number of devices of this model, including those without an extension. Example: `25`.
    pub phones: u32,
    /// Calls. The number of this model's recent calls that have quality data. Example: `830`.
    pub calls: u64,
    /// Average MOS. The mean opinion score of those calls, multiplied by 100. Example: `432`.
    pub mos_x100: u16,
    /// Average packet loss. The packets lost per million in those calls. Example: `1200`.
    pub loss_ppm: u32,
}

/// The result of a desk phone import.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeviceImportView {
    /// Rows. The number of devices that were created or updated. Example: `25`.
    pub rows: u32,
}
