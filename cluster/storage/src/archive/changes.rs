//! Reads the change history from the audit records.

use tandem_state::archive::{ArchivePayload, AuditRecord, Stream};
use tandem_state::config::Kind;
use tandem_state::config::history::RecordedChange;
use tandem_state::{ClusterTime, Principal, TenantId};

use super::index::keys;
use super::{Archive, ArchiveError, Page};

/// The changes that a list has of one action.
const LISTED_MAX: usize = 100;
/// A page ends early once it has this many changes.
const PAGE_CHANGES_MAX: usize = 1_000;

/// The changes of one command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigAction {
    pub id: u64,
    pub at: ClusterTime,
    pub principal: Principal,
    /// In the order in which they were made.
    pub changes: Vec<RecordedChange>,
    /// Whether a list has left out further ones.
    pub has_more: bool,
}

/// Selects changes.
#[derive(Debug, Clone, Copy)]
pub struct ChangeQuery<'a> {
    /// `None` for all.
    pub owner: Option<TenantId>,
    /// One of the owner's resources.
    pub resource: Option<(Kind, &'a str)>,
}

impl Archive {
    /// The actions that have such changes, newest first.
    pub fn changes(
        &self,
        query: ChangeQuery<'_>,
        cursor: Option<&str>,
        limit: usize,
    ) -> Result<Page<ConfigAction>, ArchiveError> {
        let mut before = cursor.map_or(Ok(u64::MAX), str::parse).map_err(|_| ArchiveError::BadCursor)?;
        let (index, resource) =
            (self.shared.current_index()?, query.resource.map(|(kind, key)| keys::resource(kind, key)));
        let (mut items, mut count, mut found) = (Vec::<ConfigAction>::new(), 0, Vec::new().into_iter());
        loop {
            let Some(seq) = found.find(|seq| *seq < before) else {
                found = index.changes(query.owner, resource, before, LISTED_MAX)?.into_iter();
                if found.len() == 0 {
                    return Ok(Page { items, next_cursor: None });
                }
                continue;
            };
            before = seq;
            let Some(AuditRecord { at, principal, change: Some(change), .. }) = self.audit_record(seq)?.1
            else {
                continue;
            };
            // The index keeps an erased key's digest until the cleanup.
            if query.resource.is_some_and(|wanted| wanted != (change.kind, change.key.as_str())) {
                continue;
            }
            let is_full = items.len() >= limit || count >= PAGE_CHANGES_MAX;
            match items.last_mut().filter(|last| last.id == change.action) {
                Some(last) if last.changes.len() < LISTED_MAX => last.changes.insert(0, *change),
                Some(last) => (last.has_more, before) = (true, last.id),
                None if is_full => return Ok(Page { items, next_cursor: Some((seq + 1).to_string()) }),
                None => items.push(ConfigAction {
                    id: change.action,
                    at,
                    principal,
                    changes: vec![*change],
                    has_more: false,
                }),
            }
            count += 1;
        }
    }

    /// One action with all its changes, unless it has expired.
    pub fn config_action(&self, id: u64) -> Result<Option<ConfigAction>, ArchiveError> {
        let next = self.shared.current_index()?.next(Stream::Audit)?;
        let (mut action, mut entry) = (None, None);
        for seq in (id..next).take_while(|_| id >= self.first_retained(Stream::Audit)) {
            let (position, record) = self.audit_record(seq)?;
            if *entry.get_or_insert(position) != position {
                break;
            }
            let Some(AuditRecord { at, principal, change: Some(change), .. }) = record else { continue };
            if change.action != id {
                break;
            }
            let first = ConfigAction { id, at, principal, changes: Vec::new(), has_more: false };
            action.get_or_insert(first).changes.push(*change);
        }
        Ok(action)
    }

    /// With the position of its log entry.
    fn audit_record(&self, seq: u64) -> Result<(u64, Option<AuditRecord>), ArchiveError> {
        let record = self.record(Stream::Audit, seq)?;
        Ok((
            record.position,
            if let ArchivePayload::Audit(audit) = record.payload { Some(audit) } else { None },
        ))
    }
}
