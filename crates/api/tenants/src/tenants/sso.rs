//! Console login by OpenID Connect. The console starts a login, sends the browser to the identity provider, and posts
//! the URL to which the browser returns. Each of these requests may reach another node.

mod admin;
mod user;

use std::time::Instant;

use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::SmallJson;
use tandem_api_core::connections::ConnectionSlot;
use tandem_api_core::console_session::{NO_STORE, check_backoff};
use tandem_api_core::login::ThrottleKey;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::server::OverTls;
use tandem_api_core::views::SessionView;
use tandem_api_core::views::tenants::sso::{SsoChoiceView, SsoChoicesView, SsoStartView};
use tandem_integrations::oidc::{Client, LoginError, Ticket, origin_of};
use tandem_state::config::{IdentityProvider, Kind};
use tandem_state::{State, TenantId};
use utoipa::{IntoParams, ToSchema};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(choices), Access::Public, BodyLimit::None, ListKind::No);
    table.route(handler!(start), Access::Public, BodyLimit::SMALL, ListKind::No);
    table.route(handler!(finish), Access::Public, BodyLimit::Text(CALLBACK_BYTES_MAX), ListKind::No);
    admin::add_to(table);
}

/// The tenant whose identity providers are listed.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct ChoicesQuery {
    /// The name or SIP domain of a tenant, whose identity providers are listed too.
    tenant: Option<String>,
}

/// List the identity providers for a login
///
/// Returns the provider's identity providers, and those of the given tenant. No token is required.
#[utoipa::path(get, path = "/v1/session/sso", tag = "session", security(()), params(ChoicesQuery),
    responses((status = 200, body = SsoChoicesView)))]
async fn choices(api: Shared, Query(query): Query<ChoicesQuery>) -> Json<SsoChoicesView> {
    let view = api.cluster.view();
    let tenant = query.tenant.and_then(|given| tenant_called(&view, given.trim()));
    let mut providers = Vec::new();
    for owner in tenant.into_iter().chain([TenantId::PROVIDER]) {
        providers.extend(view.all_of::<IdentityProvider>(owner).map(|one| SsoChoiceView {
            tenant: view.tenant(owner).map(|tenant| tenant.name.clone()),
            tenant_display_name: view.tenant(owner).map(|tenant| tenant.label().to_owned()),
            name: one.name.clone(),
            label: one.shown_name().to_owned(),
        }));
    }
    let tenants_have_own =
        view.config().identity_providers.keys().any(|(owner, _)| *owner != TenantId::PROVIDER);
    Json(SsoChoicesView { providers, tenants_have_own })
}

fn tenant_called(view: &State, given: &str) -> Option<TenantId> {
    let lower = given.to_lowercase();
    let by_name = view.tenant_by_name(given).or_else(|| view.tenant_by_name(&lower)).map(|(id, _)| id);
    by_name.or_else(|| Some(view.index().claims.get(&(Kind::Tenant, lower))?.0))
}

/// The identity provider to log in with.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SsoStartBody {
    /// Tenant. The identity provider's owner. Omit it for the provider's. Example: `"acme"`.
    tenant: Option<String>,
    /// Identity provider. Its name. Example: `"entra"`.
    provider: String,
    /// Console URL. The browser returns to `/sso/TENANT/NAME` at this origin, or to `/sso/NAME` for the provider's
    /// identity provider. Example: `"https://pbx.example.com"`.
    origin: String,
}

/// Start a single sign-on
///
/// Returns the identity provider's URL for the browser, and a ticket for the callback. No token is required.
#[utoipa::path(post, path = "/v1/session/sso", tag = "session", security(()), request_body = SsoStartBody,
    responses((status = 200, body = SsoStartView)))]
async fn start(
    api: Shared,
    Extension(connection): Extension<ConnectionSlot>,
    SmallJson(body): SmallJson<SsoStartBody>,
) -> Result<Response, Problem> {
    let throttle_keys = [ThrottleKey::SingleSignOn(connection.source())];
    check_backoff(&api, &throttle_keys)?;
    let origin =
        origin_of(&body.origin).ok_or_else(|| Problem::invalid("origin", "expected the console's URL"))?;
    let view = api.consistent_view().await?;
    let ticket = Ticket::new(body.tenant.as_deref().unwrap_or_default(), &body.provider, &origin, view.time);
    let ticket = ticket.ok_or_else(Problem::internal)?;
    let url = client_for(&api, &view, &ticket)?.authorization_url(&ticket).await;
    let url = url.map_err(|error| failed(&api, &throttle_keys, LoginError::Provider(error)))?;
    Ok(([NO_STORE], Json(SsoStartView { url, ticket: ticket.encode() })).into_response())
}

/// The identity provider's response.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SsoCallbackBody {
    /// Ticket. The ticket from the start of this login. The example is shortened. Example: `"WyJhY21lIiwiZW50cmEi"`.
    ticket: String,
    /// Callback URL. The URL to which the browser has returned, with its query.
    /// Example: `"https://pbx.example.com/sso/acme/entra?code=SplxlOBe&state=af0ifjsl"`.
    url: String,
}

/// Entra's authorization codes alone can have several kilobytes.
const CALLBACK_BYTES_MAX: usize = 16 * 1024;

/// Finish a single sign-on
///
/// Redeems the authorization code, checks the ID token, and opens a session as a password login does. The first login
/// links the user by a verified e-mail address. No token is required.
#[utoipa::path(post, path = "/v1/session/sso/callback", tag = "session", security(()),
    request_body = SsoCallbackBody, responses((status = 201, body = SessionView)))]
async fn finish(
    api: Shared,
    Extension(connection): Extension<ConnectionSlot>,
    tls: Option<Extension<OverTls>>,
    SmallJson(body): SmallJson<SsoCallbackBody>,
) -> Result<Response, Problem> {
    let throttle_keys = [ThrottleKey::SingleSignOn(connection.source())];
    check_backoff(&api, &throttle_keys)?;
    let ticket = Ticket::decode(&body.ticket);
    let ticket =
        ticket.ok_or_else(|| Problem::invalid("ticket", "the ticket is invalid; start the login again"))?;
    let view = api.consistent_view().await?;
    let client = client_for(&api, &view, &ticket)?;
    let person =
        client.finish(&ticket, &body.url).await.map_err(|error| failed(&api, &throttle_keys, error))?;
    let session = user::log_in(&api, &client, person, tls).await;
    count(if session.is_ok() { "ok" } else { "refused" });
    session
}

fn client_for<'a>(api: &'a Api, view: &'a State, ticket: &Ticket) -> Result<Client<'a>, Problem> {
    let owner = match ticket.tenant.as_str() {
        "" => Some(TenantId::PROVIDER),
        tenant => view.tenant_by_name(tenant).map(|(id, _)| id),
    };
    let client =
        |owner| Some(Client { egress: &api.egress, owner, provider: view.find(owner, &ticket.provider)? });
    owner.and_then(client).ok_or_else(|| Problem::not_found("no such identity provider"))
}

fn failed(api: &Api, throttle_keys: &[ThrottleKey], error: LoginError) -> Problem {
    api.login_throttle.record_failure(throttle_keys, Instant::now());
    let (result, problem) = match error {
        LoginError::Refused(why) => ("refused", Problem::unauthorized(why)),
        LoginError::Provider(why) => {
            let advice = "single sign-on does not work at the moment; ask your administrator to check it";
            ("error", Problem::conflict(format!("{advice} ({why})")))
        }
    };
    count(result);
    problem
}

fn count(result: &'static str) {
    metrics::counter!("tandem_sso_logins_total", "result" => result).increment(1);
}
