//! Turns each part of a tenant archive into a step of its import.

use std::time::Duration;

use tandem_state::archive::ArchivePayload;
use tandem_state::messaging::chat::ChatRecord;
use tandem_state::tenant_archive::{ArchiveId, DryRun, ImportAction, ImportStage, ImportStep, Translation};
use tandem_state::{Principal, Refusal};
use tandem_storage::files::hash_of;
use tokio::runtime::Handle;

use super::{Content, Part, TenantArchiveError, TenantArchiveReader, damaged, decode, install_part};
use crate::Cluster;

/// How long a node waits for the steps that another node has proposed.
const CATCH_UP_WAIT: Duration = Duration::from_secs(10);

fn unavailable(why: impl ToString) -> TenantArchiveError {
    TenantArchiveError::Unavailable(why.to_string())
}

impl Cluster {
    /// Takes one part of an archive, and returns how far its import has come. The parts must come in order. Any can be
    /// repeated, also at another node. With `replaces`, a staged copy of the tenant is no conflict. Blocks the calling
    /// thread, which must belong to the runtime.
    pub fn import_tenant_part(
        &self,
        part: &[u8],
        by: &Principal,
        replaces: bool,
    ) -> Result<ImportStage, TenantArchiveError> {
        let Part { of, content } = decode::<Part>(part)?;
        let position = Handle::current().block_on(self.read_index()).map_err(unavailable)?;
        if !Handle::current().block_on(self.wait_applied(position, CATCH_UP_WAIT)) {
            return Err(unavailable("this node is behind the others"));
        }
        // An archive from before this cluster's restore counts as its own.
        let (here, is_inherited) = (self.cluster_id(), self.continues(of.cluster, of.position));
        let of = if is_inherited { ArchiveId { cluster: here, ..of } } else { of };
        let action = match content {
            Content::Head(mut head) => {
                if is_inherited {
                    head.id = of;
                    let view = self.view();
                    head.tenants.iter_mut().for_each(|one| one.birth = view.imports.birth(here, one.id));
                }
                Some(ImportAction::Begin { head, here, replaces })
            }
            Content::Rows(rows) => Some(ImportAction::Rows(rows)),
            Content::Check => {
                self.refuse_conflicts(of, by)?;
                None
            }
            Content::Records(records) => Some(ImportAction::Records(self.new_records(of, records)?)),
            Content::File(bytes) => self.store_arriving_file(of, bytes)?,
            Content::End(totals) => Some(ImportAction::Complete(totals.rows)),
            Content::Install => Some(ImportAction::Install),
            Content::Abandon => Some(ImportAction::Abandon),
        };
        if let Some(action) = action {
            self.propose_import(ImportStep { of, action }, by)?;
        }
        let stage = self.view().imports.of(of).map(|import| import.stage);
        stage.ok_or_else(|| {
            TenantArchiveError::Conflicts(vec!["another archive of the tenant is being imported".into()])
        })
    }

    /// Verifies and installs an archive whose file is in memory. Blocks like [`Cluster::import_tenant_part`].
    pub fn import_tenant(
        &self,
        file: &[u8],
        passphrase: &str,
        by: &Principal,
        replaces: bool,
    ) -> Result<ImportStage, TenantArchiveError> {
        let (mut first, mut second) = (file, file);
        let verified = TenantArchiveReader::open(&mut first, passphrase)?.verify()?;
        let mut reader = TenantArchiveReader::open(&mut second, passphrase)?;
        for _ in 0..verified.parts {
            if self.import_tenant_part(&reader.next_part()?, by, replaces)? == ImportStage::Installed {
                return Ok(ImportStage::Installed);
            }
        }
        self.import_tenant_part(&install_part(verified.head.id), by, replaces)
    }

    fn propose_import(&self, step: ImportStep, by: &Principal) -> Result<(), TenantArchiveError> {
        let committed = Handle::current().block_on(self.propose(by.clone(), None, step.into()));
        let why = match committed.map_err(unavailable)?.outcome {
            Ok(_) => {
                metrics::counter!("tandem_tenant_import_steps_total").increment(1);
                return Ok(());
            }
            Err(Refusal::NotInForce { needs, .. }) => {
                format!(
                    "the archive needs state machine version {needs}: upgrade every node, and raise the version"
                )
            }
            Err(refusal @ (Refusal::Conflict(_) | Refusal::Invalid { .. })) => refusal.to_string(),
            Err(refusal) => return Err(unavailable(refusal)),
        };
        Err(TenantArchiveError::Conflicts(vec![why]))
    }

    /// An import with conflicts is abandoned, so that its rows do not stay.
    fn refuse_conflicts(&self, of: ArchiveId, by: &Principal) -> Result<(), TenantArchiveError> {
        let conflicts = DryRun::new(&self.view()).conflicts(of);
        if conflicts.is_empty() {
            return Ok(());
        }
        // If this fails, the rows expire.
        let _ = self.propose_import(ImportStep { of, action: ImportAction::Abandon }, by);
        Err(TenantArchiveError::Conflicts(conflicts))
    }

    /// Leaves out the CDRs and messages that this cluster has from the copy which the import replaces. Only the archive
    /// on disk knows those.
    fn new_records(&self, of: ArchiveId, records: Vec<Vec<u8>>) -> Result<Vec<Vec<u8>>, TenantArchiveError> {
        let view = self.view();
        let translation = match view.imports.of(of) {
            Some(import) if import.is_restore() => return Ok(Vec::new()),
            Some(import) if import.members.iter().any(|member| member.is_known) => {
                import.translation(view.apply_version)
            }
            _ => return Ok(records),
        };
        let mut new = Vec::new();
        for record in records {
            if !self.has_record(&translation, &record)? {
                new.push(record);
            }
        }
        Ok(new)
    }

    fn has_record(&self, translation: &Translation, bytes: &[u8]) -> Result<bool, TenantArchiveError> {
        let archive = self.archive();
        Ok(match translation.record(bytes).map_err(|error| damaged(&error.to_string()))?.payload {
            ArchivePayload::Cdr(cdr) => archive
                .cdrs_of_call(cdr.call)?
                .iter()
                .any(|known| known.id == cdr.id && known.tenant == cdr.tenant),
            ArchivePayload::Queue(record) => archive.has_queue_record(&record)?,
            ArchivePayload::Chat(chat) => match *chat {
                ChatRecord::Message(message) => {
                    archive.chat_message(message.id)?.is_some_and(|known| known.tenant == message.tenant)
                }
                ChatRecord::Update(_) => false,
            },
            _ => false,
        })
    }

    fn store_arriving_file(
        &self,
        of: ArchiveId,
        bytes: Vec<u8>,
    ) -> Result<Option<ImportAction>, TenantArchiveError> {
        let view = self.view();
        let is_open = view.imports.of(of).is_some_and(|import| import.stage != ImportStage::Abandoned);
        if is_open && view.imports.has_file(of, hash_of(&bytes)) {
            return Ok(None);
        }
        if !self.has_free_space() {
            return Err(unavailable("this node's disk is nearly full"));
        }
        let hash = Handle::current().block_on(self.store_file(bytes)).map_err(unavailable)?;
        Ok(Some(ImportAction::File(hash)))
    }
}
