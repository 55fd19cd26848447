//! Shows the configuration that a phone would get, without its secrets, and the phone's admin password.

use serde::Serialize;
use tandem_api_core::client_network::ClientNetwork;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::PhoneConfigurationView;
use tandem_state::config::{Device, Resource as _};
use utoipa::ToSchema;

use super::overrides;
use super::template::Template;
use super::variables::{self, DeviceVariables};

const HIDDEN: &str = "********";

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(admin_password), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// Preview a phone's configuration
///
/// Returns the file that the phone gets, with all overrides. The SIP password and the provisioning secret are hidden,
/// and the request does not count as a fetch. A phone in stock, or of a vendor without a template, gets 404.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/devices/{key}/configuration", tag = "devices",
    params(("tenant" = String, Path),
        ("key" = String, Path, description = "The phone's MAC address.", example = "001565aabbcc"), ReadConsistency),
    responses((status = 200, body = PhoneConfigurationView)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, key)): Path<(String, String)>,
) -> Result<JsonResponse<PhoneConfigurationView>, Problem> {
    let (view, (owner, _)) = (&*session.view, session.tenant(&tenant)?);
    let stored = view.find::<Device>(owner, &Device::normalize_key(&key));
    let mut device = stored.cloned().ok_or_else(|| Problem::not_found(format!("no device {key}")))?;
    HIDDEN.clone_into(&mut device.secret.0);
    let variables = DeviceVariables::of(view, owner, &device, ClientNetwork(None)).ok_or_else(|| {
        Problem::not_found(match device.extension {
            Some(_) => "the phone must use TLS, but no node listens on it",
            None => "a phone without an extension has no configuration",
        })
    })?;
    for template in Template::all() {
        let Some(file) = template.file_of(&device) else { continue };
        let text = template.render(&variables)?;
        if text.contains(variables.password.as_str()) {
            // A phone's own menu takes the digits alone.
            let admin = variables.admin_password.as_str();
            let secrets = [variables.password.as_str(), admin, admin.trim_start_matches(char::is_alphabetic)];
            let secrets = secrets.into_iter().filter(|secret| !secret.is_empty());
            let hidden = secrets.fold(text, |text, secret| text.replace(secret, HIDDEN));
            let text = overrides::apply(view, owner, &device, &hidden);
            return Ok(session.respond(PhoneConfigurationView { file, text }));
        }
    }
    Err(Problem::not_found(format!("the vendor {} has no provisioning template", device.vendor)))
}

/// The password of a phone's own menus and web pages.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct AdminPasswordView {
    /// Password. It changes with the device's secret. Example: `"Ad20731958460213"`.
    password: String,
}

/// Get a phone's admin password
///
/// Returns the password that the phone's file sets. A device without `managed_security` gets 404.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/devices/{key}/admin-password", tag = "devices",
    params(("tenant" = String, Path),
        ("key" = String, Path, description = "The phone's MAC address.", example = "001565aabbcc"), ReadConsistency),
    responses((status = 200, body = AdminPasswordView)))]
pub(crate) async fn admin_password(
    session: Session,
    Path((tenant, key)): Path<(String, String)>,
) -> Result<JsonResponse<AdminPasswordView>, Problem> {
    let (owner, _) = session.tenant(&tenant)?;
    let device = session.view.find::<Device>(owner, &Device::normalize_key(&key));
    let device = device.ok_or_else(|| Problem::not_found(format!("no device {key}")))?;
    let password = variables::admin_password(device).filter(|_| !device.is_app());
    let password =
        password.ok_or_else(|| Problem::not_found("Tandem does not set this phone's admin password"))?;
    Ok(session.respond(AdminPasswordView { password }))
}
