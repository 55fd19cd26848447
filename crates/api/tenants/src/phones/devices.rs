//! Bulk import of desk phones from a table, for provisioning.

use std::collections::BTreeMap;

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::Upload;
use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::refusal_text::render;
use tandem_api_core::resources::import_all;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::{DeviceImportView, ImportColumnView, ImportedDeviceView};
use tandem_sheets::phones::{self, Phone, PhoneList};
use tandem_sheets::{ImportError, Limits, Mapping};
use tandem_state::bounds::CHANGES_MAX;
use tandem_state::config::{Device, Resource, ValidationError};
use tandem_state::{Message, State, TenantId, message};
use utoipa::IntoParams;

/// Maximum number of devices in the response.
const DEVICES_SHOWN_MAX: usize = 1_000;
/// Maximum number of vendors without a template that the response names.
const VENDORS_SHOWN_MAX: usize = 20;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(import), Access::TENANT_ADMIN, BodyLimit::Table, ListKind::No);
}

/// Options for an import of desk phones.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct DeviceImportOptions {
    /// The vendor for rows that have none, such as `yealink`.
    #[serde(default)]
    vendor: String,
    /// The model for rows that have none, such as `t54w`.
    #[serde(default)]
    model: String,
    /// Report how the file is understood, without importing.
    #[serde(default)]
    dry_run: bool,
    /// Comma-separated mappings of a field to a column's header or number, such as `mac=Serial,extension=3`. Use
    /// `ignore=HEADER` to skip a column.
    #[serde(default)]
    map: String,
}

/// Import desk phones
///
/// Creates or updates one device for each row of a CSV, XLSX or ZIP file. The columns are `mac`, `vendor`, `model` and
/// `extension`. Only `mac` is required if the query gives `vendor` and `model`. An existing device keeps the values
/// that the file omits. One invalid row rejects the whole file. Only an operator can upload more than 256 KiB.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/devices", tag = "devices",
    params(("tenant" = String, Path), DeviceImportOptions),
    request_body(content = String, content_type = "text/csv"), responses((status = 200, body = DeviceImportView)))]
pub(crate) async fn import(
    api: Shared,
    Path(name): Path<String>,
    Query(options): Query<DeviceImportOptions>,
    Upload { mut session, key, bytes }: Upload,
) -> Result<JsonResponse<DeviceImportView>, Problem> {
    if !options.dry_run {
        session.view = api.consistent_view().await?;
    }
    let (tenant, _) = session.tenant(&name)?;
    let mapping = Mapping::parse(&options.map).map_err(ImportError::from)?;
    let limits = if session.is_operator() { Limits::OPERATOR } else { Limits::of_tenant(bytes.len()) };
    import_all(&api, session, key, (name.as_str(), options.dry_run), move |state: &State| {
        let domain = state.tenant(tenant).map_or("", |own| own.domain.as_str());
        let importer = Importer { state, tenant, domain, options: &options, vendors: vendors() };
        importer.devices(phones::read(&bytes, &mapping, limits)?)
    })
    .await
}

/// The vendors that have a provisioning template.
fn vendors() -> Vec<&'static str> {
    let mut vendors: Vec<&str> = tandem_api_core::PHONE_TEMPLATES
        .iter()
        .filter_map(|(path, _)| Some(path.split_once('/')?.0))
        .collect();
    vendors.dedup();
    vendors
}

/// Turns the rows of a list into one tenant's devices.
struct Importer<'a> {
    state: &'a State,
    tenant: TenantId,
    domain: &'a str,
    options: &'a DeviceImportOptions,
    vendors: Vec<&'static str>,
}

impl Importer<'_> {
    fn devices(&self, list: PhoneList) -> Result<(Vec<Device>, DeviceImportView), ImportError> {
        let PhoneList { phones, mut errors, report } = list;
        if phones.len() > CHANGES_MAX {
            return Err(format!("the file has {} rows; the limit is {CHANGES_MAX}", phones.len()).into());
        }
        let mut devices = Vec::new();
        for phone in &phones {
            match self.device(phone) {
                Ok(device) => devices.push(device),
                Err((value, cause)) => errors.add(phone.line, "", value, cause),
            }
        }
        errors.check()?;
        let notes = Vec::from_iter(report.notes.into_iter().chain(self.unsupported(&devices)));
        let view = DeviceImportView {
            rows: u32::try_from(devices.len()).unwrap_or(u32::MAX),
            devices: devices.iter().take(DEVICES_SHOWN_MAX).map(ImportedDeviceView::of).collect(),
            columns: report.columns.into_iter().map(ImportColumnView::of).collect(),
            notes: Message::texts(&notes),
            note_messages: notes,
        };
        Ok((devices, view))
    }

    /// The device for a row, or the invalid value and the cause.
    fn device<'p>(&self, phone: &'p Phone) -> Result<Device, (&'p str, Message)> {
        let existing = self.state.find::<Device>(self.tenant, &phone.mac);
        let mut device = Device { mac: phone.mac.clone(), ..existing.cloned().unwrap_or_default() };
        if let Some(vendor) = [&phone.vendor, &self.options.vendor].into_iter().find(|text| !text.is_empty())
        {
            device.vendor = phones::vendor(vendor, &self.vendors);
        }
        if let Some(model) = [&phone.model, &self.options.model].into_iter().find(|text| !text.is_empty()) {
            device.model = phones::slug(model);
        }
        if !phone.extension.is_empty() {
            let unknown = || {
                (
                    phone.extension.as_str(),
                    message!(not_an_extension(number = phone.extension), "is not an extension of the tenant"),
                )
            };
            self.state.extension(self.tenant, &phone.extension).ok_or_else(unknown)?;
            device.extension = Some(phone.extension.clone());
        }
        let checked = device.complete(existing, self.domain, &HostEnv).and_then(|()| device.check());
        checked.map(|()| device).map_err(|ValidationError { field, why }| {
            let why = render(&why).between(&format!("{field} "), "");
            match field {
                "vendor" | "model" => ("", message!(needs_default(setting = field), "{why}")),
                _ => ("", why.with("setting", &field)),
            }
        })
    }

    /// One note for each vendor whose phones cannot be provisioned.
    fn unsupported(&self, devices: &[Device]) -> Vec<Message> {
        let mut counts = BTreeMap::<&str, usize>::new();
        for device in devices.iter().filter(|device| !self.vendors.contains(&device.vendor.as_str())) {
            *counts.entry(&device.vendor).or_default() += 1;
        }
        let note = |(vendor, count): (&str, usize)| {
            message!(
                vendor_unsupported(vendor, count),
                "the vendor {vendor} has no provisioning template, so its phones ({count}) get no settings; templates \
                 exist for {}",
                self.vendors.join(", ")
            )
        };
        counts.into_iter().take(VENDORS_SHOWN_MAX).map(note).collect()
    }
}
