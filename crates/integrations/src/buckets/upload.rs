//! The upload of an object that is too large for memory.

use object_store::{MultipartUpload, ObjectStoreExt};

use super::{Bucket, BucketError, TIMEOUT, transfer_time, within};

/// An upload in parts. The object appears only when it is complete.
pub struct Upload<'a> {
    bucket: &'a Bucket,
    key: &'a str,
    parts: Option<Box<dyn MultipartUpload>>,
}

impl<'a> Upload<'a> {
    /// The size of each part but the last. S3 allows 10,000 parts.
    pub const PART_BYTES: usize = 32 * 1024 * 1024;

    pub fn new(bucket: &'a Bucket, key: &'a str) -> Upload<'a> {
        Upload { bucket, key, parts: None }
    }

    pub async fn part(&mut self, bytes: Vec<u8>) -> Result<(), BucketError> {
        let parts = match self.parts.take() {
            Some(parts) => parts,
            None => within(TIMEOUT, self.bucket.s3.put_multipart(&self.bucket.path(self.key))).await?,
        };
        within(transfer_time(bytes.len() as u64), self.parts.insert(parts).put_part(bytes.into())).await
    }

    /// Sends the last part. An object of one part takes one request.
    pub async fn finish(&mut self, last: Vec<u8>) -> Result<(), BucketError> {
        let Some(parts) = &mut self.parts else { return self.bucket.put(self.key, last).await };
        let limit = transfer_time(Self::PART_BYTES as u64);
        within(limit, parts.put_part(last.into())).await?;
        // A server may need minutes to join many parts.
        within(limit * 5, parts.complete()).await?;
        self.parts = None;
        Ok(())
    }

    /// Removes the parts or the object of a failed upload, if the bucket can be reached.
    pub async fn discard(self) {
        if let Some(mut parts) = self.parts {
            let _ = within(TIMEOUT, parts.abort()).await;
        }
        let _ = self.bucket.delete(self.key).await;
    }
}
