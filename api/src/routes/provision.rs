//! Auto-provisioning of desk phones. To support another vendor, add a template to `api/phones`, named as its phones
//! request the file.

use std::collections::BTreeMap;

use axum::http::{Method, header};
use axum::response::{IntoResponse, Response};
use minijinja::Environment;
use serde::Serialize;
use subtle::ConstantTimeEq as _;
use tandem_state::config::{ConfigChange, Device, Edge as _, Kind, Resource, Token};
use tandem_state::{Command, Principal, Role, State, TenantId};

use super::Shared;
use crate::api::Api;
use crate::config_edge::Here;
use crate::problem::Problem;
use crate::query::Path;
use crate::token;

/// The templates in `api/phones`, by `vendor/name`.
const TEMPLATES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/phones.rs"));

/// The placeholder for the MAC address in a template's name.
const MAC: &str = "{mac}";
/// How long the old SIP password stays valid after the phone has fetched the new one, because it may be on a call.
const CHANGE_MS: u64 = 60_000;

/// The template variables, which are the same for all vendors.
#[derive(Debug, Serialize)]
struct Settings<'a> {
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
    keys: Vec<Key<'a>>,
}

/// A BLF key.
#[derive(Debug, Serialize)]
struct Key<'a> {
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
    if admitted(&view, &file, &secret).is_err() {
        view = api.second_look().await?;
    }
    let Admitted { template, owner, device, ticket } = admitted(&view, &file, &secret).map_err(refused)?;
    let text = rendered(&view, owner, device, &template).ok_or_else(|| refused("no_extension"))?;
    // A HEAD request does not consume the one-time token.
    if method == Method::GET {
        note(&api, &view, owner, device, ticket).await?;
    }
    metrics::counter!("tandem_provision_fetched_total", "vendor" => device.vendor.clone()).increment(1);
    let kind = if file.ends_with(".xml") { "application/xml" } else { "text/plain; charset=utf-8" };
    Ok(([(header::CONTENT_TYPE, kind), (header::CACHE_CONTROL, "no-store")], text).into_response())
}

/// An authenticated provisioning request.
struct Admitted<'a> {
    template: String,
    owner: TenantId,
    device: &'a Device,
    /// The one-time token, if the phone did not use its device secret.
    ticket: Option<&'a Token>,
}

/// Identifies and authenticates the device. The error is the metric's `reason` label.
fn admitted<'a>(view: &'a State, file: &str, secret: &str) -> Result<Admitted<'a>, &'static str> {
    let (template, owner, device) = asked(view, file).ok_or("unknown_phone")?;
    let ticket = token::find(view, secret).map(|(_, ticket)| ticket);
    let ticket = ticket.filter(|ticket| ticket.once && ticket.device == device.mac);
    if ticket.is_none() && !is_its(view, owner, device, secret) {
        return Err("wrong_secret");
    }
    Ok(Admitted { template, owner, device, ticket })
}

/// Checks a device secret. The previous secret is valid too, because the phone needs it to fetch the new one.
fn is_its(view: &State, owner: TenantId, device: &Device, secret: &str) -> bool {
    let is_present = device.secret.0.as_bytes().ct_eq(secret.as_bytes());
    let domain = view.tenant(owner).map_or("", |tenant| &tenant.domain);
    let shown = Here.digests(&device.mac, domain, &Here.derived(secret));
    is_present.into() || device.digests(view.time).skip(1).any(|former| *former == shown)
}

/// Finds the template and the device for a requested file name.
fn asked<'a>(view: &'a State, file: &str) -> Option<(String, TenantId, &'a Device)> {
    TEMPLATES.iter().find_map(|(template, _)| {
        let (vendor, name) = template.split_once('/')?;
        let (before, after) = name.split_once(MAC)?;
        let mac = Device::plain_key(file.strip_prefix(before)?.strip_suffix(after)?);
        let (owner, _) = view.index.claims.get(&(Kind::Device, mac.clone()))?;
        let device = view.find::<Device>(*owner, &mac).filter(|device| device.vendor == vendor)?;
        Some(((*template).to_owned(), *owner, device))
    })
}

fn rendered(view: &State, owner: TenantId, device: &Device, template: &str) -> Option<String> {
    let extension = view.extension(owner, device.extension.as_deref()?)?;
    let name_of = |number: &String| view.extension(owner, number).map_or("", |extension| &extension.name);
    let servers = servers(view, &device.mac);
    let settings = Settings {
        mac: &device.mac,
        name: &extension.name,
        number: &extension.number,
        domain: &view.tenant(owner)?.domain,
        user: &device.mac,
        password: Here.derived(&device.secret.0),
        url: format!("{}/provision/{}/", servers.first()?.1, device.secret.0),
        servers: servers.into_iter().map(|(host, _)| host).collect(),
        keys: device.keys.iter().map(|number| Key { number, name: name_of(number) }).collect(),
    };
    let (_, source) = TEMPLATES.iter().find(|(name, _)| *name == template)?;
    let made = Environment::new().render_named_str(template, str::from_utf8(source).ok()?, settings);
    made.inspect_err(|error| tracing::error!(template, %error, "cannot render a provisioning template")).ok()
}

/// The SIP host and API URL of each full node, alternating between sites, so that a phone's backup server is in another
/// site. The MAC address rotates the list, which spreads phones over the nodes.
fn servers<'a>(view: &'a State, mac: &str) -> Vec<(&'a str, &'a str)> {
    let mut sites: BTreeMap<&str, Vec<(&str, &str)>> = BTreeMap::new();
    for node in view.nodes.records.values().filter(|node| node.role == Role::Full) {
        sites.entry(&node.site).or_default().push((&node.sip_advertise, &node.api_url));
    }
    let turn =
        u64::from_str_radix(mac, 16).ok().and_then(|mac| usize::try_from(mac).ok()).unwrap_or_default();
    let mut sites: Vec<_> = sites.into_values().collect();
    let by = turn % sites.len().max(1);
    sites.rotate_left(by);
    for nodes in &mut sites {
        let by = turn % nodes.len();
        nodes.rotate_left(by);
    }
    let longest = sites.iter().map(Vec::len).max().unwrap_or_default();
    (0..longest).flat_map(|round| sites.iter().filter_map(move |nodes| nodes.get(round).copied())).collect()
}

/// Records a fetch: consumes the one-time token, and shortens the old password's validity.
async fn note(
    api: &Api,
    view: &State,
    owner: TenantId,
    device: &Device,
    ticket: Option<&Token>,
) -> Result<(), Problem> {
    let tenant = view.tenant(owner).map_or("", |tenant| &tenant.name);
    let mut changes: Vec<ConfigChange> =
        ticket.map(|ticket| ConfigChange::remove::<Token>(tenant, ticket.id.clone())).into_iter().collect();
    let soon = view.time.plus_ms(CHANGE_MS);
    if device.fetched.is_none() || device.former_until.is_some_and(|until| until > soon) {
        let former_until = device.former_until.map(|until| until.min(soon));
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
