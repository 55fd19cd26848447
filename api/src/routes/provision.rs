//! Auto-provisioning of desk phones. To support another vendor, add a template to `api/phones`, named as its phones
//! request the file.

use std::collections::BTreeMap;

use axum::http::{Method, header};
use axum::response::{IntoResponse, Response};
use minijinja::Environment;
use serde::Serialize;
use subtle::ConstantTimeEq as _;
use tandem_state::config::{ConfigChange, Device, Kind, Resource, ResourceEnv as _, Token};
use tandem_state::{Command, Principal, Role, State, TenantId};

use super::Shared;
use crate::api::Api;
use crate::config_edge::HostEnv;
use crate::problem::Problem;
use crate::query::Path;
use crate::token;

/// The templates in `api/phones`, by `vendor/name`.
const TEMPLATES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/phones.rs"));

/// The placeholder for the MAC address in a template's name.
const MAC_PLACEHOLDER: &str = "{mac}";
/// How long the old SIP password stays valid after the phone has fetched the new one, because it may be on a call.
const PASSWORD_GRACE_MS: u64 = 60_000;

/// The template variables, which are the same for all vendors.
#[derive(Debug, Serialize)]
struct TemplateVariables<'a> {
    mac: &'a str,
    name: &'a str,
    number: &'a str,
    domain: &'a str,
    /// The SIP authentication name.
    user: &'a str,
    password: String,
    /// SIP server hosts. The first ones are in different sites.
    servers: Vec<&'a str>,
    /// The phone's permanent provisioning URL.
    url: String,
    keys: Vec<BlfKey<'a>>,
}

/// A BLF key.
#[derive(Debug, Serialize)]
struct BlfKey<'a> {
    number: &'a str,
    name: &'a str,
}

/// Fetch a desk phone's configuration
///
/// Phones call this route for auto-provisioning, and get the file in their vendor's format. `secret` is a one-time
/// provisioning token, or the device secret from the permanent URL in the phone's configuration. An unknown phone or a
/// wrong secret gets 404.
#[utoipa::path(get, path = "/provision/{secret}/{file}", tag = "devices", security(()),
    params(("secret" = String, Path), ("file" = String, Path)),
    responses((status = 200, description = "The configuration file", content_type = "text/plain")))]
pub(crate) async fn settings(
    api: Shared,
    method: Method,
    Path((secret, file)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let refused = |reason: &'static str| {
        metrics::counter!("tandem_provision_refused_total", "reason" => reason).increment(1);
        Problem::not_found("no such file")
    };
    let mut view = api.cluster.view();
    if authenticate(&view, &file, &secret).is_err() {
        view = api.consistent_view().await?;
    }
    let DeviceRequest { template, owner, device, one_time_token } =
        authenticate(&view, &file, &secret).map_err(refused)?;
    let text = render(&view, owner, device, &template).ok_or_else(|| refused("no_extension"))?;
    // A HEAD request does not consume the one-time token.
    if method == Method::GET {
        record_fetch(&api, &view, owner, device, one_time_token).await?;
    }
    metrics::counter!("tandem_provision_fetched_total", "vendor" => device.vendor.clone()).increment(1);
    let kind = if file.ends_with(".xml") { "application/xml" } else { "text/plain; charset=utf-8" };
    Ok(([(header::CONTENT_TYPE, kind), (header::CACHE_CONTROL, "no-store")], text).into_response())
}

/// An authenticated provisioning request.
struct DeviceRequest<'a> {
    template: String,
    owner: TenantId,
    device: &'a Device,
    /// The one-time token, if the phone did not use its device secret.
    one_time_token: Option<&'a Token>,
}

/// Identifies and authenticates the device. The error is the metric's `reason` label.
fn authenticate<'a>(view: &'a State, file: &str, secret: &str) -> Result<DeviceRequest<'a>, &'static str> {
    let (template, owner, device) = resolve_file(view, file).ok_or("unknown_phone")?;
    let one_time_token = token::find(view, secret).map(|(_, one_time_token)| one_time_token);
    let one_time_token =
        one_time_token.filter(|one_time_token| one_time_token.once && one_time_token.device == device.mac);
    if one_time_token.is_none() && !is_device_secret(view, owner, device, secret) {
        return Err("wrong_secret");
    }
    Ok(DeviceRequest { template, owner, device, one_time_token })
}

/// Checks a device secret. The previous secret is valid too, because the phone needs it to fetch the new one.
fn is_device_secret(view: &State, owner: TenantId, device: &Device, secret: &str) -> bool {
    let is_current = device.secret.0.as_bytes().ct_eq(secret.as_bytes());
    let domain = view.tenant(owner).map_or("", |tenant| &tenant.domain);
    let presented = HostEnv.digests(&device.mac, domain, &HostEnv.derive_secret(secret));
    is_current.into() || device.digests(view.time).skip(1).any(|former| *former == presented)
}

/// Finds the template and the device for a requested file name.
fn resolve_file<'a>(view: &'a State, file: &str) -> Option<(String, TenantId, &'a Device)> {
    TEMPLATES.iter().find_map(|(template, _)| {
        let (vendor, name) = template.split_once('/')?;
        let (before, after) = name.split_once(MAC_PLACEHOLDER)?;
        let mac = Device::normalize_key(file.strip_prefix(before)?.strip_suffix(after)?);
        let (owner, _) = view.index.claims.get(&(Kind::Device, mac.clone()))?;
        let device = view.find::<Device>(*owner, &mac).filter(|device| device.vendor == vendor)?;
        Some(((*template).to_owned(), *owner, device))
    })
}

fn render(view: &State, owner: TenantId, device: &Device, template: &str) -> Option<String> {
    let extension = view.extension(owner, device.extension.as_deref()?)?;
    let name_of = |number: &String| view.extension(owner, number).map_or("", |extension| &extension.name);
    let servers = servers(view, &device.mac);
    let settings = TemplateVariables {
        mac: &device.mac,
        name: &extension.name,
        number: &extension.number,
        domain: &view.tenant(owner)?.domain,
        user: &device.mac,
        password: HostEnv.derive_secret(&device.secret.0),
        url: format!("{}/provision/{}/", servers.first()?.1, device.secret.0),
        servers: servers.into_iter().map(|(host, _)| host).collect(),
        keys: device.keys.iter().map(|number| BlfKey { number, name: name_of(number) }).collect(),
    };
    let (_, source) = TEMPLATES.iter().find(|(name, _)| *name == template)?;
    let output = Environment::new().render_named_str(template, str::from_utf8(source).ok()?, settings);
    output
        .inspect_err(|error| tracing::error!(template, %error, "cannot render a provisioning template"))
        .ok()
}

/// The SIP host and API URL of each full node, alternating between sites, so that a phone's backup server is in another
/// site. The MAC address rotates the list, which spreads phones over the nodes.
fn servers<'a>(view: &'a State, mac: &str) -> Vec<(&'a str, &'a str)> {
    let mut sites: BTreeMap<&str, Vec<(&str, &str)>> = BTreeMap::new();
    for node in view.nodes.records.values().filter(|node| node.role == Role::Full) {
        sites.entry(&node.site).or_default().push((&node.sip_advertise, &node.api_url));
    }
    let rotation =
        u64::from_str_radix(mac, 16).ok().and_then(|mac| usize::try_from(mac).ok()).unwrap_or_default();
    let mut sites: Vec<_> = sites.into_values().collect();
    let by = rotation % sites.len().max(1);
    sites.rotate_left(by);
    for nodes in &mut sites {
        let by = rotation % nodes.len();
        nodes.rotate_left(by);
    }
    let longest = sites.iter().map(Vec::len).max().unwrap_or_default();
    (0..longest).flat_map(|round| sites.iter().filter_map(move |nodes| nodes.get(round).copied())).collect()
}

/// Records a fetch: consumes the one-time token, and shortens the old password's validity.
async fn record_fetch(
    api: &Api,
    view: &State,
    owner: TenantId,
    device: &Device,
    one_time_token: Option<&Token>,
) -> Result<(), Problem> {
    let tenant = view.tenant(owner).map_or("", |tenant| &tenant.name);
    let mut changes: Vec<ConfigChange> = one_time_token
        .map(|one_time_token| ConfigChange::remove::<Token>(tenant, one_time_token.id.clone()))
        .into_iter()
        .collect();
    let grace_end = view.time.plus_ms(PASSWORD_GRACE_MS);
    if device.fetched.is_none() || device.former_until.is_some_and(|until| until > grace_end) {
        let former_until = device.former_until.map(|until| until.min(grace_end));
        changes.push(ConfigChange::put(
            tenant,
            Device { fetched: Some(view.time), former_until, ..device.clone() },
        ));
    }
    if changes.is_empty() {
        return Ok(());
    }
    let by = Principal::Token(format!("device-{}", device.mac));
    api.cluster.propose(by, None, Command::Configure { changes }).await?.outcome?;
    Ok(())
}
