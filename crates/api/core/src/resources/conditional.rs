//! Conditional writes: compare-and-set through Raft.
//!
//! A write checks its conditions against this node's view, and proposes its changes with the stored version that it
//! saw. If another write gets in between, `apply` refuses them, and the write starts again on the newer view.

use std::sync::Arc;
use std::time::Instant;

use tandem_sheets::ImportError;
use tandem_state::command::IdempotencyKey;
use tandem_state::config::conditional::{ConditionalChanges, StoredVersion};
use tandem_state::config::{ConfigChange, Kind, ResourceTable, legacy};
use tandem_state::{Command, State};

use super::owner;
use crate::api::Api;
use crate::change::execute;
use crate::change::is_repeated;
use crate::freshness::catch_up;
use crate::problem::{ErrorCode, Problem};
use crate::response::JsonResponse;
use crate::session::Session;
use crate::warnings::{Warned, configure_if};
use crate::workers::blocking;

/// Makes attempts at a write until one is not overtaken. Each lost round means that another write has succeeded.
pub async fn until_settled<R, F: Future<Output = Result<R, Problem>>>(
    api: &Api,
    mut session: Session,
    attempt: impl Fn(Session) -> F,
) -> Result<R, Problem> {
    if session.preconditions.is_conditional() {
        // The client may have its tag from a node that is ahead of this one.
        session.view = catch_up(api).await?;
    }
    let until = Instant::now() + api.limits.request_timeout / 2;
    loop {
        match attempt(session.clone()).await {
            Err(problem) if problem.code == ErrorCode::ResourceChanged && Instant::now() < until => {
                session.view = api.cluster.view();
            }
            done => return done,
        }
    }
}

/// Checks the request's conditions, and returns the version that `apply` must find.
pub(super) fn expected_version(
    session: &Session,
    kind: Kind,
    idempotency_key: Option<&IdempotencyKey>,
    tenant: &str,
    key: &str,
) -> Result<Option<StoredVersion>, Problem> {
    let conditions = &session.preconditions;
    // A repetition gets the first outcome, although the first request has changed the tag.
    if !conditions.is_conditional() || is_repeated(session, idempotency_key) {
        return Ok(None);
    }
    let stored =
        owner(session, kind, tenant).ok().and_then(|(id, _)| session.view.config().get(kind, id, key));
    let current = stored.map(|one| conditions.etag(tenant, one));
    conditions.check(&format!("{} {key}", kind.noun()), current.as_deref())?;
    // The console must be able to save during an upgrade, so the check above has to do until then. A patch is refused.
    let is_checked_again = !legacy::predates_configure_if(&session.view) || conditions.is_patch();
    Ok(is_checked_again.then(|| StoredVersion::of(&session.view, kind, tenant, key)))
}

/// Changes a part of a resource of `tenant`, and returns the log position and the result. `change` reads the resource
/// from the session's view, and runs again if another write gets in between.
pub async fn edit<T: ResourceTable>(
    api: &Api,
    mut session: Session,
    key: Option<IdempotencyKey>,
    tenant: &str,
    change: impl Fn(&Session) -> Result<T, Problem>,
) -> Result<Warned<(u64, T)>, Problem> {
    // Before `Command::ConfigureIf`, only this keeps a lagging node from undoing a change.
    session.view = api.consistent_view().await?;
    let attempt = |session: Session| {
        let (edited, key) = (change(&session), key.clone());
        async move {
            let one = edited?;
            let expected = version_seen(&session.view, T::KIND, tenant, one.key());
            let changes = vec![ConfigChange::put(tenant, one.clone())];
            let done = configure_if(api, &session, key, expected, changes).await?;
            Ok::<_, Problem>(done.map(|position| (position, one)))
        }
    };
    until_settled(api, session, attempt).await
}

/// Stores the resources that `plan` derives from a state, and responds with its report. `plan` runs again if another
/// write changes one of them in between.
pub async fn import<T: ResourceTable + Send + 'static, R: Send + 'static>(
    api: &Api,
    session: Session,
    key: Option<IdempotencyKey>,
    (tenant, is_dry_run): (&str, bool),
    plan: impl Fn(&State) -> Result<(Vec<T>, R), ImportError> + Send + Sync + 'static,
) -> Result<JsonResponse<R>, Problem> {
    let plan = Arc::new(plan);
    let attempt = |session: Session| {
        let (plan, view, name, key) =
            (Arc::clone(&plan), Arc::clone(&session.view), tenant.to_owned(), key.clone());
        let prepare = move || {
            let (all, report) = plan(&view)?;
            let changes = all.into_iter().map(|one| ConfigChange::put(name.as_str(), one)).collect();
            Ok::<_, ImportError>((if_all_unchanged(&view, changes), report))
        };
        async move {
            let (command, report) = blocking(prepare).await??;
            if is_dry_run {
                return Ok(session.respond(report));
            }
            let done = execute(api, &session, key, command).await?;
            Ok::<_, Problem>(JsonResponse::ok(done.position, report))
        }
    };
    until_settled(api, session, attempt).await
}

/// The command for changes that are refused unless each resource that they put is still as `view` has it.
pub fn if_all_unchanged(view: &State, changes: Vec<ConfigChange>) -> Command {
    if legacy::predates_configure_if(view) {
        return Command::Configure { changes };
    }
    ConditionalChanges::on_all_puts(view, changes)
}

/// The command for changes that are built on a resource as `view` has it, for requests without a [`Session`].
pub fn if_unchanged<T: ResourceTable>(
    view: &State,
    tenant: &str,
    key: &str,
    changes: Vec<ConfigChange>,
) -> Command {
    match version_seen(view, T::KIND, tenant, key) {
        Some(expected) => Command::ConfigureIf(Box::new(ConditionalChanges::new(expected, changes))),
        None => Command::Configure { changes },
    }
}

fn version_seen(view: &State, kind: Kind, tenant: &str, key: &str) -> Option<StoredVersion> {
    (!legacy::predates_configure_if(view)).then(|| StoredVersion::of(view, kind, tenant, key))
}
