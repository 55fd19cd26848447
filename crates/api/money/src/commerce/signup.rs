//! Self-service sign-up. No route needs a token, and each responds with 404 until a sign-up page exists.
//!
//! A request only sends a signed link by e-mail. The account is created when the link is confirmed with a password.

mod account;
mod details;
mod link;
mod numbers;
mod offer;

use std::net::IpAddr;
use std::time::Instant;

use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{AppendHeaders, IntoResponse, Response};
use axum::{Extension, Json};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::SmallJson;
use tandem_api_core::connections::ConnectionSlot;
use tandem_api_core::console_session::{NO_STORE, create_session};
use tandem_api_core::password_link::send_mail;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::server::OverTls;
use tandem_api_core::signup_limits::Quota;
use tandem_api_core::token::LoginMethod;
use tandem_api_core::views::commerce::signup::{
    SignupOfferView, SignupQuoteView, SignupRequest, SignupResultView,
};
use tandem_state::State;
use tandem_state::config::{SignupPage, Token};
use utoipa::{IntoParams, ToSchema};

use self::account::{FIRST_EXTENSION, NewAccount};
use self::offer::Quote;
use super::payments::await_gateway;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::Public, BodyLimit::None, ListKind::No);
    table.route(handler!(quote), Access::Public, BodyLimit::None, ListKind::No);
    table.route(handler!(sign_up), Access::Public, BodyLimit::SMALL, ListKind::No);
    table.route(handler!(read_link), Access::Public, BodyLimit::SMALL, ListKind::No);
    table.route(handler!(confirm), Access::Public, BodyLimit::SMALL, ListKind::No);
    numbers::add_to(table);
}

fn off() -> Problem {
    Problem::not_found("sign-up is not offered at this address")
}

/// The `Host` header only selects the page. It never becomes part of a link.
fn page_at<'a>(view: &'a State, headers: &HeaderMap) -> Result<&'a SignupPage, Problem> {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    view.signup_page_at(host.unwrap_or_default()).ok_or_else(off)
}

/// Whether a user holds the address against a sign-up.
fn has_user(view: &State, email: &str) -> bool {
    view.user_in_reach(tandem_state::TenantId::PROVIDER, email).is_some_and(|(_, user)| !user.provisional)
}

fn admit(api: &Api, quotas: &[Quota]) -> Result<(), Problem> {
    api.link_limits.signup.admit(quotas, Instant::now())
}

/// Counts the result of a request or confirmation.
fn counted<T>(success: &'static str, outcome: Result<T, Problem>) -> Result<T, Problem> {
    let result = match outcome.as_ref().map_err(|problem| problem.status) {
        Ok(_) => success,
        Err(429) => "limited",
        Err(500..) => "failed",
        Err(_) => "refused",
    };
    metrics::counter!("tandem_signups_total", "result" => result).increment(1);
    outcome
}

/// Get the sign-up offer
///
/// Returns the brand, plans and terms of the sign-up page for the request's host. Responds with 404 if there is none.
#[utoipa::path(get, path = "/v1/signup", tag = "signup", security(()),
    responses((status = 200, body = SignupOfferView)))]
async fn show(api: Shared, headers: HeaderMap) -> Result<Json<SignupOfferView>, Problem> {
    let view = api.cluster.view();
    Ok(Json(offer::describe(&view, page_at(&view, &headers)?)))
}

/// A choice of plan and number.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct QuoteQuery {
    /// The plan's name.
    #[param(example = "office")]
    plan: Option<String>,
    /// The number in E.164 form. Encode its `+` as `%2B`.
    #[param(example = "+442079460100")]
    number: Option<String>,
}

/// Get the price of a sign-up
///
/// Returns the fees and the first payment for a plan and a number. It does not check that the number is available.
#[utoipa::path(get, path = "/v1/signup/quote", tag = "signup", security(()), params(QuoteQuery),
    responses((status = 200, body = SignupQuoteView)))]
async fn quote(
    api: Shared,
    headers: HeaderMap,
    Query(query): Query<QuoteQuery>,
) -> Result<Json<SignupQuoteView>, Problem> {
    let view = api.cluster.view();
    let page = page_at(&view, &headers)?;
    let price = Quote::new(&view, page, &query.plan.unwrap_or_default(), &query.number.unwrap_or_default())?;
    Ok(Json(price.describe(&page.currency)))
}

/// Sign up
///
/// Checks the request, and sends a confirmation link that works for 24 hours. Nothing is stored or reserved yet. The
/// response is the same for an address that already has an account, which gets a note instead. Each node accepts ten
/// requests an hour from one network, and three for one address.
#[utoipa::path(post, path = "/v1/signup", tag = "signup", security(()), request_body = SignupRequest,
    responses((status = 202, description = "An e-mail was sent to the address")))]
async fn sign_up(
    api: Shared,
    Extension(connection): Extension<ConnectionSlot>,
    headers: HeaderMap,
    body: Result<SmallJson<SignupRequest>, Problem>,
) -> Result<StatusCode, Problem> {
    let view = api.consistent_view().await?;
    let page = page_at(&view, &headers)?;
    let sent = send_link(&api, &view, page, connection.source(), body?.0).await;
    counted("requested", sent).map(|()| StatusCode::ACCEPTED)
}

async fn send_link(
    api: &Api,
    view: &State,
    page: &SignupPage,
    from: IpAddr,
    request: SignupRequest,
) -> Result<(), Problem> {
    let request = details::checked(view, page, request)?;
    admit(api, &[Quota::Searches(from)])?;
    Quote::new(view, page, &request.plan, &request.number)?;
    numbers::source(api, view, &request).await?;
    let quotas = [Quota::MailsFrom(from), Quota::MailsTo(request.email.clone())];
    admit(api, &quotas)?;
    send_mail(api, link::mail(api, view, page, request)?).await.map_err(|why| {
        api.link_limits.signup.refund(&quotas);
        tracing::warn!(alert = "message_lost", page = page.name, why, "cannot send a sign-up link by e-mail");
        Problem::unavailable(
            "the confirmation e-mail cannot be sent; check the address, and try again shortly",
        )
    })
}

/// A confirmation link.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SignupLinkBody {
    /// Link token. The part of the link after `#confirm=`. The example is shortened. Example: `"a3016d61-5f0c1d2e"`.
    token: String,
}

/// Read a sign-up link
///
/// Returns the request that a confirmation link holds, and leaves the link unused. An expired link gets 401, and a used
/// one 409.
#[utoipa::path(post, path = "/v1/signup/link", tag = "signup", security(()), request_body = SignupLinkBody,
    responses((status = 200, body = SignupRequest)))]
async fn read_link(api: Shared, SmallJson(body): SmallJson<SignupLinkBody>) -> Result<Response, Problem> {
    let view = api.consistent_view().await?;
    let (_, request) = link::open(&api, &view, &body.token)?;
    Ok(([NO_STORE], Json(request)).into_response())
}

/// The confirmation of a sign-up.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SignupConfirmation {
    /// Link token. The part of the link after `#confirm=`. The example is shortened. Example: `"a3016d61-5f0c1d2e"`.
    token: String,
    /// Password. The first user's, with at least 10 characters. Common passwords are refused.
    /// Example: `"a-long-one-please"`.
    password: String,
    /// Number. It replaces the requested number, for example because that one was taken meanwhile. An empty text means
    /// no number. Example: `"+442079460101"`.
    number: Option<String>,
}

/// Confirm a sign-up
///
/// Creates the tenant, its admin with extension 101, and the first order, and logs the admin in. If a payment is due,
/// the order waits two hours for it. An expired link gets 401, and a used one 409. A number that was taken meanwhile
/// gets 409 with the field `number`; the link then still works with another number.
#[utoipa::path(post, path = "/v1/signup/confirm", tag = "signup", security(()), request_body = SignupConfirmation,
    responses((status = 201, body = SignupResultView)))]
async fn confirm(
    api: Shared,
    Extension(connection): Extension<ConnectionSlot>,
    tls: Option<Extension<OverTls>>,
    SmallJson(body): SmallJson<SignupConfirmation>,
) -> Result<Response, Problem> {
    let created = create_account(&api, connection.source(), body).await;
    let (tenant, email, payment) = counted("created", created)?;
    let view = api.cluster.view();
    let (id, _) = view.tenant_by_name(&tenant).ok_or_else(Problem::internal)?;
    let like = Token { user: email, extension: FIRST_EXTENSION.to_owned(), ..Token::default() };
    let (cookies, session) = create_session(&api, &view, id, &like, LoginMethod::Password, None, tls).await?;
    let checkout_url = match payment {
        Some(payment) => await_gateway(&api, id, payment)
            .await
            .commerce
            .payment(id, payment)
            .map(|one| one.checkout_url.clone()),
        None => None,
    };
    let (payment, checkout_url) =
        (payment.map(|id| id.to_string()), checkout_url.filter(|url| !url.is_empty()));
    let result = SignupResultView { tenant, session, payment, checkout_url };
    Ok((StatusCode::CREATED, [NO_STORE], AppendHeaders(cookies), Json(result)).into_response())
}

/// Returns the tenant's name, the admin's address, and the first payment's ID.
async fn create_account(
    api: &Api,
    from: IpAddr,
    body: SignupConfirmation,
) -> Result<(String, String, Option<u64>), Problem> {
    let view = api.consistent_view().await?;
    let (page, mut request) = link::open(api, &view, &body.token)?;
    admit(api, &[Quota::Confirmations(from)])?;
    request.number = body.number.unwrap_or(request.number);
    let total = Quote::new(&view, page, &request.plan, &request.number)?.total;
    let offer = numbers::source(api, &view, &request).await?;
    let admin = account::admin(&request, body.password)?;
    let (tenant, payment) = NewAccount { page, request: &request, admin, offer, total }.create(api).await?;
    Ok((tenant, request.email, payment))
}
