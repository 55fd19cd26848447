//! Auto-provisioning of desk phones: identifies and authenticates a phone, and records its fetch.

mod keys;
pub(crate) mod old_path;
mod overrides;
pub(crate) mod phone_book;
pub(crate) mod preview;
mod template;
mod time_zone;
pub(crate) mod variables;

use axum::http::{Method, header};
use axum::response::{IntoResponse, Response};
use subtle::ConstantTimeEq as _;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::client_network::ClientNetwork;
use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::if_unchanged;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::token;
use tandem_state::config::{ConfigChange, Device, Kind, ResourceEnv as _, Token};
use tandem_state::{NodeId, Principal, Refusal, State, TenantId};

use self::template::Template;
use self::variables::{DeviceVariables, LinkVariables, provisioning_url};

/// How long the old SIP password stays valid after the phone has fetched the new one, because it may be on a call.
const PASSWORD_GRACE_MS: u64 = 60_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(
        handler!(settings).also_returns(&["application/xml"]),
        Access::Public,
        BodyLimit::None,
        ListKind::No,
    );
    phone_book::add_to(table);
    preview::add_to(table);
    table.add_ungated(old_path::routes);
}

/// Fetch a desk phone's configuration
///
/// Phones call this route for auto-provisioning, and get the file in their vendor's format. `secret` is a one-time
/// provisioning token, the token of the tenant's provisioning link, or the device secret from the permanent URL in the
/// phone's configuration. An unknown phone or a wrong secret gets 404.
#[utoipa::path(get, path = "/provision/{secret}/{file}", tag = "devices", security(()),
    params(("secret" = String, Path), ("file" = String, Path)),
    responses((status = 200, description = "The configuration file", body = String, content_type = "text/plain")))]
pub(crate) async fn settings(
    api: Shared,
    method: Method,
    client: ClientNetwork,
    Path((secret, file)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let mut view = api.cluster.view();
    // Another node may just have added the phone, or have seen it use the token.
    if token::find(&view, &secret).is_some() || authenticate(&view, &file, &secret).is_err() {
        view = api.consistent_view().await?;
    }
    if let Some(template) = Template::all().find(|template| template.is_model_file(&file)) {
        return model_file(&view, api.cluster.node_id(), template, &secret, client);
    }
    let request = authenticate(&view, &file, &secret).map_err(refused)?;
    if let Some(redirect) =
        tandem_api_core::guards::moved::redirect(&view, request.owner, &format!("/provision/{secret}/{file}"))
    {
        return Ok(redirect);
    }
    configuration(&api, &view, &method, request, client).await
}

/// Serves a device's file with its SIP login, and records the fetch.
async fn configuration(
    api: &Api,
    view: &State,
    method: &Method,
    request: DeviceRequest<'_>,
    client: ClientNetwork,
) -> Result<Response, Problem> {
    let DeviceRequest { template, owner, device, one_time_token } = request;
    let variables = DeviceVariables::of(view, owner, device, client).ok_or_else(|| unserved(device))?;
    let mut text = template.render(&variables)?;
    // Neither a HEAD request nor a file that only names other files uses up a link.
    if text.contains(variables.password.as_str()) {
        text = overrides::apply(view, owner, device, &text);
        if *method == Method::GET {
            record_fetch(api, view, owner, device, one_time_token).await?;
        }
    }
    metrics::counter!("tandem_provision_fetched_total", "vendor" => device.vendor.clone()).increment(1);
    Ok(respond(template, text))
}

fn refused(reason: &'static str) -> Problem {
    metrics::counter!("tandem_provision_refused_total", "reason" => reason).increment(1);
    Problem::not_found("no such file")
}

/// The refusal for a device that has no [`DeviceVariables`].
fn unserved(device: &Device) -> Problem {
    refused(if device.extension.is_some() { "no_tls" } else { "no_extension" })
}

fn respond(template: Template, text: String) -> Response {
    let kind = if template.is_xml() { "application/xml" } else { "text/plain; charset=utf-8" };
    ([(header::CONTENT_TYPE, kind), (header::CACHE_CONTROL, "no-store")], text).into_response()
}

/// Serves a file that a new phone requests without its MAC address. The file sends it to its own under the same link.
fn model_file(
    view: &State,
    this_node: NodeId,
    template: Template,
    secret: &str,
    client: ClientNetwork,
) -> Result<Response, Problem> {
    if !token::find(view, secret).is_some_and(|(_, link)| link.is_for_phones()) {
        return Err(refused("wrong_secret"));
    }
    let node = view.nodes.records().get(&this_node).ok_or_else(Problem::internal)?;
    let text = template.render(&LinkVariables { url: provisioning_url(node, secret, client) })?;
    Ok(respond(template, text))
}

/// An authenticated provisioning request.
struct DeviceRequest<'a> {
    template: Template,
    owner: TenantId,
    device: &'a Device,
    /// The device's one-time token, if the phone used one.
    one_time_token: Option<&'a Token>,
}

/// Identifies and authenticates the device. The error is the metric's `reason` label.
fn authenticate<'a>(view: &'a State, file: &str, secret: &str) -> Result<DeviceRequest<'a>, &'static str> {
    let (template, owner, device) = resolve_file(view, file).ok_or("unknown_phone")?;
    let link = token::find(view, secret).filter(|(of, _)| *of == owner).map(|(_, link)| link);
    let one_time_token = match link {
        Some(link) if link.once && link.device == device.mac => Some(link),
        // Everyone in the office can read a DHCP option, so it must not reveal the password of a phone in use.
        Some(link) if link.provisioning && device.fetched.is_some() => return Err("link_used"),
        Some(link) if link.provisioning && !device.is_app() => None,
        _ if is_device_secret(view, owner, device, secret) => None,
        _ => return Err("wrong_secret"),
    };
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
fn resolve_file<'a>(view: &'a State, file: &str) -> Option<(Template, TenantId, &'a Device)> {
    Template::all().find_map(|template| {
        let mac = template.mac_in(file)?;
        let (owner, _) = view.index().claims.get(&(Kind::Device, mac.clone()))?;
        let device = view.find::<Device>(*owner, &mac).filter(|device| template.is_for(device))?;
        Some((template, *owner, device))
    })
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
    let grace_end = view.time.plus_ms(PASSWORD_GRACE_MS);
    let is_due =
        |one: &&Device| one.fetched.is_none() || one.former_until.is_some_and(|until| until > grace_end);
    // Each lost round means that another write to the device has succeeded.
    loop {
        let latest = api.cluster.view();
        let mut changes = Vec::from_iter(
            one_time_token.map(|token| ConfigChange::remove::<Token>(tenant, token.id.clone())),
        );
        if let Some(stored) = latest.find::<Device>(owner, &device.mac).filter(is_due) {
            let former_until = stored.former_until.map(|until| until.min(grace_end));
            changes.push(ConfigChange::put(
                tenant,
                Device { fetched: Some(view.time), former_until, ..stored.clone() },
            ));
        }
        if changes.is_empty() {
            return Ok(());
        }
        let by = Principal::Token(format!("device-{}", device.mac));
        let command = if_unchanged::<Device>(&latest, tenant, &device.mac, changes);
        match api.cluster.propose(by, None, command).await?.outcome {
            Err(Refusal::ResourceChanged) => {}
            outcome => return outcome.map(drop).map_err(Problem::from),
        }
    }
}
