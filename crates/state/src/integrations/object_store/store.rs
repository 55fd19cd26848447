//! The resource that configures a bucket.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tandem_callflow::{Reason, Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::StoredBackup;
use crate::CounterpartError;
use crate::config::credentials::{check_secret, check_url, keep_secret};
use crate::config::{LiveField, Resource, ResourceEnv, Secret, ValidationError, check_name};
use crate::ids::TenantId;
use crate::tables::State;

const STORES_MAX: usize = 16;
const BACKUPS_MAX: u16 = 1_000;
/// As for `tandem backup`.
const PASSPHRASE_MIN: usize = 12;
const YEAR_MS: u64 = 365 * 86_400_000;

/// The handling of recordings, voicemail and faxes: `move` them to the bucket, `keep` each where it is, or `return`
/// them to the nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum FilePolicy {
    #[default]
    #[n(1)]
    Move,
    #[n(2)]
    Keep,
    #[n(3)]
    Return,
}

/// The checksum that each upload carries: `none`, `crc64nvme`, or `sha256`, which more servers know but which takes
/// more CPU time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UploadChecksum {
    #[default]
    #[n(1)]
    None,
    #[n(2)]
    Crc64nvme,
    #[n(3)]
    Sha256,
}

/// An S3 bucket for recordings, voicemail and faxes, and for scheduled backups.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ObjectStore {
    /// Name. Identifies the store. Example: `"archive"`.
    #[n(1)]
    pub name: String,
    /// Endpoint. The URL of the S3 service, without the bucket. Example: `"https://s3.example.com"`.
    #[n(2)]
    pub url: String,
    /// Bucket. It must exist. Example: `"tandem"`.
    #[n(3)]
    pub bucket: String,
    /// Prefix. The folder in the bucket that holds all of Tandem's objects. Example: `"production"`.
    #[n(4)]
    pub prefix: String,
    /// Region. The region with which requests are signed. Example: `"eu-central-1"`.
    #[n(5)]
    pub region: String,
    /// Access key ID. The key must be allowed to list, read, write and delete objects. Example: `"AKIAEXAMPLE"`.
    #[n(6)]
    pub access_key_id: String,
    /// Secret access key. If omitted, the stored key stays, provided that the URL is unchanged.
    #[n(7)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub secret_access_key: Secret,
    /// Files. The handling of recordings, voicemail and faxes. Only one store can have `move`.
    #[n(8)]
    pub files: FilePolicy,
    /// Move after. The age at which a file moves. Younger files stay on the nodes. Example: `"7d"`.
    #[n(9)]
    #[schema(value_type = String)]
    pub move_after: Span,
    /// Backup interval. The time between two backups. If omitted, the store gets no backups. Example: `"1d"`.
    #[n(10)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub backup_interval: Option<Span>,
    /// Backups to keep. Older backups are deleted after each new one: 1 to 1000. Example: `7`.
    #[n(11)]
    pub backup_keep: u16,
    /// Maximum backup age. An older last backup raises an alert. If omitted, it is twice the interval.
    /// Example: `"36h"`.
    #[n(12)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub backup_max_age: Option<Span>,
    /// Backup passphrase. Encrypts the backups, and has at least 12 characters. No backup can be restored without it.
    /// If omitted, the stored passphrase stays.
    #[n(13)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub backup_passphrase: Secret,
    /// Read-only. Tandem reads moved files, but writes and deletes nothing. `tandem restore` sets it.
    #[n(14)]
    pub read_only: bool,
    /// Protected. While the store holds files, it cannot be removed, and its endpoint, bucket and prefix cannot change.
    #[n(15)]
    pub protected: bool,
    /// Checksum. A bucket with a default Object Lock retention needs one. Default: `none`. If omitted, the stored value
    /// stays. Example: `"crc64nvme"`.
    #[n(340, since = 5)]
    #[field(kept(only = |one| *one != UploadChecksum::None))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checksum: Option<UploadChecksum>,
    /// Move history after. With `files: move`, the age at which a closed month of CDRs, events, audit records, ledger
    /// entries and chat moves. If omitted, no further month moves. Example: `"400d"`.
    #[n(341, since = 6)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub move_history_after: Option<Span>,
}

impl Default for ObjectStore {
    fn default() -> Self {
        ObjectStore {
            name: String::new(),
            url: String::new(),
            bucket: String::new(),
            prefix: String::new(),
            region: "us-east-1".to_owned(),
            access_key_id: String::new(),
            secret_access_key: Secret::default(),
            files: FilePolicy::Move,
            move_after: Span(0),
            backup_interval: None,
            backup_keep: 7,
            backup_max_age: None,
            backup_passphrase: Secret::default(),
            read_only: false,
            protected: true,
            checksum: None,
            move_history_after: None,
        }
    }
}

impl ObjectStore {
    pub(crate) fn removal_blocker(&self, state: &State) -> Option<String> {
        if self.has_history(state) {
            return Some(
                "still holds history: bring it back with `files: return`, or else restore a backup"
                    .to_owned(),
            );
        }
        let files = self.protected_files(state)?;
        Some(format!(
            "still holds files ({files}): bring them back with `files: return` first, or set `protected: false` to \
             give them up"
        ))
    }

    pub(super) fn takes_history(&self) -> bool {
        self.files == FilePolicy::Move && self.move_history_after.is_some() && !self.read_only
    }

    fn has_history(&self, state: &State) -> bool {
        state.object_stores.history_folders().keys().any(|(store, _)| *store == self.name)
    }

    /// The URL of the folder that holds the store's objects.
    pub fn location(&self) -> String {
        format!("{}/{}/{}", self.url.trim_end_matches('/'), self.bucket, self.prefix.trim_matches('/'))
    }

    /// The age beyond which the last backup is too old. `None` without a schedule.
    pub fn backup_max_age_ms(&self) -> Option<u64> {
        let interval = self.backup_interval?;
        Some(self.backup_max_age.map_or(interval.0.saturating_mul(2), |age| age.0))
    }

    /// Validates the fields that a connection needs.
    pub fn check_access(&self) -> Result<(), ValidationError> {
        let example = reason!(
            BadUrl as expects(example = "https://s3.eu-central-1.amazonaws.com"),
            "must be an endpoint such as {example}"
        );
        let is_plain = self.url.bytes().all(|b| b.is_ascii_alphanumeric() || b":/._-[]".contains(&b));
        require("url", !self.url.is_empty() && is_plain, example)?;
        check_url("url", &self.url)?;
        require(
            "bucket",
            is_word(&self.bucket),
            reason!(BadName, "must be a bucket's name: letters, digits, '.', '_' and '-'"),
        )?;
        let prefix = self.prefix.trim_matches('/');
        let fits = prefix.is_empty() || (prefix.len() <= 256 && prefix.split('/').all(is_word));
        require(
            "prefix",
            fits,
            reason!(
                BadName as expects(example = "tandem/production"),
                "must be a folder such as {example}: letters, digits, '.', '_' and '-'"
            ),
        )?;
        require(
            "region",
            is_word(&self.region),
            reason!(BadFormat as expects(example = "us-east-1"), "must be a region such as {example}"),
        )?;
        let key = &self.access_key_id;
        let fits = (1..=256).contains(&key.len()) && key.bytes().all(|b| b.is_ascii_graphic());
        require(
            "access_key_id",
            fits,
            reason!(BadFormat as bad_name(most = 256), "needs 1 to {most} ASCII characters without spaces"),
        )?;
        check_secret("secret_access_key", &self.secret_access_key)
    }

    fn check_backups(&self) -> Result<(), ValidationError> {
        require(
            "backup_keep",
            (1..=BACKUPS_MAX).contains(&self.backup_keep),
            reason!(OutOfRange as out_of_range(least = 1, most = 1000), "must be {least} to {most}"),
        )?;
        let passphrase = &self.backup_passphrase.0;
        let fits = passphrase.chars().count() >= PASSPHRASE_MIN && passphrase.len() <= 512;
        let is_unused = passphrase.is_empty() && self.backup_interval.is_none();
        let why = reason!(
            BadFormat as bad_line(least = 12, most = 512),
            "needs {least} to {most} characters, because it encrypts the backups (an export has it with \
             --with-secrets)"
        );
        require("backup_passphrase", fits || is_unused, why)?;
        let Some(Span(interval)) = self.backup_interval else { return Ok(()) };
        require(
            "backup_interval",
            (1_000..=YEAR_MS).contains(&interval),
            reason!(OutOfRange as out_of_range(least = "1s", most = "365d"), "must be between {least} and {most}"),
        )?;
        let fits = self.backup_max_age.is_none_or(|age| age.0 > interval);
        require("backup_max_age", fits, reason!(OutOfRange, "must be longer than backup_interval"))
    }

    /// The number of files that keep the store from being removed or repointed.
    fn protected_files(&self, state: &State) -> Option<u64> {
        let files = state.object_stores.store_contents(&self.name).map(|contents| contents.files);
        files.filter(|files| self.protected && *files > 0)
    }

    fn check_repointing(&self, state: &State) -> Result<(), ValidationError> {
        let former = state.object_store(&self.name).filter(|former| former.location() != self.location());
        let history = (self.protected && self.has_history(state)).then(|| "history".to_owned());
        let files = self.protected_files(state).map(|files| files.to_string()).or(history);
        let Some((former, files)) = former.zip(files) else { return Ok(()) };
        let changes = [("bucket", former.bucket != self.bucket), ("prefix", former.prefix != self.prefix)];
        let field = changes.into_iter().find(|(_, differs)| *differs).map_or("url", |(field, _)| field);
        let why = reason!(
            Immutable,
            "cannot change while the store holds files ({files}): bring them back with `files: return`, or copy the \
             objects to the new location and set `protected: false`"
        );
        Err(ValidationError::new(field, why))
    }
}

fn require(field: &'static str, fits: bool, why: Reason) -> Result<(), ValidationError> {
    if fits { Ok(()) } else { Err(ValidationError::new(field, why)) }
}

/// Whether the text is one segment of a URL's path that needs no escaping.
fn is_word(text: &str) -> bool {
    let fits = |b: u8| b.is_ascii_alphanumeric() || b"._-".contains(&b);
    text.len() <= 255 && text.bytes().all(fits) && text.bytes().any(|b| b != b'.')
}

fn backups(state: &State, _: TenantId, name: &str) -> Value {
    let show = |one: &StoredBackup| json!({"name": one.name, "time": one.time.rfc3339(), "bytes": one.bytes});
    state
        .object_stores
        .store_contents(name)
        .into_iter()
        .flat_map(|contents| &contents.backups)
        .map(show)
        .collect()
}

impl Resource for ObjectStore {
    const NOUN: &'static str = "object store";
    const KEY: &'static str = "name";
    const COMPLETES_SECRETS: bool = true;
    const LIVE_FIELDS: &'static [LiveField] = &[
        CounterpartError::field::<Self>(),
        LiveField {
            name: "stored_files",
            description: "Stored files. The recordings, voicemail messages and faxes in the bucket. Example: `1200`.",
            value: |state, _, name| {
                state.object_stores.store_contents(name).map_or(0, |contents| contents.files).into()
            },
        },
        LiveField {
            name: "stored_bytes",
            description: "Stored size. The total size of those files in bytes. Example: `734003200`.",
            value: |state, _, name| {
                state.object_stores.store_contents(name).map_or(0, |contents| contents.bytes).into()
            },
        },
        LiveField {
            name: "backups",
            description: "Backups. This cluster's backups in the bucket, newest first. Example: `[{\"name\": \
                \"2026-11-25T02-00-00.000Z-7f3a.tandem\", \"time\": \"2026-11-25T02:00:00.000Z\", \
                \"bytes\": 52428800}]`.",
            value: backups,
        },
        LiveField {
            name: "backup_due",
            description: "Backup due. Whether a backup is running or about to start. Example: `false`.",
            value: |state, _, name| {
                state
                    .object_store(name)
                    .is_some_and(|store| state.object_stores.is_backup_due(store, state))
                    .into()
            },
        },
        LiveField {
            name: "backup_overdue",
            description: "Backup overdue. Whether the last backup is older than the maximum age. Example: `false`.",
            value: |state, _, name| {
                state
                    .object_store(name)
                    .is_some_and(|store| state.object_stores.is_backup_overdue(store, state.time))
                    .into()
            },
        },
        LiveField {
            name: "backup_error",
            description: "Backup error. Why the last backup failed, or null if it succeeded. \
                Example: `\"the bucket does not exist\"`.",
            value: |state, _, name| {
                let error =
                    state.object_stores.store_contents(name).map(|contents| contents.backup_error.as_str());
                error.filter(|error| !error.is_empty()).into()
            },
        },
    ];
    const LISTS_LIVE_FIELDS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = STORES_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        self.check_access()?;
        self.check_backups()
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        for other in state.all_of::<ObjectStore>(TenantId::PROVIDER).filter(|other| other.name != self.name) {
            let name = &other.name;
            let why =
                reason!(Duplicate, "is also that of object store {name}: choose another bucket or prefix");
            require("prefix", other.location() != self.location(), why)?;
            let why = reason!(
                NotApplicable,
                "cannot be `move`, because files already move to {name}: set `keep` on one of them"
            );
            require("files", (self.files, other.files) != (FilePolicy::Move, FilePolicy::Move), why)?;
        }
        self.check_repointing(state)
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let same = former.filter(|former| former.url == self.url);
        keep_secret(&mut self.secret_access_key, same.map(|former| &former.secret_access_key));
        keep_secret(&mut self.backup_passphrase, former.map(|former| &former.backup_passphrase));
        Ok(())
    }
}
