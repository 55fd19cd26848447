//! Models of desk phones.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// How calls of a model sounded lately.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneModelView {
    /// Such as `t54w`.
    pub model: String,
    /// Who makes it.
    pub vendor: String,
    /// How many there are, with those in stock.
    pub phones: u32,
    /// Of how many of the latest calls it is known how they sounded.
    pub calls: u64,
    /// Their mean opinion score times 100, on average.
    pub mos_x100: u16,
    /// Packets lost per million, on average.
    pub loss_ppm: u32,
}

/// What came of a list of desk phones.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeviceImportView {
    /// How many phones it has.
    pub rows: u32,
}
