//! This cluster's backups and their pieces in one bucket.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::ops::RangeInclusive;

use tandem_cluster::{PieceName, Pieces, RestoreError};
use tandem_integrations::Egress;
use tandem_integrations::buckets::{
    BACKUP_SUFFIX, BACKUPS, BlockingBucket, Bucket, BucketError, ObjectReader, PIECES,
};
use tandem_state::config::ObjectStore;
use tandem_state::{ClusterId, ClusterTime};

/// An empty object with this suffix marks a piece as damaged, so that no leader reuses it.
const DAMAGED: &str = ".damaged";

pub(super) struct Shelf {
    pub(super) bucket: Bucket,
    cluster: ClusterId,
}

/// An object in the folder of the pieces.
struct Stored {
    piece: PieceName,
    is_marker: bool,
    bytes: u64,
}

pub(super) fn backup_key(name: &str) -> String {
    format!("{BACKUPS}/{name}")
}

pub(super) fn piece_key(name: &PieceName) -> String {
    format!("{PIECES}/{name}")
}

impl Shelf {
    pub(super) fn open(egress: &Egress, store: &ObjectStore) -> Result<Shelf, BucketError> {
        Ok(Shelf { bucket: Bucket::open(egress.http(), store)?, cluster: egress.cluster().cluster_id() })
    }

    pub(super) fn blocking(&self) -> BlockingBucket {
        BlockingBucket::new(self.bucket.clone(), tokio::runtime::Handle::current())
    }

    fn suffix(&self) -> String {
        format!("-{}{BACKUP_SUFFIX}", self.cluster)
    }

    /// The names of the backups, oldest first.
    pub(super) async fn backups(&self) -> Result<Vec<String>, BucketError> {
        let (mut names, suffix) = (self.bucket.backups().await?, self.suffix());
        names.retain(|name| name.ends_with(&suffix));
        Ok(names)
    }

    async fn stored(&self) -> Result<Vec<Stored>, BucketError> {
        let objects = self.bucket.sizes(&format!("{PIECES}/{}", self.cluster)).await?;
        let parse = |(name, bytes): (String, u64)| {
            let piece = PieceName::parse(&format!("{}/{}", self.cluster, name.trim_end_matches(DAMAGED)))?;
            Some(Stored { piece, is_marker: name.ends_with(DAMAGED), bytes })
        };
        Ok(objects.into_iter().filter_map(parse).collect())
    }

    /// The sizes of the pieces that are not known to be damaged.
    pub(super) async fn intact_pieces(&self) -> Result<BTreeMap<PieceName, u64>, BucketError> {
        let (markers, pieces): (Vec<_>, Vec<_>) =
            self.stored().await?.into_iter().partition(|one| one.is_marker);
        let mut sizes: BTreeMap<_, _> = pieces.into_iter().map(|one| (one.piece, one.bytes)).collect();
        for marker in markers {
            sizes.remove(&marker.piece);
        }
        Ok(sizes)
    }

    pub(super) async fn mark_damaged(&self, piece: &PieceName) -> Result<(), BucketError> {
        self.bucket.put(&(piece_key(piece) + DAMAGED), Vec::new()).await
    }

    /// The inner error says why the object is no readable backup.
    async fn read<T: Send + 'static>(
        &self,
        name: &str,
        read: impl FnOnce(ObjectReader) -> Result<T, RestoreError> + Send + 'static,
    ) -> Result<Result<T, String>, BucketError> {
        let (bucket, key) = (self.blocking(), backup_key(name));
        let read = tokio::task::spawn_blocking(move || read(bucket.open(&key)?)).await;
        match read.map_err(|error| error.to_string())? {
            Err(RestoreError::Io(error)) if error.kind() == ErrorKind::Other => Err(error.to_string().into()),
            read => Ok(read.map_err(|error| error.to_string())),
        }
    }

    /// The pieces that a backup names at its start.
    pub(super) async fn list_of(&self, name: &str) -> Result<Result<Vec<PieceName>, String>, BucketError> {
        self.read(name, PieceName::listed_in).await
    }

    /// Decrypts a backup's own object to its end.
    pub(super) async fn pieces_of(
        &self,
        name: &str,
        store: &ObjectStore,
    ) -> Result<Result<Pieces, String>, BucketError> {
        let passphrase = store.backup_passphrase.clone();
        self.read(name, move |backup| Pieces::of_backup(backup, &passphrase.0)).await
    }

    /// There are none if the backup is whole, is damaged, or has another passphrase.
    pub(super) async fn reusable_pieces(
        &self,
        name: Option<&String>,
        store: &ObjectStore,
    ) -> Result<Pieces, BucketError> {
        let Some(name) = name else { return Ok(Pieces::default()) };
        if self.list_of(name).await?.is_ok_and(|list| list.is_empty()) {
            return Ok(Pieces::default());
        }
        let pieces = self.pieces_of(name, store).await?;
        Ok(pieces
            .inspect_err(|why| tracing::info!(name, why, "the next backup reuses nothing"))
            .unwrap_or_default())
    }

    /// A piece from the time `running` may be of a backup that another leader is making. Nothing is deleted while a
    /// list is unreadable.
    pub(super) async fn delete_spare_pieces(
        &self,
        running: RangeInclusive<ClusterTime>,
    ) -> Result<(), BucketError> {
        let (stored, mut needed) = (self.stored().await?, BTreeSet::new());
        if stored.is_empty() {
            return Ok(());
        }
        for name in self.backups().await? {
            needed.extend(self.list_of(&name).await?.map_err(|why| format!("{name}: {why}"))?);
        }
        for spare in
            stored.iter().filter(|one| !running.contains(&one.piece.time) && !needed.contains(&one.piece))
        {
            self.bucket
                .delete(&(piece_key(&spare.piece) + if spare.is_marker { DAMAGED } else { "" }))
                .await?;
        }
        Ok(())
    }
}
