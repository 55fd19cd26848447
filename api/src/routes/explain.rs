//! Why?

use serde::Deserialize;
use utoipa::IntoParams;

use super::Shared;
use crate::freshness::Freshness;
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::Answer;
use crate::session::Session;
use crate::views::ExplainedView;

/// Steps that tell what the provider pays, and who its other tenants are: operators alone see them.
const OF_PROVIDER: [&str; 3] = ["carrier", "cap", "reseller"];

/// Which call.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct Asked {
    /// The extension that calls.
    #[serde(default)]
    from: String,
    /// What it dials.
    #[serde(default)]
    to: String,
}

/// What would become of a call that began now, and why. None is placed.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/explain", tag = "calls",
    params(("tenant" = String, Path), Asked, Freshness), responses((status = 200, body = ExplainedView)))]
pub(crate) async fn explain(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(Asked { from, to }): Query<Asked>,
) -> Result<Answer<ExplainedView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    if from.is_empty() || to.is_empty() {
        return Err(Problem::bad_parameter("from", "say who calls (from), and what he dials (to)"));
    }
    let explained = api.switch.explain(id, &from, &to);
    let none = || Problem::unavailable("this node takes no calls: ask another one");
    let mut explained = explained.ok_or_else(none)?;
    explained.steps.retain(|one| session.is_operator() || !OF_PROVIDER.contains(&one.step.as_str()));
    Ok(session.answer(explained))
}
