//! A bucket for code that blocks, such as a backup or a restore. The requests run on a runtime of another thread.

use std::io::{self, Read};

use futures_util::TryStreamExt;
use futures_util::stream::BoxStream;
use object_store::ObjectStoreExt;
use tandem_state::FileHash;
use tokio::runtime::Handle;

use super::{Bucket, BucketError, TIMEOUT, within};

#[derive(Clone)]
pub struct BlockingBucket {
    bucket: Bucket,
    runtime: Handle,
}

/// An object while it is downloaded. Its errors have a [`BucketError`]'s text, and the kind `NotFound` if the object
/// does not exist.
pub struct ObjectReader {
    runtime: Handle,
    /// `None` after an error.
    chunks: Option<BoxStream<'static, object_store::Result<Vec<u8>>>>,
    chunk: io::Cursor<Vec<u8>>,
}

impl BlockingBucket {
    pub fn new(bucket: Bucket, runtime: Handle) -> BlockingBucket {
        BlockingBucket { bucket, runtime }
    }

    pub fn open(&self, key: &str) -> io::Result<ObjectReader> {
        let (bucket, key) = (self.bucket.clone(), key.to_owned());
        let get = async move {
            within(TIMEOUT, bucket.s3.get(&bucket.path(&key))).await.map_err(|e| e.about(&key))
        };
        let chunks = wait(&self.runtime, get)?.into_stream().map_ok(Vec::from);
        Ok(ObjectReader {
            runtime: self.runtime.clone(),
            chunks: Some(Box::pin(chunks)),
            chunk: Default::default(),
        })
    }

    pub fn read(&self, key: &str) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.open(key)?.read_to_end(&mut bytes).map(|_| bytes)
    }

    /// Writes an object, and reads it back.
    pub fn put_verified(&self, key: &str, hash: FileHash, bytes: Vec<u8>) -> io::Result<()> {
        let (bucket, key, length) = (self.bucket.clone(), key.to_owned(), bytes.len() as u64);
        wait(&self.runtime, async move {
            bucket.put(&key, bytes).await?;
            bucket.verify(&key, hash, length).await
        })
    }
}

impl Read for ObjectReader {
    fn read(&mut self, to: &mut [u8]) -> io::Result<usize> {
        while self.chunk.position() == self.chunk.get_ref().len() as u64 {
            let mut chunks = self.chunks.take().ok_or_else(|| io::Error::other("the download has failed"))?;
            let next = async move { Ok((within(TIMEOUT, chunks.try_next()).await?, chunks)) };
            let (chunk, rest) = wait(&self.runtime, next)?;
            let Some(chunk) = chunk else {
                self.chunks = Some(Box::pin(futures_util::stream::empty()));
                return Ok(0);
            };
            (self.chunk, self.chunks) = (io::Cursor::new(chunk), Some(rest));
        }
        self.chunk.read(to)
    }
}

pub(super) fn wait<T: Send + 'static>(
    runtime: &Handle,
    exchange: impl Future<Output = Result<T, BucketError>> + Send + 'static,
) -> io::Result<T> {
    let (reply, result) = std::sync::mpsc::channel();
    runtime.spawn(async move { drop(reply.send(exchange.await)) });
    result.recv().map_err(io::Error::other)?.map_err(|BucketError { text, is_about_one_object }| {
        io::Error::new(if is_about_one_object { io::ErrorKind::NotFound } else { io::ErrorKind::Other }, text)
    })
}
