//! Lists of desk phones, as dealers send them.

use std::collections::BTreeMap;

use csv::{ReaderBuilder, StringRecord, Trim};
use serde::Deserialize;
use tandem_state::bounds::CHANGES_MAX;
use tandem_state::config::{ConfigChange, Device, Resource, Unfit};
use tandem_state::{Command, State, TenantId};
use utoipa::IntoParams;

use super::Shared;
use crate::change::{Upload, carry_out};
use crate::config_edge::Here;
use crate::csv_table::{BadTable, delimiter, plain};
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::Answer;
use crate::views::DeviceImportView;

/// What a list may leave out.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct Usual {
    /// Who makes the phones, such as `yealink`, where no column says it.
    #[serde(default)]
    vendor: String,
    /// Such as `t54w`, where no column says it.
    #[serde(default)]
    model: String,
}

/// Columns by what they are called: letters alone count.
const COLUMNS: [(&str, &[&str]); 4] = [
    ("mac", &["mac", "macaddress", "macaddr", "macadresse"]),
    ("vendor", &["vendor", "manufacturer", "maker", "brand", "make"]),
    ("model", &["model", "type", "device", "product"]),
    ("extension", &["extension", "ext", "number", "user"]),
];

/// Bad rows that are named.
const NAMED_MAX: usize = 20;

/// Makes or changes a desk phone for each row of a CSV file with the columns `mac`, `vendor`, `model` and `extension`, of which the first alone
/// is needed where the query names `vendor` and `model`. All rows are taken, or none. A phone that is there already keeps what the list does not say.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/devices", tag = "devices", params(("tenant" = String, Path), Usual),
    request_body(content = String, content_type = "text/csv"), responses((status = 200, body = DeviceImportView)))]
pub(crate) async fn import(
    api: Shared,
    Path(name): Path<String>,
    Query(usual): Query<Usual>,
    Upload { session, key, bytes, _place }: Upload,
) -> Result<Answer<DeviceImportView>, Problem> {
    session.operator()?;
    let (tenant, own) = session.tenant(&name)?;
    let devices = read(&bytes, &usual, &session.view, (tenant, &own.domain))?;
    let rows = u32::try_from(devices.len()).unwrap_or(u32::MAX);
    let changes = devices.into_iter().map(|device| ConfigChange::put(name.as_str(), device)).collect();
    let done = carry_out(&api, &session, key, Command::Configure { changes }).await?;
    Ok(Answer::ok(done.position, DeviceImportView { rows }))
}

fn read(
    text: &[u8],
    usual: &Usual,
    view: &State,
    (tenant, domain): (TenantId, &str),
) -> Result<Vec<Device>, BadTable> {
    let text = plain(text)?;
    let unreadable = |error: csv::Error| format!("it can't be read as CSV: {error}");
    let mut reader =
        ReaderBuilder::new().delimiter(delimiter(text)).flexible(true).trim(Trim::All).from_reader(text);
    let headers = reader.headers().map_err(unreadable)?.clone();
    let columns = columns(&headers);
    if !columns.contains_key("mac") {
        let there: Vec<&str> = headers.iter().collect();
        return Err(format!("no column is called mac; there are: {}", there.join(", ")).into());
    }
    let (mut devices, mut bad) = (BTreeMap::<String, Device>::new(), Vec::new());
    for row in reader.records() {
        let row = row.map_err(unreadable)?;
        let line = row.position().map_or(0, csv::Position::line);
        let field =
            |name: &str| columns.get(name).and_then(|at| row.get(*at)).filter(|text| !text.is_empty());
        let Some(mac) = field("mac") else {
            if row.iter().any(|text| !text.is_empty()) {
                bad.push(format!("line {line}: there is no MAC address"));
            }
            continue;
        };
        let mac = Device::plain_key(mac);
        let former = view.find::<Device>(tenant, &mac);
        let mut device = Device { mac: mac.clone(), ..former.cloned().unwrap_or_default() };
        let said = |name: &str, usual: &str, known: &str| {
            let said = field(name).or(Some(usual).filter(|usual| !usual.is_empty())).unwrap_or(known);
            said.to_lowercase().replace([' ', '_'], "-")
        };
        device.vendor = said("vendor", &usual.vendor, &device.vendor);
        device.model = said("model", &usual.model, &device.model);
        device.extension = field("extension").map(str::to_owned).or(device.extension);
        let fits = device.complete(former, domain, &Here).and_then(|()| device.check());
        if let Err(Unfit { field, why }) = fits {
            bad.push(format!("line {line}: {field} {why}"));
        } else if devices.insert(mac.clone(), device).is_some() {
            bad.push(format!("line {line}: {mac} is there twice"));
        }
    }
    let more = bad.len().saturating_sub(NAMED_MAX);
    bad.truncate(NAMED_MAX);
    bad.extend((more > 0).then(|| format!("and {more} more rows")));
    match devices.len() {
        _ if !bad.is_empty() => Err(BadTable(bad)),
        0 => Err("it has no rows".to_owned().into()),
        many if many > CHANGES_MAX => {
            Err(format!("it has {many} rows, and {CHANGES_MAX} are taken at once").into())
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
        let usual = Usual { vendor: "yealink".into(), model: "t54w".into() };
        read(text.as_bytes(), &usual, &State::default(), (TenantId(1), "acme.example"))
            .map_err(|bad| bad.to_string())
    }

    #[test]
    fn phones_are_read_from_any_columns() {
        let made = list("Type;MAC address;Ext.\nT33G;00:15:65:AA:BB:CC;101\n;001565aabbcd;\n").unwrap();
        let shown: Vec<_> =
            made.iter().map(|one| (one.mac.as_str(), one.model.as_str(), one.extension.as_deref())).collect();
        assert_eq!(shown, [("001565aabbcc", "t33g", Some("101")), ("001565aabbcd", "t54w", None)]);
        assert!(made.iter().all(|one| !one.phone.is_none() && one.vendor == "yealink"));
    }

    #[test]
    fn each_bad_row_is_named_and_then_none_is_taken() {
        let error = list("mac,ext\n001565aabbcc,101\n0015,102\n,103\n00-15-65-aa-bb-cc,104\n").unwrap_err();
        let parts: Vec<&str> = error.split("; ").collect();
        assert!(parts[0].starts_with("line 3: mac"), "{error}");
        let rest = ["line 4: there is no MAC address", "line 5: 001565aabbcc is there twice"];
        assert_eq!(parts[1..], rest);
        assert_eq!(list("serial\n1\n").unwrap_err(), "no column is called mac; there are: serial");
        assert_eq!(list("mac\n").unwrap_err(), "it has no rows");
    }
}
