//! A callflow is tried before callers meet it.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use serde::Deserialize;
use tandem_state::config::{Callflow, ConfigChange, Resource, Unfit};
use tandem_state::simulation::{Caller, Happening, rehearse};
use utoipa::ToSchema;

use super::Shared;
use crate::change::Change;
use crate::problem::Problem;
use crate::query::Path;
use crate::response::Answer;
use crate::views::{RehearsalView, StepView};

/// A callflow, and who calls it.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RehearsalBody {
    /// As it would be saved; as it is when left out.
    flow: Option<Callflow>,
    /// What the tenant's clock shows, such as `2026-12-24T18:30`; as it is now when left out.
    at: Option<String>,
    /// What the caller presses, such as `1` or `42#`: a key whenever he is waited for.
    #[serde(default)]
    keys: String,
    /// How it ends when phones ring; somebody answers when left out.
    unanswered: Option<Unanswered>,
    /// What servers say that `http` steps ask: an outcome, or the first that the step knows. None is asked.
    server: Option<String>,
}

/// Nobody answers, for this reason.
#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Unanswered {
    Busy,
    NoAnswer,
    Unreachable,
}

/// What a caller would go through, step by step. No call is placed, and nothing is saved.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/flows/{key}/rehearsal", tag = "flows",
    params(("tenant" = String, Path), ("key" = String, Path)), request_body = RehearsalBody,
    responses((status = 200, body = RehearsalView)))]
pub(crate) async fn run(
    api: Shared,
    Path((name_of_tenant, name)): Path<(String, String)>,
    Change { session, body, .. }: Change<RehearsalBody>,
) -> Result<Answer<RehearsalView>, Problem> {
    let (id, tenant) = session.tenant(&name_of_tenant)?;
    let saved = || session.view.find::<Callflow>(id, &name).cloned();
    let flow = body.flow.map(|flow| Callflow { name: name.clone(), ..flow }).or_else(saved);
    let flow = flow.ok_or_else(|| Problem::not_found(format!("no flow {name}")))?;
    // As it would be saved: what it names has to be there.
    flow.check().map_err(|Unfit { field, why }| Problem::invalid(field, why))?;
    session.view.check_changes([ConfigChange::put(name_of_tenant.as_str(), flow.clone())].iter())?;
    if !body.keys.bytes().all(|key| key.is_ascii_digit() || b"*#ABCD".contains(&key)) {
        return Err(Problem::invalid("keys", "are 0 to 9, * and #"));
    }
    let at = match body.at {
        Some(text) => text.parse::<DateTime>().map_err(|_| {
            Problem::invalid("at", "is no time on a clock such as 2026-12-24T18:30".to_owned())
        })?,
        None => {
            let now = i64::try_from(api.cluster.now().0).ok();
            let now = now.and_then(|ms| Timestamp::from_millisecond(ms).ok()).unwrap_or_default();
            TimeZone::get(&tenant.timezone).unwrap_or(TimeZone::UTC).to_datetime(now)
        }
    };
    let unanswered = body.unanswered.map(|why| match why {
        Unanswered::Busy => "busy",
        Unanswered::NoAnswer => "no_answer",
        Unanswered::Unreachable => "unreachable",
    });
    let (keys, server) = (body.keys.as_str(), body.server.as_deref());
    let told = rehearse(&flow.start, &flow.steps, &Caller { at, keys, unanswered: &|_| unanswered, server });
    let steps = told.into_iter().map(|Happening { step, what, .. }| StepView { step, found: what }).collect();
    Ok(session.answer(RehearsalView { steps }))
}
