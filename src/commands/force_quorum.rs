//! `tandem cluster force-quorum`: offline recovery after the permanent loss of a quorum.

use std::io::BufRead;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use tandem_cluster::{ForceQuorumError, MissingHistory, StartError, SurvivorInfo};

use super::backup_source::BackupSource;
use super::owner::switch_to_owner;
use crate::cli::BucketArgs;
use crate::config::Config;
use crate::failure::refused;
use crate::output::{print, progress};

/// Shows the surviving node's state, asks for the cluster's ID as confirmation, and makes the node the only voter.
pub(super) async fn force_quorum(
    config: &Path,
    lost: &[String],
    history: Option<(PathBuf, BucketArgs)>,
    accepts_missing: bool,
) -> anyhow::Result<()> {
    let config = Config::load(config)?;
    let unchanged = if history.is_some() { "no quorum was forced" } else { "nothing was changed" };
    match history {
        Some((file, bucket)) => fill_history(&config, &file, bucket).await?,
        None => switch_to_owner(&config.data)?,
    }
    let survivor = tandem_cluster::examine(config.data_directory()).await.map_err(with_hint)?;
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    progress(&confirmation_prompt(&survivor, lost, now));
    let mut answer = String::new();
    std::io::stdin().lock().read_line(&mut answer)?;
    if answer.trim() != survivor.cluster_id.to_string() {
        return Err(refused(
            format!("this is not the cluster's id: {unchanged}"),
            "run the command again and type the ID shown above",
        ));
    }
    let missing = if accepts_missing { MissingHistory::Accept } else { MissingHistory::Refuse };
    let forced =
        tandem_cluster::force_quorum(config.data_directory(), lost, missing).await.map_err(with_hint)?;
    let (name, generation, fork) = (&survivor.name, forced.generation, forced.fork);
    print(&format!("{name} is the only voter of generation {generation}, fork {fork}\n"))?;
    survivor.missing_history.iter().for_each(|records| progress(&format!("lost for good: {records}")));
    progress(&format!(
        "next: tandem node run --config {}; then `tandem cluster invite` for two new nodes with empty data \
         directories.\n\
         Never start a lost node again. Before you wipe its disk, run `tandem salvage DIR` on its data directory: that \
         imports its CDRs and payments.",
        config.path.display()
    ));
    Ok(())
}

/// The records are the node's own, so it keeps them also if no quorum is forced after all.
async fn fill_history(config: &Config, file: &Path, bucket: BucketArgs) -> anyhow::Result<()> {
    let (source, passphrase) = (BackupSource::find(file, bucket).await?, super::backup::passphrase()?);
    let from = source.open()?;
    switch_to_owner(&config.data)?;
    let filled =
        tandem_cluster::fill_history(&config.data_directory(), from, &|name| source.piece(name), &passphrase)
            .await;
    let hint = "stop the node, and give the latest backup of this cluster; no quorum was forced";
    progress(&format!(
        "took {} records from the backup",
        filled.map_err(|error| refused(error.to_string(), hint))?
    ));
    Ok(())
}

fn confirmation_prompt(survivor: &SurvivorInfo, lost: &[String], now: Duration) -> String {
    let age = now.saturating_sub(Duration::from_millis(survivor.last_time.0));
    let others: Vec<String> =
        survivor.others.iter().map(|other| format!("{} ({})", other.name, other.address)).collect();
    let unfetched = match survivor.unfetched {
        0 => String::new(),
        count => format!(
            "This node lacks up to {count} older recordings, messages and invoices. Only a backup or another node has them.\n"
        ),
    };
    let refusal = survivor.refusal.as_ref().map(|why| {
        format!("The cluster has refused this node: {why}.\nGo on only if that cluster is lost too.\n")
    });
    let refusal = refusal.unwrap_or_default();
    let history: String =
        survivor.missing_history.iter().map(|records| format!("This node lacks {records}.\n")).collect();
    format!(
        "cluster    {}, generation {}\nthis node  {}\nothers     {}\nits log    ends at position {}, {} s ago\n\n\
         {refusal}{history}{unfetched}Anything committed after that is lost. If {} still run somewhere, you will have a split brain:\n\
         power them off first. To continue, type the cluster's id:",
        survivor.cluster_id,
        survivor.generation,
        survivor.name,
        others.join(", "),
        survivor.last_log,
        age.as_secs(),
        lost.join(", "),
    )
}

fn with_hint(error: ForceQuorumError) -> anyhow::Error {
    let hint = match &error {
        ForceQuorumError::Directory(StartError::Format0(_)) => {
            "if the old cluster has no quorum, run force-quorum with the old release first"
        }
        ForceQuorumError::Directory(StartError::Newer(_)) => "",
        ForceQuorumError::Directory(StartError::StorageKey(_)) => {
            "put the key in place, or set node.storage_key"
        }
        ForceQuorumError::Directory(StartError::Removed(_)) => {
            "if no member is left, `tandem backup FILE --config CONFIG` and `tandem restore` save what this node has"
        }
        ForceQuorumError::Directory(_) => "the node must be stopped, and its data directory intact",
        ForceQuorumError::FailedEntry(_) => "refuse that entry first: see `tandem runbook apply-failed`",
        ForceQuorumError::MissingHistory(_) => {
            "take them from a backup with --history-from, and give up the rest with --accept-missing-history: see \
             `tandem runbook quorum-lost`"
        }
        ForceQuorumError::Witness(_) => {
            "use a full node; if none is left, restore a backup of this one, from `tandem backup FILE --config CONFIG`"
        }
        ForceQuorumError::NotAVoter(_) => "use the directory of a voter",
        ForceQuorumError::NoSuchVoter { .. } | ForceQuorumError::NotNamed(_) => {
            "name every other voter with --lost"
        }
        ForceQuorumError::Alive { .. } => {
            "reconnect that node instead, or power it off if it must be dropped"
        }
    };
    refused(error.to_string(), hint)
}

#[cfg(test)]
mod tests {
    use tandem_cluster::OtherVoter;
    use tandem_state::{ClusterId, ClusterTime};

    use super::*;

    #[test]
    fn the_prompt_shows_where_the_log_ends_and_the_other_voters() {
        let survivor = SurvivorInfo {
            cluster_id: ClusterId(5),
            generation: 1,
            name: "n3".into(),
            others: vec![OtherVoter { name: "n1".into(), address: "127.0.0.1:7400".into() }],
            last_log: 120,
            last_time: ClusterTime(4_000),
            unfetched: 7,
            refusal: None,
            missing_history: Vec::new(),
        };
        let text = confirmation_prompt(&survivor, &["n1".into()], Duration::from_secs(64));
        assert!(text.contains("ends at position 120, 60 s ago"), "{text}");
        assert!(text.contains("lacks up to 7 older recordings"), "{text}");
        assert!(text.contains("others     n1 (127.0.0.1:7400)"), "{text}");
    }
}
