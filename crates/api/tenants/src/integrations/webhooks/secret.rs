//! Reveals and rotates a webhook's signing secret.

use serde::Deserialize;
use tandem_api_core::api::Api;
use tandem_api_core::change::{JsonRequest, audit};
use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::owned::OwnedPath;
use tandem_api_core::problem::Problem;
use tandem_api_core::resources::edit;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::session::Session;
use tandem_api_core::token::owner_name;
use tandem_api_core::views::integrations::webhook::WebhookSecretView;
use tandem_state::config::Webhook;
use tandem_state::message;
use utoipa::ToSchema;

const OVERLAP_DEFAULT_S: u32 = 86_400;
const OVERLAP_MAX_S: u32 = 30 * 86_400;

/// The terms of a rotation.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct WebhookRotationBody {
    /// Overlap. How long the present secret still signs, in seconds, up to 30 days. Use 0 if it has leaked. If omitted,
    /// it is one day. Example: `3600`.
    #[schema(maximum = 2_592_000)]
    overlap_s: Option<u32>,
}

pub(super) async fn reveal(
    api: &Api,
    mut session: Session,
    path: &OwnedPath,
) -> Result<JsonResponse<WebhookSecretView>, Problem> {
    session.view = api.consistent_view().await?;
    let (owner, webhook) = path.find::<Webhook>(&session)?;
    let tenant = session.view.tenant(owner).map(|tenant| format!("{}/", tenant.name)).unwrap_or_default();
    audit(api, &session, format!("reveal the secret of webhook {tenant}{}", webhook.name)).await?;
    Ok(session.respond(WebhookSecretView { secret: webhook.secret.0.clone() }))
}

pub(super) async fn rotate(
    api: &Api,
    path: &OwnedPath,
    JsonRequest { mut session, key, body }: JsonRequest<WebhookRotationBody>,
) -> Result<JsonResponse<WebhookSecretView>, Problem> {
    session.view = api.consistent_view().await?;
    let (owner, _) = path.find::<Webhook>(&session)?;
    let overlap_s = body.overlap_s.unwrap_or(OVERLAP_DEFAULT_S);
    if overlap_s > OVERLAP_MAX_S {
        return Err(Problem::invalid(
            "overlap_s",
            message!(at_most(most = OVERLAP_MAX_S), "the overlap is at most {OVERLAP_MAX_S} s, or 30 days"),
        ));
    }
    let rotate = |session: &Session| -> Result<Webhook, Problem> {
        Ok(path.find::<Webhook>(session)?.1.rotated(u64::from(overlap_s) * 1_000, &HostEnv))
    };
    edit(api, session.clone(), key, owner_name(&session.view, owner), rotate).await?;
    // A repeated `Idempotency-Key` has changed nothing, so the stored secret is the answer.
    session.view = api.cluster.view();
    let (_, stored) = path.find::<Webhook>(&session)?;
    Ok(session.respond(WebhookSecretView { secret: stored.secret.0.clone() }))
}
