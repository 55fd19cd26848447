//! A node's memory of each CRM: its OAuth token, its cached lookups and its free request slots. A change of the
//! connection or of its template starts a new session.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_state::TenantId;
use tandem_state::crm::CallStage;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::check::log_needs_lookup;
use super::lookup::Cache;
use super::{CallFacts, Connection, value};
use crate::{Egress, ErrorKind, RemoteError};

const SESSIONS_MAX: usize = 10_000;
/// A session that is not used for this long is dropped when another one starts.
const IDLE_MAX: Duration = Duration::from_secs(3_600);
const CONCURRENCY: u32 = 8;

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A session with the time of its last use.
type Used = (Arc<Session>, Instant);

#[derive(Default)]
pub(crate) struct Sessions(Mutex<HashMap<(TenantId, String), Used>>);

/// The client of one CRM.
pub struct Session {
    pub connection: Connection,
    pub(super) token: tokio::sync::Mutex<Option<Token>>,
    pub(super) cache: Mutex<Cache>,
    pub(super) lookup_slots: Arc<Semaphore>,
}

pub(super) struct Token {
    pub(super) text: String,
    pub(super) expires: Instant,
}

impl Session {
    /// The connection's present session.
    pub fn of(egress: &Egress, connection: Connection) -> Arc<Session> {
        let (mut sessions, now) = (lock(&egress.crm_sessions().0), Instant::now());
        let key = (connection.tenant, connection.crm.name.clone());
        if let Some((session, used)) =
            sessions.get_mut(&key).filter(|(known, _)| known.connection == connection)
        {
            *used = now;
            return Arc::clone(session);
        }
        sessions.retain(|_, (_, used)| now - *used < IDLE_MAX);
        if sessions.len() >= SESSIONS_MAX {
            let oldest = sessions.values().map(|(_, used)| *used).min();
            sessions.retain(|_, (_, used)| Some(*used) != oldest);
        }
        let session = Arc::new(Session::new(connection));
        sessions.insert(key, (Arc::clone(&session), now));
        session
    }

    fn new(connection: Connection) -> Session {
        let slots = usize::try_from(connection.template.concurrency.unwrap_or(CONCURRENCY)).unwrap_or(1);
        let lookup_slots = Arc::new(Semaphore::new(slots));
        let (token, cache) = Default::default();
        Session { connection, token, cache, lookup_slots }
    }

    /// Sends a live event of a call.
    pub async fn announce(
        &self,
        egress: &Egress,
        stage: CallStage,
        call: &CallFacts,
    ) -> Result<(), RemoteError> {
        let steps = match stage {
            CallStage::Started => &self.connection.template.started,
            CallStage::Answered => &self.connection.template.answered,
        };
        self.run(egress, steps, call.variables()).await.map(drop)
    }

    /// Logs an ended call. The lookup bypasses the cache, because people create the record during the call.
    /// Returns false if the template has sent nothing for this call, as some do for an unknown number.
    pub async fn log(&self, egress: &Egress, call: &CallFacts) -> Result<bool, RemoteError> {
        let (template, mut variables) = (&self.connection.template, call.variables());
        if !value(&variables, "number").is_empty() && log_needs_lookup(template) {
            // A refused search may be the template's fault, and so gives no call up.
            let not_final = |error: RemoteError| error.with_kind(ErrorKind::Retry);
            variables = self.run(egress, &template.lookup, variables).await.map_err(not_final)?;
        }
        self.run_steps(egress, &template.log, &mut variables).await
    }
}
