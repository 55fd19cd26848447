//! The replicated configuration as a whole: what `tandem export` and `tandem apply` use.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tandem_encoding::encode;
use tandem_state::bounds::CHANGES_MAX;
use tandem_state::config::ConfigChange;
use tandem_state::config::apply_file::WantedConfig;
use tandem_state::config::diff::{PlanError, plan};
use tandem_state::{Command, Reply, State};
use utoipa::{IntoParams, ToSchema};

use super::Shared;
use crate::api::Api;
use crate::change::{Change, carry_out};
use crate::config_edge::Here;
use crate::freshness::Freshness;
use crate::problem::Problem;
use crate::query::Query;
use crate::response::Answer;
use crate::session::Session;

/// Changes of one command, encoded: an entry of the log must not hold up the heartbeats behind it.
const PART_BYTES: usize = 1024 * 1024;

/// How to apply.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct How {
    /// Only say what would change.
    #[serde(default)]
    dry_run: bool,
    /// Remove what the file's lists leave out; refused while some of it has calls.
    #[serde(default)]
    prune: bool,
}

/// What a file changed, or would change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct AppliedView {
    /// A line each, such as `+ extension acme/101`; empty when everything was so already.
    changes: Vec<String>,
    /// Nothing was changed.
    dry_run: bool,
}

/// What to export.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct What {
    /// Also secrets that can be used as they stand, such as those of devices.
    #[serde(default)]
    with_secrets: bool,
}

/// The configuration as an apply file, with digests for passwords.
#[utoipa::path(get, path = "/v1/config", tag = "config", params(What, Freshness),
    responses((status = 200, body = WantedConfig)))]
pub(crate) async fn export(
    session: Session,
    Query(what): Query<What>,
) -> Result<Answer<WantedConfig>, Problem> {
    session.operator()?;
    Ok(session.answer(session.view.export_config(what.with_secrets)))
}

/// Makes the configuration look like the file, all of it or none. What is more than a MiB of changes is checked as a whole
/// and then written in parts: an error says if some stand, and the same file finishes the work.
#[utoipa::path(post, path = "/v1/config", tag = "config", params(How), request_body = WantedConfig,
    responses((status = 200, body = AppliedView)))]
pub(crate) async fn apply(
    api: Shared,
    Query(how): Query<How>,
    Change { session, key, body: wanted }: Change<WantedConfig>,
) -> Result<Answer<AppliedView>, Problem> {
    session.operator()?;
    let view = Arc::clone(&session.view);
    let drafted = tokio::task::spawn_blocking(move || draft(&wanted, &view, how.prune)).await;
    let Draft { lines, busy, parts } = drafted.map_err(|_| Problem::internal())??;
    if how.dry_run || (parts.is_empty() && key.is_none()) {
        return Ok(session.answer(AppliedView { changes: lines, dry_run: how.dry_run }));
    }
    if !busy.is_empty() {
        let busy = busy.join(", ");
        return Err(Problem::conflict(format!("calls are up at what would be removed: {busy}")));
    }
    if parts.len() > 1 {
        if key.is_some() {
            let detail = "leave it out: so long a file is written in parts, and to send it again is safe without a key";
            return Err(Problem::bad_parameter("Idempotency-Key", detail));
        }
        // Who asked may go; what is begun is finished.
        let written = tokio::spawn(async move { write(&api, &session, parts).await }).await;
        let position = written.map_err(|_| Problem::internal())??;
        return Ok(Answer::ok(position, AppliedView { changes: lines, dry_run: false }));
    }
    let keyed = key.is_some();
    let changes = parts.into_iter().next().unwrap_or_default();
    let done = carry_out(&api, &session, key, Command::Configure { changes }).await?;
    let changes = match done.reply {
        // Under a key the answer is the kept one, whether this was the first request or a repeated one.
        Reply::Configured(names) if keyed => names,
        Reply::Configured(_)
        | Reply::Done
        | Reply::Bound(_)
        | Reply::Created(_)
        | Reply::Ended(_)
        | Reply::Entered(..) => lines,
    };
    Ok(Answer::ok(done.position, AppliedView { changes, dry_run: false }))
}

/// What a file would change.
struct Draft {
    lines: Vec<String>,
    busy: Vec<String>,
    /// The changes, in an order in which they can be made, by the command that makes them.
    parts: Vec<Vec<ConfigChange>>,
}

/// Thousands of digests and rows: not for a thread that serves others too.
fn draft(wanted: &WantedConfig, view: &State, prune: bool) -> Result<Draft, Problem> {
    let plan = plan(wanted, view, prune, &Here)?;
    let mut parts: Vec<Vec<ConfigChange>> = Vec::new();
    let mut bytes = PART_BYTES;
    for change in plan.changes {
        let more = encode(&change).len();
        match parts.last_mut() {
            Some(part) if bytes + more <= PART_BYTES && part.len() < CHANGES_MAX => part.push(change),
            _ => {
                parts.push(vec![change]);
                bytes = 0;
            }
        }
        bytes += more;
    }
    if plan.busy.is_empty() {
        view.check_changes(parts.iter().flatten())?;
    }
    Ok(Draft { lines: plan.lines, busy: plan.busy, parts })
}

/// One part after the other; gives the position of the last.
async fn write(api: &Api, session: &Session, parts: Vec<Vec<ConfigChange>>) -> Result<u64, Problem> {
    let (mut position, all) = (0, parts.len());
    for (written, changes) in parts.into_iter().enumerate() {
        match carry_out(api, session, None, Command::Configure { changes }).await {
            Ok(done) => position = done.position,
            Err(problem) if written == 0 => return Err(problem),
            Err(problem) => {
                return Err(
                    problem.and(&format!("{written} of {all} parts are written; apply the file again"))
                );
            }
        }
    }
    Ok(position)
}

impl From<PlanError> for Problem {
    fn from(error: PlanError) -> Problem {
        Problem::invalid(error.what, error.why)
    }
}
