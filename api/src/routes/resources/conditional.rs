//! Conditional writes: compare-and-set through Raft.
//!
//! A write checks its conditions against this node's view, and proposes its changes with the stored version that it
//! saw. If another write gets in between, `apply` refuses them, and the write starts again on the newer view.

use std::time::Instant;

use tandem_state::command::IdempotencyKey;
use tandem_state::config::ResourceTable;
use tandem_state::config::conditional::StoredVersion;

use super::owner;
use crate::api::Api;
use crate::freshness::catch_up;
use crate::problem::{ErrorCode, Problem};
use crate::routes::commerce::is_repeated;
use crate::session::Session;

/// The state machine version that has `Command::ConfigureIf`.
const ATOMIC_SINCE: u16 = 5;

/// Makes attempts at a write until one is not overtaken. Each lost round means that another write has succeeded.
pub(super) async fn until_settled<R, F: Future<Output = Result<R, Problem>>>(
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
pub(super) fn expected_version<T: ResourceTable>(
    session: &Session,
    idempotency_key: Option<&IdempotencyKey>,
    tenant: &str,
    key: &str,
) -> Result<Option<StoredVersion>, Problem> {
    let conditions = &session.preconditions;
    // A repetition gets the first outcome, although the first request has changed the tag.
    if !conditions.is_conditional() || is_repeated(session, idempotency_key) {
        return Ok(None);
    }
    let stored = owner(session, tenant).ok().and_then(|(id, _)| session.view.find::<T>(id, key));
    let current = stored.map(|one| conditions.etag(tenant, one));
    conditions.check(&format!("{} {key}", T::NOUN), current.as_deref())?;
    // The console must be able to save during an upgrade, so the check above has to do until then. A patch is refused.
    let is_checked_again = session.view.apply_version >= ATOMIC_SINCE || conditions.is_patch();
    Ok(is_checked_again.then(|| StoredVersion::of::<T>(&session.view, tenant, key)))
}
