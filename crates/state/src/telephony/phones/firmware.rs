//! The firmware that provisioned phones of a model fetch.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{Common, Device, Resource, ValidationError, check_name};
use crate::ids::TenantId;
use crate::tenants::device::check_vendor_and_model;

/// The firmware of a phone model. Its provisioned phones fetch it from the URL.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Firmware {
    /// Name. Identifies the entry. Example: `"ht802"`.
    #[n(1)]
    pub name: String,
    /// Vendor. As the devices have it. Example: `"grandstream"`.
    #[n(2)]
    pub vendor: String,
    /// Model. Exactly as the devices have it, apart from hyphens. Example: `"ht802"`.
    #[n(3)]
    pub model: String,
    /// URL. The firmware's file, or its folder if the vendor's phones choose the file.
    /// Example: `"https://firmware.example.net/ht802"`.
    #[n(4)]
    pub url: String,
}

impl Firmware {
    /// A part of a name is not enough, because an HT802 must not get the firmware of an HT802 v2.
    fn is_for(&self, vendor: &str, model: &str) -> bool {
        self.vendor == vendor && self.model.replace('-', "") == model.replace('-', "")
    }
}

impl Resource for Firmware {
    const NOUN: &'static str = "firmware";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = 500;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_vendor_and_model(&self.vendor, &self.model)?;
        if self.url.is_empty() {
            return Err(ValidationError::new("url", reason!(Required as required, "is missing")));
        }
        if self.vendor == "acrobits" {
            return Err(ValidationError::new(
                "vendor",
                reason!(NotApplicable, "is an app, which its store updates"),
            ));
        }
        if self.vendor == "gigaset" && !self.url.contains("-V") {
            let why = reason!(
                BadUrl,
                "must keep Gigaset's file name, from whose `-V` on the base reads the version"
            );
            return Err(ValidationError::new("url", why));
        }
        crate::config::credentials::check_url("url", &self.url)
    }

    fn check_against_state(&self, state: &crate::State, _: TenantId) -> Result<(), ValidationError> {
        let mut all = state.all_of::<Firmware>(TenantId::PROVIDER);
        match all.find(|other| other.name != self.name && other.is_for(&self.vendor, &self.model)) {
            Some(other) => Err(ValidationError::new(
                "model",
                reason!(Duplicate, "already has the firmware {}", other.name),
            )),
            None => Ok(()),
        }
    }
}

impl Firmware {
    pub fn of<'a>(common: &'a Common, device: &Device) -> Option<&'a Firmware> {
        common.all_of::<Firmware>(TenantId::PROVIDER).find(|one| one.is_for(&device.vendor, &device.model))
    }
}
