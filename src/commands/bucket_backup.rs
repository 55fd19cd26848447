//! Reads a scheduled backup from its bucket, for `tandem restore s3://…`.

use tandem_integrations::HttpClient;
use tandem_integrations::buckets::{BACKUP_SUFFIX, BACKUPS, BlockingBucket, Bucket};
use tandem_state::config::{ObjectStore, Secret};
use tandem_state::object_store::backup_names::cluster_of;

use crate::failure::refused;
use crate::output::progress;

const HINT: &str = "check the address, --s3-url, --s3-region and the key; nothing was restored";

/// Finds `BUCKET/PREFIX/backups/NAME`, or the newest backup of `BUCKET/PREFIX`. Returns the bucket, the name, and
/// the names of all its backups, oldest first.
pub(super) async fn open(
    address: &str,
    url: Option<String>,
    region: String,
) -> anyhow::Result<(BlockingBucket, String, Vec<String>)> {
    let (bucket, prefix, name) = split(address);
    let url = url.ok_or_else(|| refused("the S3 endpoint is missing", "give it with --s3-url"))?;
    let store = ObjectStore {
        url,
        region,
        bucket: bucket.to_owned(),
        prefix: prefix.to_owned(),
        access_key_id: variable("AWS_ACCESS_KEY_ID")?,
        secret_access_key: Secret(variable("AWS_SECRET_ACCESS_KEY")?),
        ..ObjectStore::default()
    };
    let open = || Bucket::open(&HttpClient::default(), &store).map_err(|error| refused(error.text, HINT));
    let names = open()?
        .backups()
        .await
        .map_err(|error| refused(format!("cannot list the backups: {}", error.text), HINT))?;
    let is_chosen = name.is_some();
    let name = select(&store, &names, name)?;
    if let Some(other) = names.iter().rfind(|other| !is_chosen && cluster_of(other) != cluster_of(&name)) {
        progress(&format!("the bucket also has backups of another cluster, of which the last is {other}"));
    }
    progress(&format!("restoring {name}"));
    // A connection belongs to the runtime that has opened it.
    Ok((BlockingBucket::new(open()?, download_runtime()?), name, names))
}

/// A backup or a restore blocks its thread, so its downloads need another.
pub(super) fn download_runtime() -> std::io::Result<tokio::runtime::Handle> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let handle = runtime.handle().clone();
    std::thread::spawn(move || runtime.block_on(std::future::pending::<()>()));
    Ok(handle)
}

/// The bucket, the prefix, and the backup's name if the address has one.
fn split(address: &str) -> (&str, &str, Option<&str>) {
    let address = address.trim_end_matches('/');
    let named = address.rsplit_once('/').filter(|(_, name)| name.ends_with(BACKUP_SUFFIX));
    let named =
        named.and_then(|(folder, name)| Some((folder.strip_suffix(BACKUPS)?.strip_suffix('/')?, Some(name))));
    let (folder, name) = named.unwrap_or((address, None));
    let (bucket, prefix) = folder.split_once('/').unwrap_or((folder, ""));
    (bucket, prefix, name)
}

fn variable(name: &str) -> anyhow::Result<String> {
    let hint = "give the bucket's key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
    std::env::var(name).map_err(|_| refused(format!("{name} is not set"), hint))
}

fn select(store: &ObjectStore, names: &[String], wanted: Option<&str>) -> anyhow::Result<String> {
    match (wanted, names.last()) {
        (_, None) => Err(refused(
            format!("the bucket has no backup under the prefix {:?}", store.prefix),
            "give s3://BUCKET/PREFIX of the store, or s3://BUCKET/PREFIX/backups/NAME.tandem",
        )),
        (None, Some(newest)) => Ok(newest.clone()),
        (Some(wanted), _) if names.iter().any(|name| name == wanted) => Ok(wanted.to_owned()),
        (Some(wanted), Some(newest)) => {
            Err(refused(format!("the bucket has no backup {wanted}"), format!("the newest one is {newest}")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_names_a_folder_or_one_backup() {
        assert_eq!(split("audio"), ("audio", "", None));
        assert_eq!(split("audio/a/backups/"), ("audio", "a/backups", None));
        assert_eq!(split("audio/backups/x.tandem"), ("audio", "", Some("x.tandem")));
        assert_eq!(split("audio/a/b/backups/x.tandem"), ("audio", "a/b", Some("x.tandem")));
    }
}
