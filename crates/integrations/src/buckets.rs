//! The client of S3 buckets. Every request has a time limit, and its credentials come only from the store's settings.

mod blocking;
mod cache;
mod error;
mod history;
mod reader;
mod upload;

use std::time::Duration;

use futures_util::{StreamExt, TryStreamExt};
use object_store::aws::{AmazonS3, AmazonS3Builder, Checksum};
use object_store::client::{HttpClient, HttpConnector};
use object_store::path::Path;
use object_store::{ClientOptions, ObjectStore as _, ObjectStoreExt, RetryConfig};
use ring::digest::{Context, SHA256};
use tandem_state::FileHash;
use tandem_state::bounds::FILE_MAX;
use tandem_state::config::ObjectStore;
pub use tandem_state::object_store::backup_names::BACKUP_SUFFIX;
use tandem_state::object_store::backup_names::sort_backups;
use tandem_state::object_store::{ObjectId, StoredObject, UploadChecksum};
use tandem_transport::http;

pub use blocking::{BlockingBucket, ObjectReader};
pub use error::BucketError;
pub use history::HistoryObjects;
pub use reader::MovedFileReader;
pub use upload::Upload;

/// The folder of the backups.
pub const BACKUPS: &str = "backups";
/// The folder of the pieces that incremental backups share.
pub const PIECES: &str = "backup-pieces";

/// The wait for the start of a download. A caller who listens to voicemail may be waiting.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// The wait for a short exchange, or for the next chunk of a download.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The lowest rate at which a transfer counts as working.
const BYTES_PER_S_MIN: u64 = 256 * 1024;
/// The most backups that are listed.
const LISTED_MAX: usize = 100_000;

/// The folder of one object store.
#[derive(Clone)]
pub struct Bucket {
    s3: AmazonS3,
    prefix: String,
}

/// Gives `object_store` an existing client.
#[derive(Debug)]
struct Connector(reqwest::Client);

impl HttpConnector for Connector {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.0.clone()))
    }
}

impl Bucket {
    /// Sends no request. The key is always set, so `object_store` never asks an instance's metadata service for one.
    pub fn open(http: &http::HttpClient, store: &ObjectStore) -> Result<Bucket, BucketError> {
        store.check_access().map_err(|error| format!("{} {}", error.field, error.why))?;
        let url = reqwest::Url::parse(&store.url).map_err(|error| format!("the URL is invalid: {error}"))?;
        let pool = http.pool(http::Policy::Bucket).map_err(|error| error.to_string())?;
        let s3 = AmazonS3Builder::new()
            .with_endpoint(url.as_str())
            .with_bucket_name(&store.bucket)
            .with_region(&store.region)
            .with_access_key_id(&store.access_key_id)
            .with_secret_access_key(&store.secret_access_key.0)
            // Hashing a large body would block the runtime's thread. Each upload is read back instead.
            .with_unsigned_payload(true)
            .with_disable_bulk_delete(true)
            .with_retry(RetryConfig { max_retries: 2, ..RetryConfig::default() })
            .with_http_connector(Connector(pool.clone()));
        let s3 = match store.checksum.unwrap_or_default() {
            UploadChecksum::None => s3,
            UploadChecksum::Crc64nvme => s3.with_checksum_algorithm(Checksum::CRC64NVME),
            UploadChecksum::Sha256 => s3.with_checksum_algorithm(Checksum::SHA256),
        };
        Ok(Bucket { s3: s3.build()?, prefix: store.prefix.clone() })
    }
}

/// The name of a file's object, below the store's prefix.
pub fn file_key(id: ObjectId) -> String {
    StoredObject::from(id).key
}

impl Bucket {
    fn path(&self, key: &str) -> Path {
        Path::from(format!("{}/{key}", self.prefix))
    }

    pub async fn put(&self, key: &str, bytes: Vec<u8>) -> Result<(), BucketError> {
        tandem_transport::outside::check().map_err(|closed| closed.to_string())?;
        within(transfer_time(bytes.len() as u64), self.s3.put(&self.path(key), bytes.into())).await.map(drop)
    }

    /// Succeeds also if the object does not exist.
    pub async fn delete(&self, key: &str) -> Result<(), BucketError> {
        tandem_transport::outside::check().map_err(|closed| closed.to_string())?;
        match within(TIMEOUT, self.s3.delete(&self.path(key))).await {
            Err(error) if error.is_about_one_object => Ok(()),
            result => result,
        }
    }

    /// Passes an object of at most `bytes_max` bytes to `take` in chunks, until that returns false. Returns the SHA-256
    /// of the chunks.
    pub async fn download(
        &self,
        key: &str,
        bytes_max: u64,
        take: &mut (dyn FnMut(&[u8]) -> bool + Send),
    ) -> Result<FileHash, BucketError> {
        let mut chunks = within(READ_TIMEOUT, self.s3.get(&self.path(key))).await?.into_stream();
        let (mut hash, mut left) = (Hasher::default(), bytes_max);
        while let Some(chunk) = within(TIMEOUT, chunks.try_next()).await? {
            left = left.checked_sub(chunk.len() as u64).ok_or_else(|| BucketError::damaged(key))?;
            hash.update(&chunk);
            if !take(&chunk) {
                break;
            }
        }
        Ok(hash.finish())
    }

    /// Reads an object back, and compares it with the hash of its upload.
    pub async fn verify(&self, key: &str, hash: FileHash, bytes: u64) -> Result<(), BucketError> {
        let found = within(transfer_time(bytes), self.download(key, bytes, &mut |_| true)).await?;
        if found == hash { Ok(()) } else { Err(BucketError::damaged(key)) }
    }

    /// Downloads a file, and verifies it.
    pub async fn file(&self, object: impl Into<StoredObject>) -> Result<Vec<u8>, BucketError> {
        let (StoredObject { key, hash: wanted, is_search }, mut bytes) = (object.into(), Vec::new());
        let key = if is_search { self.key_below(&key, wanted).await? } else { key };
        let mut collect = |chunk: &[u8]| {
            bytes.extend_from_slice(chunk);
            true
        };
        let found = within(transfer_time(FILE_MAX), self.download(&key, FILE_MAX, &mut collect)).await;
        match found {
            Ok(hash) if hash == wanted => Ok(bytes),
            Ok(_) => Err(BucketError::damaged(&key)),
            Err(error) => Err(error.about(&key)),
        }
    }

    /// The name of an object with this hash, in any folder below this one.
    async fn key_below(&self, folder: &str, hash: FileHash) -> Result<String, BucketError> {
        let (path, start) = (self.path(folder), format!("{hash}-"));
        let mut objects = self.s3.list(Some(&path));
        while let Some(object) = within(TIMEOUT, objects.try_next()).await.map_err(BucketError::of_listing)? {
            if object.location.filename().is_some_and(|name| name.starts_with(&start))
                && let Some(rest) = object.location.as_ref().strip_prefix(path.as_ref())
            {
                return Ok(format!("{folder}{rest}"));
            }
        }
        Err(BucketError::of_one_object(format!("no bundle has the file {hash}")))
    }

    /// The names of all clusters' backups, oldest first.
    pub async fn backups(&self) -> Result<Vec<String>, BucketError> {
        let folder = self.path(BACKUPS);
        let (mut objects, mut names) = (self.s3.list(Some(&folder)).take(LISTED_MAX), Vec::new());
        while let Some(object) = within(TIMEOUT, objects.try_next()).await.map_err(BucketError::of_listing)? {
            let name = object.location.filename().filter(|name| name.ends_with(BACKUP_SUFFIX));
            names.extend(
                name.filter(|_| object.location.parent().as_ref() == Some(&folder)).map(str::to_owned),
            );
        }
        sort_backups(&mut names);
        Ok(names)
    }

    /// The names and sizes of the objects in a folder.
    pub async fn sizes(&self, folder: &str) -> Result<Vec<(String, u64)>, BucketError> {
        let (mut objects, mut found) = (self.s3.list(Some(&self.path(folder))), Vec::new());
        while let Some(object) = within(TIMEOUT, objects.try_next()).await.map_err(BucketError::of_listing)? {
            found.extend(object.location.filename().map(|name| (name.to_owned(), object.size)));
        }
        Ok(found)
    }

    /// Lists the bucket. Unless it is read-only, also writes, reads and deletes a small object with this unique name.
    pub async fn test(&self, is_read_only: bool, unique: &str) -> Result<(), BucketError> {
        let failed = |step: &'static str| {
            move |error: BucketError| BucketError::from(format!("cannot {step}: {}", error.text))
        };
        self.backups().await.map_err(failed("list the bucket"))?;
        if is_read_only {
            return Ok(());
        }
        let (key, mut hash) = (format!("test-{unique}"), Hasher::default());
        hash.update(key.as_bytes());
        self.put(&key, key.clone().into_bytes()).await.map_err(failed("write an object"))?;
        let read = self.verify(&key, hash.finish(), key.len() as u64).await;
        self.delete(&key).await.map_err(failed("delete an object"))?;
        read.map_err(failed("read an object"))
    }
}

/// Computes the SHA-256 of an object in steps.
pub struct Hasher(Context);

impl Default for Hasher {
    fn default() -> Hasher {
        Hasher(Context::new(&SHA256))
    }
}

impl Hasher {
    pub fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    pub fn finish(self) -> FileHash {
        FileHash(self.0.finish().as_ref().try_into().unwrap_or_default())
    }
}

fn transfer_time(bytes: u64) -> Duration {
    TIMEOUT + Duration::from_secs(bytes / BYTES_PER_S_MIN)
}

async fn within<T, E: Into<BucketError>>(
    limit: Duration,
    exchange: impl Future<Output = Result<T, E>>,
) -> Result<T, BucketError> {
    match tokio::time::timeout(limit, exchange).await {
        Ok(result) => result.map_err(Into::into),
        Err(_) => Err("the request timed out".to_owned().into()),
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};

    use tandem_state::config::Secret;

    use super::*;

    /// A bucket with a default Object Lock retention, which refuses an upload without a checksum as AWS does.
    fn locked_store() -> ObjectStore {
        const REFUSAL: &str = "400 Bad Request\r\nConnection: close\r\n\r\n<Error><Code>InvalidRequest</Code><Message>\
            A checksum is required for Put Object requests with Object Lock parameters</Message></Error>";
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            for mut stream in listener.incoming().map_while(Result::ok) {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let request: Vec<String> = lines.take_while(|line| line != "body").collect();
                let has_checksum = request.iter().any(|line| line.starts_with("x-amz-checksum-"));
                let response =
                    if has_checksum { "200 OK\r\nETag: 1\r\nConnection: close\r\n\r\n" } else { REFUSAL };
                stream.write_all(format!("HTTP/1.1 {response}").as_bytes()).unwrap();
            }
        });
        let (bucket, access_key_id, secret_access_key) = ("locked".into(), "id".into(), Secret("key".into()));
        ObjectStore { url, bucket, access_key_id, secret_access_key, ..ObjectStore::default() }
    }

    #[tokio::test]
    async fn a_bucket_with_object_lock_takes_uploads_with_a_checksum() {
        let (http, store) = (http::HttpClient::default(), locked_store());
        for checksum in [None, Some(UploadChecksum::Crc64nvme), Some(UploadChecksum::Sha256)] {
            let bucket = Bucket::open(&http, &ObjectStore { checksum, ..store.clone() }).unwrap();
            match bucket.put("a", b"body\n".to_vec()).await {
                Ok(()) => assert!(checksum.is_some()),
                Err(error) => {
                    assert!(checksum.is_none() && error.text.contains("set `checksum`"), "{error:?}")
                }
            }
        }
    }
}
