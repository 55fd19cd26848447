//! Bulk import of desk phones from CSV, for provisioning.

use std::collections::BTreeMap;

use csv::{ReaderBuilder, StringRecord, Trim};
use serde::Deserialize;
use tandem_state::bounds::CHANGES_MAX;
use tandem_state::config::{ConfigChange, Device, Resource, ValidationError};
use tandem_state::{Command, State, TenantId};
use utoipa::IntoParams;

use super::Shared;
use crate::change::{Upload, execute};
use crate::config_edge::HostEnv;
use crate::csv_table::{CsvError, delimiter, strip_bom};
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::JsonResponse;
use crate::views::DeviceImportView;

/// Defaults for values that the file omits.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct DeviceDefaults {
    /// The vendor for rows that have none, such as `yealink`.
    #[serde(default)]
    vendor: String,
    /// The model for rows that have none, such as `t54w`.
    #[serde(default)]
    model: String,
}

/// Each column, with its accepted headers. Headers are compared by their letters only.
const COLUMNS: [(&str, &[&str]); 4] = [
    ("mac", &["mac", "macaddress", "macaddr", "macadresse"]),
    ("vendor", &["vendor", "manufacturer", "maker", "brand", "make"]),
    ("model", &["model", "type", "device", "product"]),
    ("extension", &["extension", "ext", "number", "user"]),
];

/// Maximum number of invalid rows that are reported.
const REPORTED_ROWS_MAX: usize = 20;

/// Import desk phones from CSV
///
/// Creates or updates one device for each row. The columns are `mac`, `vendor`, `model` and `extension`. Only `mac` is
/// required if the query gives `vendor` and `model`. An existing device keeps the values that the file omits. One
/// invalid row rejects the whole file.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/devices", tag = "devices",
    params(("tenant" = String, Path), DeviceDefaults),
    request_body(content = String, content_type = "text/csv"), responses((status = 200, body = DeviceImportView)))]
pub(crate) async fn import(
    api: Shared,
    Path(name): Path<String>,
    Query(defaults): Query<DeviceDefaults>,
    Upload { session, key, bytes, _permit }: Upload,
) -> Result<JsonResponse<DeviceImportView>, Problem> {
    session.require_operator()?;
    let (tenant, own) = session.tenant(&name)?;
    let devices = read(&bytes, &defaults, &session.view, (tenant, &own.domain))?;
    let rows = u32::try_from(devices.len()).unwrap_or(u32::MAX);
    let changes = devices.into_iter().map(|device| ConfigChange::put(name.as_str(), device)).collect();
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    Ok(JsonResponse::ok(done.position, DeviceImportView { rows }))
}

fn read(
    text: &[u8],
    defaults: &DeviceDefaults,
    view: &State,
    (tenant, domain): (TenantId, &str),
) -> Result<Vec<Device>, CsvError> {
    let text = strip_bom(text)?;
    let unreadable = |error: csv::Error| format!("invalid CSV: {error}");
    let mut reader =
        ReaderBuilder::new().delimiter(delimiter(text)).flexible(true).trim(Trim::All).from_reader(text);
    let headers = reader.headers().map_err(unreadable)?.clone();
    let columns = columns(&headers);
    if !columns.contains_key("mac") {
        let header_list: Vec<&str> = headers.iter().collect();
        return Err(format!("no column is named mac; found: {}", header_list.join(", ")).into());
    }
    let (mut devices, mut bad) = (BTreeMap::<String, Device>::new(), Vec::new());
    for row in reader.records() {
        let row = row.map_err(unreadable)?;
        let line = row.position().map_or(0, csv::Position::line);
        let field =
            |name: &str| columns.get(name).and_then(|at| row.get(*at)).filter(|text| !text.is_empty());
        let Some(mac) = field("mac") else {
            if row.iter().any(|text| !text.is_empty()) {
                bad.push(format!("line {line}: the MAC address is missing"));
            }
            continue;
        };
        let mac = Device::normalize_key(mac);
        let existing = view.find::<Device>(tenant, &mac);
        let mut device = Device { mac: mac.clone(), ..existing.cloned().unwrap_or_default() };
        let value_of = |name: &str, fallback: &str, known: &str| {
            let chosen =
                field(name).or(Some(fallback).filter(|fallback| !fallback.is_empty())).unwrap_or(known);
            chosen.to_lowercase().replace([' ', '_'], "-")
        };
        device.vendor = value_of("vendor", &defaults.vendor, &device.vendor);
        device.model = value_of("model", &defaults.model, &device.model);
        device.extension = field("extension").map(str::to_owned).or(device.extension);
        let checked = device.complete(existing, domain, &HostEnv).and_then(|()| device.check());
        if let Err(ValidationError { field, why }) = checked {
            bad.push(format!("line {line}: {field} {}", crate::refusal_text::reword(&why)));
        } else if devices.insert(mac.clone(), device).is_some() {
            bad.push(format!("line {line}: {mac} is listed twice"));
        }
    }
    let more = bad.len().saturating_sub(REPORTED_ROWS_MAX);
    bad.truncate(REPORTED_ROWS_MAX);
    bad.extend((more > 0).then(|| format!("and {more} more rows")));
    match devices.len() {
        _ if !bad.is_empty() => Err(CsvError(bad)),
        0 => Err("the file has no rows".to_owned().into()),
        many if many > CHANGES_MAX => {
            Err(format!("the file has {many} rows; the limit is {CHANGES_MAX}").into())
        }
        _ => Ok(devices.into_values().collect()),
    }
}

fn columns(headers: &StringRecord) -> BTreeMap<&'static str, usize> {
    let letters =
        |name: &str| name.chars().filter(char::is_ascii_alphabetic).collect::<String>().to_ascii_lowercase();
    let at = |names: &[&str]| headers.iter().position(|header| names.contains(&letters(header).as_str()));
    COLUMNS.iter().filter_map(|(column, names)| Some((*column, at(names)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(text: &str) -> Result<Vec<Device>, String> {
        let defaults = DeviceDefaults { vendor: "yealink".into(), model: "t54w".into() };
        read(text.as_bytes(), &defaults, &State::default(), (TenantId(1), "acme.example"))
            .map_err(|bad| bad.to_string())
    }

    #[test]
    fn devices_are_parsed_from_columns_in_any_order() {
        let imported = list("Type;MAC address;Ext.\nT33G;00:15:65:AA:BB:CC;101\n;001565aabbcd;\n").unwrap();
        let shown: Vec<_> = imported
            .iter()
            .map(|one| (one.mac.as_str(), one.model.as_str(), one.extension.as_deref()))
            .collect();
        assert_eq!(shown, [("001565aabbcc", "t33g", Some("101")), ("001565aabbcd", "t54w", None)]);
        assert!(imported.iter().all(|one| !one.phone.is_none() && one.vendor == "yealink"));
    }

    #[test]
    fn each_invalid_row_is_reported_and_nothing_is_imported() {
        let error = list("mac,ext\n001565aabbcc,101\n0015,102\n,103\n00-15-65-aa-bb-cc,104\n").unwrap_err();
        let parts: Vec<&str> = error.split("; ").collect();
        assert!(parts[0].starts_with("line 3: mac"), "{error}");
        let rest = ["line 4: the MAC address is missing", "line 5: 001565aabbcc is listed twice"];
        assert_eq!(parts[1..], rest);
        assert_eq!(list("serial\n1\n").unwrap_err(), "no column is named mac; found: serial");
        assert_eq!(list("mac\n").unwrap_err(), "the file has no rows");
    }
}
