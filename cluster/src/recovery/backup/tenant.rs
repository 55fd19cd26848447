//! The file of a tenant archive (decision 0119). It has a backup's encryption and frames: [`MAGIC`], and then parts.
//!
//! The parts are in the order of [`Content`]. Each names its archive and has a limited size, so any node of the target
//! can take any part, one request at a time.

mod export;
mod import;

use std::io::{self, Read, Write};

use tandem_encoding::{Record, encode};
use tandem_state::tenant_archive::{ArchiveHead, ArchiveId, Row};
use tandem_storage::archive::ArchiveError;

use super::encryption::Encryptor;
use super::{PartReader, RestoreError};
use crate::version::{is_newer, read_stored};
pub use export::{Copied, export_tenant_of_backup};

/// The first frame.
pub(super) const MAGIC: &[u8] = b"tandem tenant archive";

#[derive(Record)]
struct Part {
    #[n(1)]
    of: ArchiveId,
    #[n(2)]
    content: Content,
}

#[derive(Record)]
enum Content {
    #[n(1)]
    Head(#[n(1)] ArchiveHead),
    #[n(2)]
    Rows(#[n(1)] Vec<Row>),
    /// Follows the last rows. The target looks for conflicts before it takes any record or file.
    #[n(3)]
    Check,
    #[n(4)]
    Records(#[n(1)] Vec<Vec<u8>>),
    #[n(5)]
    File(#[n(1)] Vec<u8>),
    #[n(6)]
    End(#[n(1)] ArchiveTotals),
    /// This part and the next are the importer's, and in no file.
    #[n(7)]
    Install,
    #[n(8)]
    Abandon,
}

/// The counts of the rows, records and files in an archive.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ArchiveTotals {
    #[n(1)]
    pub rows: u64,
    #[n(2)]
    pub cdrs: u64,
    #[n(3)]
    pub ledger_entries: u64,
    #[n(4)]
    pub chat_records: u64,
    #[n(5)]
    pub files: u64,
    /// A sentence for each thing that stays behind.
    #[n(6)]
    pub notes: Vec<String>,
}

/// Why a tenant was not exported or imported.
#[derive(Debug, thiserror::Error)]
pub enum TenantArchiveError {
    /// Each resource that the cluster lacks, and each collision.
    #[error("{}", .0.join("; "))]
    Conflicts(Vec<String>),
    /// The file is no archive, is modified or truncated, or the passphrase is wrong.
    #[error("{0}")]
    Damaged(String),
    /// Only a later release can read the file.
    #[error("the file was written by a newer release ({0})")]
    Newer(String),
    /// A repetition may succeed.
    #[error("{0}")]
    Unavailable(String),
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl From<RestoreError> for TenantArchiveError {
    fn from(error: RestoreError) -> TenantArchiveError {
        match error {
            RestoreError::Io(error) => TenantArchiveError::Io(error),
            RestoreError::Newer(why) => TenantArchiveError::Newer(why),
            other => TenantArchiveError::Damaged(other.to_string().replace("the backup", "the file")),
        }
    }
}

impl From<ArchiveError> for TenantArchiveError {
    fn from(error: ArchiveError) -> TenantArchiveError {
        TenantArchiveError::Unavailable(error.to_string())
    }
}

fn damaged(why: &str) -> TenantArchiveError {
    TenantArchiveError::Damaged(format!("the file is damaged: {why}"))
}

fn decode<T: Record>(bytes: &[u8]) -> Result<T, TenantArchiveError> {
    read_stored(bytes).map_err(|error| match is_newer(&error) {
        true => TenantArchiveError::Newer(error.to_string()),
        false => damaged(&error.to_string()),
    })
}

/// The part that creates the tenants of an archive, after all of its parts.
pub fn install_part(of: ArchiveId) -> Vec<u8> {
    encode(&Part { of, content: Content::Install })
}

/// The part that drops what has arrived of an archive.
pub fn abandon_part(of: ArchiveId) -> Vec<u8> {
    encode(&Part { of, content: Content::Abandon })
}

/// Takes the parts of an archive, in order.
type Sink<'a> = &'a mut dyn FnMut(Vec<u8>) -> io::Result<()>;

/// Writes the parts that `export` produces as an encrypted file. After an error, the file has no valid end.
fn write_file(
    to: &mut dyn Write,
    passphrase: &str,
    export: impl FnOnce(Sink<'_>) -> Result<Copied, TenantArchiveError>,
) -> Result<Copied, TenantArchiveError> {
    let mut encryptor = Encryptor::new(to, passphrase)?;
    let mut put = |frame: Vec<u8>| -> io::Result<()> {
        encryptor.write_all(&u32::try_from(frame.len()).map_err(io::Error::other)?.to_le_bytes())?;
        encryptor.write_all(&frame)
    };
    put(MAGIC.to_vec())?;
    let copied = export(&mut put)?;
    encryptor.finish()?;
    Ok(copied)
}

/// Reads the parts of an archive's file.
pub struct TenantArchiveReader<'a>(PartReader<'a, &'a mut dyn Read>);

/// The result of [`TenantArchiveReader::verify`].
#[derive(Debug, Clone)]
pub struct VerifiedArchive {
    pub head: ArchiveHead,
    pub totals: ArchiveTotals,
    pub parts: usize,
}

impl<'a> TenantArchiveReader<'a> {
    pub fn open(
        from: &'a mut dyn Read,
        passphrase: &str,
    ) -> Result<TenantArchiveReader<'a>, TenantArchiveError> {
        let mut frames = PartReader::open(from, passphrase).map_err(|error| match error {
            RestoreError::Decryption(_) => {
                TenantArchiveError::Damaged("this is not a tenant archive".to_owned())
            }
            other => other.into(),
        })?;
        if frames.frame()? != MAGIC {
            let why =
                "this is not a tenant archive; `tandem tenant export --from-backup` makes one from a backup";
            return Err(TenantArchiveError::Damaged(why.to_owned()));
        }
        Ok(TenantArchiveReader(frames))
    }

    /// The next part, for [`crate::Cluster::import_tenant_part`].
    pub fn next_part(&mut self) -> Result<Vec<u8>, TenantArchiveError> {
        Ok(self.0.frame()?)
    }

    /// The next part for a dry run, which needs no records, files or recordings. Sealed invoices follow the
    /// archive's own check, so the check moves to its end. `None` for a part to skip.
    pub fn next_part_to_check(&mut self) -> Result<Option<Vec<u8>>, TenantArchiveError> {
        let Part { of, content } = decode(&self.next_part()?)?;
        let content = match content {
            Content::Rows(mut rows) => {
                rows.retain(|(section, _)| section.is_installed_at_once());
                (!rows.is_empty()).then_some(Content::Rows(rows))
            }
            Content::End(_) => Some(Content::Check),
            _ => None,
        };
        Ok(content.map(|content| encode(&Part { of, content })))
    }

    /// Reads the whole file, so that no import begins with one that is modified or cut.
    pub fn verify(mut self) -> Result<VerifiedArchive, TenantArchiveError> {
        let Content::Head(head) = decode::<Part>(&self.next_part()?)?.content else {
            return Err(damaged("it has no header"));
        };
        let (mut parts, mut is_checked) = (1, false);
        let totals = loop {
            parts += 1;
            match decode::<Part>(&self.next_part()?)?.content {
                Content::Rows(_) => {}
                Content::Check => is_checked = true,
                Content::Records(_) | Content::File(_) if is_checked => {}
                Content::End(totals) if is_checked => break totals,
                _ => return Err(damaged("a part is out of order")),
            }
        };
        if !self.0.is_at_end()? {
            return Err(damaged("more follows its end"));
        }
        Ok(VerifiedArchive { head, totals, parts })
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::tenant_archive::Section;
    use tandem_state::{ClusterId, TenantId};

    use super::*;

    #[test]
    fn a_dry_run_checks_the_rows_that_follow_the_archives_own_check() {
        let of = ArchiveId { cluster: ClusterId(1), tenant: TenantId(1), position: 1 };
        let part = |content| encode(&Part { of, content });
        let rows = |text: &str| part(Content::Rows(vec![(Section::RESOURCES, text.into())]));
        let (file, end) = (Content::File(vec![1]), Content::End(ArchiveTotals::default()));
        let parts = [rows("tenant"), part(Content::Check), part(file), rows("sealed invoice"), part(end)];
        let mut written = Vec::new();
        let export = |sink: Sink<'_>| {
            parts.iter().try_for_each(|part| sink(part.clone()))?;
            Ok(Copied { id: of, notes: Vec::new(), until: Default::default(), files: Default::default() })
        };
        write_file(&mut written, "a passphrase", export).unwrap();
        let mut from = written.as_slice();
        let mut reader = TenantArchiveReader::open(&mut from, "a passphrase").unwrap();
        let sent = Vec::from_iter(parts.iter().filter_map(|_| reader.next_part_to_check().unwrap()));
        assert_eq!(sent, [rows("tenant"), rows("sealed invoice"), part(Content::Check)]);
    }
}
