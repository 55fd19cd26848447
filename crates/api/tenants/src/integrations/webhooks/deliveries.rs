//! A webhook's status and delivery log, its test event, and skipping.

use serde::Deserialize;
use serde_json::json;
use tandem_api_core::api::Api;
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::owned::OwnedPath;
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::session::Session;
use tandem_api_core::time::rfc3339;
use tandem_api_core::views::integrations::webhook::{WebhookDeliveryView, WebhookStatusView};
use tandem_integrations::webhook::{self, Message};
use tandem_state::config::Webhook;
use tandem_state::cursors::Backlog;
use tandem_state::webhook::{WebhookAction, WebhookChange};
use tandem_state::{Counterpart, EventId, IntegrationAction, message};
use utoipa::ToSchema;

const TEST_EVENT: &str = "webhook.test";

/// The events to skip: either `event` or `all`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct WebhookSkipBody {
    /// Event ID. The event that is being retried, as the delivery log shows it. Example: `"120.0"`.
    event: Option<String>,
    /// All. Skips all pending events, and ends all replays.
    #[serde(default)]
    all: bool,
}

pub(super) fn status(
    session: &Session,
    path: &OwnedPath,
) -> Result<JsonResponse<WebhookStatusView>, Problem> {
    let (owner, webhook) = path.find::<Webhook>(session)?;
    let of = Counterpart::of::<Webhook>(owner, &webhook.name);
    let backlogs = || session.view.cursors.backlogs_of(&of);
    let next_try = backlogs().filter(|(_, one)| one.failing.is_some()).map(|(_, one)| one.retry_at).min();
    Ok(session.respond(WebhookStatusView {
        pending_events: backlogs().map(|(_, backlog)| backlog.count).sum(),
        pending_replays: backlogs().filter(|(range, _)| *range != Backlog::LIVE).count(),
        next_try_at: next_try.map(|at| rfc3339(at.max(session.view.time))),
        previous_secret_expires_at: webhook.overlap_until(session.view.time).map(rfc3339),
    }))
}

pub(super) fn list(
    session: &Session,
    path: &OwnedPath,
    page: &PageQuery,
) -> Result<List<WebhookDeliveryView>, Problem> {
    let (owner, webhook) = path.find::<Webhook>(session)?;
    let after: u64 = page.after()?.unwrap_or_default();
    let following = (1_u64..)
        .zip(session.view.webhooks.deliveries_of(&session.view.cursors, owner, &webhook.name))
        .filter(|(rank, _)| *rank > after);
    let (found, next_cursor) = page.paginate(following, |(rank, _)| *rank)?;
    Ok(List { items: found.into_iter().map(|(_, one)| one.into()).collect(), next_cursor })
}

pub(super) async fn send_test(
    api: &Api,
    path: &OwnedPath,
    mut request: WriteRequest,
) -> Result<JsonResponse<WebhookDeliveryView>, Problem> {
    // The webhook may just have been saved at another node.
    request.session.view = api.consistent_view().await?;
    let (owner, webhook) = path.find::<Webhook>(&request.session)?;
    let view = &request.session.view;
    let tenant = view.tenant(owner).map(|tenant| &tenant.name);
    let data =
        json!({"event": TEST_EVENT, "at": rfc3339(view.time), "tenant": tenant, "webhook": webhook.name});
    let message = Message { event: None, name: TEST_EVENT, at: view.time, data };
    let delivery = webhook::post(&api.egress, owner, webhook, &message).await.delivery;
    let shown = WebhookDeliveryView::from(&delivery);
    Ok(JsonResponse::ok(change(api, path, request, WebhookChange::Tested(delivery)).await?.position, shown))
}

pub(super) async fn skip(
    api: &Api,
    path: &OwnedPath,
    JsonRequest { session, key, body }: JsonRequest<WebhookSkipBody>,
) -> Result<NoContent, Problem> {
    path.find::<Webhook>(&session)?;
    let skipped = match (&body.event, body.all) {
        (Some(event), false) => WebhookChange::Skip(event_id(event)?),
        (None, true) => WebhookChange::Discard,
        _ => {
            return Err(Problem::invalid(
                "event",
                "give either the ID of the failing event, or \"all\": true",
            ));
        }
    };
    change(api, path, WriteRequest { session, key }, skipped).await
}

pub(super) fn event_id(text: &str) -> Result<EventId, Problem> {
    text.parse().map_err(|_| {
        Problem::invalid(
            "event",
            message!(expects(example = "120.0"), "expected an event ID such as {example}"),
        )
    })
}

pub(super) async fn change(
    api: &Api,
    path: &OwnedPath,
    WriteRequest { session, key }: WriteRequest,
    change: WebhookChange,
) -> Result<NoContent, Problem> {
    let (owner, _) = path.find::<Webhook>(&session)?;
    let action = IntegrationAction::Webhook(WebhookAction { owner, name: path.key.clone(), change });
    Ok(NoContent { position: execute(api, &session, key, action.into()).await?.position })
}
