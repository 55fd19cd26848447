//! JSON types for desk phone quality statistics, device imports and previews.

use serde::{Deserialize, Serialize};
use tandem_state::Message;
use tandem_state::config::Device;
use utoipa::ToSchema;

use crate::views::ImportColumnView;

/// The configuration file of a phone, without its secrets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneConfigurationView {
    /// File name. The name under which the phone requests the file. Example: `"001565aabbcc.cfg"`.
    pub file: String,
    /// Content. The text of the file, in the vendor's format. Example: `"account.1.enable = 1"`.
    pub text: String,
}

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
    /// Devices. The first 1,000 devices, in the order of the file.
    #[serde(default)]
    pub devices: Vec<ImportedDeviceView>,
    /// Columns. How each column of the file was understood.
    #[serde(default)]
    pub columns: Vec<ImportColumnView>,
    /// Notes. Messages about omitted rows, rounded amounts and assumptions. Example: `["line 1 is left out"]`.
    #[serde(default)]
    pub notes: Vec<String>,
    /// Note messages. `notes`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub note_messages: Vec<Message>,
}

/// A device as an import creates or updates it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportedDeviceView {
    /// MAC address. In lower case, without separators. Example: `"001565aabbcc"`.
    pub mac: String,
    /// Vendor. The phone's manufacturer. Example: `"yealink"`.
    pub vendor: String,
    /// Model. The phone model. Example: `"t54w"`.
    pub model: String,
    /// Extension. The extension that the phone is assigned to. `null` if the phone is in stock. Example: `"101"`.
    pub extension: Option<String>,
}

impl ImportedDeviceView {
    pub fn of(device: &Device) -> ImportedDeviceView {
        let Device { mac, vendor, model, extension, .. } = device.clone();
        ImportedDeviceView { mac, vendor, model, extension }
    }
}
