use openraft::async_runtime::{AsyncRuntime, Oneshot};
use openraft::vote::RaftLeaderId;
use openraft_rt_tokio::TokioRuntime;
use tandem_storage::disk::faults::Faults;

use super::*;

fn entry(index: u64) -> Entry {
    Entry { log_id: LogId::new(RaftLeaderId::new(1, 1), index), payload: openraft::EntryPayload::Blank }
}

async fn append(log: &mut Log, indexes: std::ops::RangeInclusive<u64>) -> io::Result<()> {
    let (reply, result) = <TokioRuntime as AsyncRuntime>::Oneshot::channel();
    log.append(indexes.map(entry), IOFlushed::signal(reply)).await?;
    result.await.unwrap_or_else(|_| Err(closed()))
}

fn open(faults: &Faults, directory: &Path) -> Log {
    Log::open(&faults.disk(), &Arc::default(), directory, 400).unwrap()
}

async fn indexes(log: &mut Log) -> Vec<u64> {
    let found = log.try_get_log_entries(..).await.unwrap();
    found.iter().map(|entry| entry.log_id.index).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_votes_and_entries_survive_failed_syncs_a_purge_and_a_power_cut() {
    let dir = tempfile::tempdir().unwrap();
    let faults = Faults::default();
    let mut log = open(&faults, dir.path());
    let vote = Vote::new(7, 3);
    log.save_vote(&vote).await.unwrap();
    append(&mut log, 0..=9).await.unwrap();
    faults.fail_syncs(2);
    append(&mut log, 10..=14).await.unwrap();
    // This purge deletes the file that held the vote.
    log.purge(entry(11).log_id).await.unwrap();
    append(&mut log, 15..=15).await.unwrap();
    faults.cut_power(0).unwrap();
    drop(log);
    let mut log = open(&Faults::default(), dir.path());
    assert_eq!(log.read_vote().await.unwrap(), Some(vote));
    assert_eq!(indexes(&mut log).await, [12, 13, 14, 15]);
    assert_eq!(log.get_log_state().await.unwrap().last_purged_log_id, Some(entry(11).log_id));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_commit_index_is_clamped_to_the_entries_that_survived_a_power_cut() {
    let dir = tempfile::tempdir().unwrap();
    let faults = Faults::default();
    let mut log = open(&faults, dir.path());
    append(&mut log, 0..=3).await.unwrap();
    // The leader reports this commit index while the entries up to it still await the next sync.
    log.save_committed(Some(entry(6).log_id)).await.unwrap();
    log.save_vote(&Vote::new(1, 1)).await.unwrap();
    faults.cut_power(0).unwrap();
    drop(log);
    let mut log = open(&Faults::default(), dir.path());
    assert_eq!(log.read_committed().await.unwrap(), Some(entry(3).log_id));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_disk_delays_the_reply_until_space_is_free() {
    let dir = tempfile::tempdir().unwrap();
    let (faults, health) = (Faults::default(), Arc::new(Health::default()));
    let mut log = Log::open(&faults.disk(), &health, dir.path(), 400).unwrap();
    append(&mut log, 0..=0).await.unwrap();
    faults.full(true);
    let mut appending = log.clone();
    let appended = tokio::spawn(async move { append(&mut appending, 1..=1).await });
    let mut voting = log.clone();
    let voted = tokio::spawn(async move { voting.save_vote(&Vote::new(2, 1)).await });
    while health.state().0 != crate::StorageState::Full {
        tokio::task::yield_now().await;
    }
    assert!(!appended.is_finished() && !voted.is_finished());
    faults.full(false);
    appended.await.unwrap().unwrap();
    voted.await.unwrap().unwrap();
    log.close().await;
    assert_eq!(indexes(&mut open(&Faults::default(), dir.path())).await, [0, 1]);
}

fn open_with_key(faults: &Faults, data: &Path) -> Result<Log, SegmentError> {
    let encryption = Encryption::open(data, &crate::KeyLocation::Unspecified).unwrap();
    Log::of_node(&faults.disk(), &Arc::default(), &encryption, data, 1 << 20)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_power_cut_at_any_step_of_the_migration_to_encryption_loses_nothing() {
    for steps in 0..=4 {
        let dir = tempfile::tempdir().unwrap();
        let (faults, vote) = (Faults::default(), Vote::new(7, 3));
        let mut log = open_with_key(&faults, dir.path()).unwrap();
        log.save_vote(&vote).await.unwrap();
        append(&mut log, 0..=4).await.unwrap();
        log.encryption.activate().unwrap();
        let mut kept = 0..=4;
        for step in 0..steps {
            match step {
                0 => append(&mut log, 5..=5).await.map(|()| kept = 0..=5).unwrap(),
                1 => {
                    faults.fail_syncs(1);
                    assert_eq!(log.start_file().await.unwrap(), 5);
                }
                2 => append(&mut log, 6..=7).await.map(|()| kept = 0..=7).unwrap(),
                _ => log.purge(entry(5).log_id).await.map(|()| kept = 6..=7).unwrap(),
            }
        }
        faults.freeze(true);
        log.close().await;
        faults.cut_power(0).unwrap();
        let mut log = open_with_key(&Faults::default(), dir.path()).unwrap();
        assert_eq!(log.read_vote().await.unwrap(), Some(vote));
        assert_eq!(indexes(&mut log).await, kept.collect::<Vec<_>>());
        assert_eq!(log.files(LogFiles::have_plain), steps < 4);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_file_replaces_one_whose_entries_were_all_purged() {
    let dir = tempfile::tempdir().unwrap();
    let mut log = open_with_key(&Faults::default(), dir.path()).unwrap();
    log.save_vote(&Vote::new(7, 3)).await.unwrap();
    append(&mut log, 0..=4).await.unwrap();
    log.purge(entry(4).log_id).await.unwrap();
    assert!(log.files(|files| files.reach_back_to(0)));
    for _ in 0..2 {
        log.start_file().await.unwrap();
        assert!(!log.files(|files| files.reach_back_to(4)));
        assert_eq!(std::fs::read_dir(dir.path().join("raft")).unwrap().count(), 1);
    }
    log.close().await;
    assert_eq!(open_with_key(&Faults::default(), dir.path()).unwrap().end(), (7, 4));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_encrypted_log_without_its_key_is_not_reported_as_corrupt() {
    let dir = tempfile::tempdir().unwrap();
    crate::security::encryption::tests::active(dir.path());
    let mut log = open_with_key(&Faults::default(), dir.path()).unwrap();
    append(&mut log, 0..=1).await.unwrap();
    log.close().await;
    let keyless = Log::open(&Faults::default().disk(), &Arc::default(), &dir.path().join("raft"), 400);
    let message = keyless.err().unwrap().to_string();
    assert!(message.contains("its storage key was not found") && !message.contains("remove"), "{message}");
    assert_eq!(indexes(&mut open_with_key(&Faults::default(), dir.path()).unwrap()).await, [0, 1]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_opens_after_a_truncation_that_reached_into_a_deleted_file() {
    let dir = tempfile::tempdir().unwrap();
    let mut log = open_with_key(&Faults::default(), dir.path()).unwrap();
    append(&mut log, 0..=4).await.unwrap();
    log.purge(entry(2).log_id).await.unwrap();
    log.start_file().await.unwrap();
    append(&mut log, 5..=5).await.unwrap();
    log.truncate_after(Some(entry(2).log_id)).await.unwrap();
    append(&mut log, 3..=6).await.unwrap();
    log.purge(entry(4).log_id).await.unwrap();
    log.close().await;
    assert_eq!(indexes(&mut open_with_key(&Faults::default(), dir.path()).unwrap()).await, [5, 6]);
}

fn segment_files(data: &Path) -> Vec<std::path::PathBuf> {
    let entries = std::fs::read_dir(data.join("raft")).unwrap();
    let mut files: Vec<_> = entries.map(|file| file.unwrap().path()).collect();
    files.sort();
    files
}

/// A killed process leaves the plain file, and any part of the file that follows it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_migration_to_encryption_resumes_after_a_kill_in_the_middle_of_a_write() {
    let (dir, vote) = (tempfile::tempdir().unwrap(), Vote::new(7, 3));
    let mut log = open_with_key(&Faults::default(), dir.path()).unwrap();
    log.save_vote(&vote).await.unwrap();
    append(&mut log, 0..=4).await.unwrap();
    log.encryption.activate().unwrap();
    log.start_file().await.unwrap();
    append(&mut log, 5..=6).await.unwrap();
    let [old, new]: [_; 2] = segment_files(dir.path()).try_into().unwrap();
    let plain = std::fs::read(&old).unwrap();
    log.purge(entry(4).log_id).await.unwrap();
    log.close().await;
    let encrypted = std::fs::read(&new).unwrap();

    let mut seen = Vec::new();
    for length in (0..encrypted.len()).step_by(23).chain([encrypted.len()]) {
        segment_files(dir.path()).iter().for_each(|file| std::fs::remove_file(file).unwrap());
        std::fs::write(&old, &plain).unwrap();
        std::fs::write(&new, &encrypted[..length]).unwrap();
        let mut log = open_with_key(&Faults::default(), dir.path()).unwrap();
        assert!(log.files(LogFiles::have_plain), "{length}");
        seen.push(indexes(&mut log).await);
        let last = log.start_file().await.unwrap();
        log.purge(entry(last).log_id).await.unwrap();
        log.close().await;
        let log = open_with_key(&Faults::default(), dir.path()).unwrap();
        assert_eq!((log.end(), log.files(LogFiles::have_plain)), ((7, last), false), "{length}");
        log.close().await;
    }
    seen.dedup();
    assert_eq!(seen, [0..=4, 0..=5, 0..=6, 5..=6].map(Vec::<u64>::from_iter));
}
