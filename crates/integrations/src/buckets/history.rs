//! The client through which a node's archive reaches its moved segments.

use std::io;
use std::ops::Range;

use object_store::ObjectStoreExt;
use tandem_cluster::archive::Objects;
use tandem_state::config::ObjectStore;
use tandem_state::{Counterpart, TenantId};
use tandem_transport::http::HttpClient;
use tokio::runtime::Handle;

use super::blocking::wait;
use super::{Bucket, BucketError, Hasher, transfer_time, within};
use crate::Egress;

pub struct HistoryObjects {
    http: HttpClient,
    runtime: Handle,
    /// Gets the result of each exchange, for the store's `last_error` and its alert.
    egress: Option<Egress>,
}

impl HistoryObjects {
    /// The requests run on `runtime`, which needs a thread that does not wait for them.
    pub fn new(http: HttpClient, runtime: Handle) -> HistoryObjects {
        HistoryObjects { http, runtime, egress: None }
    }

    /// The client of a running node.
    pub(super) fn of(egress: &Egress) -> HistoryObjects {
        HistoryObjects {
            http: egress.http().clone(),
            runtime: Handle::current(),
            egress: Some(egress.clone()),
        }
    }

    fn exchange<T: Send + 'static, F: Future<Output = Result<T, BucketError>> + Send + 'static>(
        &self,
        store: &ObjectStore,
        key: &str,
        exchange: impl FnOnce(Bucket, String) -> F,
    ) -> io::Result<T> {
        let bucket = Bucket::open(&self.http, store).map_err(|error| io::Error::other(error.text))?;
        let (exchange, egress) = (exchange(bucket, key.to_owned()), self.egress.clone());
        let counterpart = Counterpart::of::<ObjectStore>(TenantId::PROVIDER, &store.name);
        wait(&self.runtime, async move {
            let result = exchange.await;
            // The archive reports a missing object as damage.
            let error = result.as_ref().err().filter(|error| !error.is_about_one_object);
            egress.into_iter().for_each(|egress| {
                egress.report(counterpart.clone(), error.map(|error| error.text.as_str()))
            });
            result
        })
    }
}

impl Objects for HistoryObjects {
    fn read(&self, store: &ObjectStore, key: &str, range: Range<u64>) -> io::Result<Vec<u8>> {
        self.exchange(store, key, |bucket, key| async move {
            let limit = transfer_time(range.end.saturating_sub(range.start));
            let read = within(limit, bucket.s3.get_range(&bucket.path(&key), range)).await;
            read.map(Vec::from).map_err(|error| error.about(&key))
        })
    }

    fn put(&self, store: &ObjectStore, key: &str, bytes: Vec<u8>) -> io::Result<()> {
        let (mut hash, length) = (Hasher::default(), bytes.len() as u64);
        hash.update(&bytes);
        self.exchange(store, key, |bucket, key| async move {
            bucket.put(&key, bytes).await?;
            bucket.verify(&key, hash.finish(), length).await
        })
    }

    fn list(&self, store: &ObjectStore, folder: &str) -> io::Result<Vec<(String, u64)>> {
        self.exchange(store, folder, |bucket, folder| async move { bucket.sizes(&folder).await })
    }

    fn delete(&self, store: &ObjectStore, key: &str) -> io::Result<()> {
        self.exchange(store, key, |bucket, key| async move { bucket.delete(&key).await })
    }
}
