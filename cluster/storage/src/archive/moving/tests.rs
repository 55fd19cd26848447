use std::io::{self, ErrorKind};
use std::sync::Mutex;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use tandem_reports::periods::DAY_MS;
use tandem_state::TenantId;
use tandem_state::privacy::Person;

use super::*;
use crate::archive::CdrQuery;
use crate::archive::fixture::{DANA, Replica};
use crate::archive::periods::tests::{answers, close_all, node_at};

const NODE: NodeId = NodeId(7);

#[derive(Default)]
struct Bucket {
    objects: Mutex<BTreeMap<String, Vec<u8>>>,
    is_down: AtomicBool,
    /// An upload arrives, but its response does not.
    loses_responses: AtomicBool,
}

impl Bucket {
    fn reach(&self) -> io::Result<MutexGuard<'_, BTreeMap<String, Vec<u8>>>> {
        if self.is_down.load(Ordering::Relaxed) {
            Err(ErrorKind::TimedOut.into())
        } else {
            Ok(self.objects.lock().unwrap())
        }
    }

    fn names(&self) -> Vec<String> {
        self.objects.lock().unwrap().keys().cloned().collect()
    }

    fn has(&self, text: &str) -> bool {
        self.objects.lock().unwrap().values().any(|bytes| String::from_utf8_lossy(bytes).contains(text))
    }
}

impl Objects for Bucket {
    fn read(&self, _: &ObjectStore, key: &str, range: Range<u64>) -> io::Result<Vec<u8>> {
        let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).unwrap());
        Ok(self.reach()?.get(key).ok_or(ErrorKind::NotFound)?[start..end].to_vec())
    }

    fn put(&self, _: &ObjectStore, key: &str, bytes: Vec<u8>) -> io::Result<()> {
        self.reach()?.insert(key.to_owned(), bytes);
        if self.loses_responses.load(Ordering::Relaxed) { Err(ErrorKind::TimedOut.into()) } else { Ok(()) }
    }

    fn list(&self, _: &ObjectStore, folder: &str) -> io::Result<Vec<(String, u64)>> {
        let entry = |(key, bytes): (&String, &Vec<u8>)| {
            Some((key.strip_prefix(folder)?[1..].to_owned(), bytes.len() as u64))
        };
        Ok(self.reach()?.iter().filter_map(entry).collect())
    }

    fn delete(&self, _: &ObjectStore, key: &str) -> io::Result<()> {
        self.reach()?.remove(key);
        Ok(())
    }
}

fn set_store(node: &mut Replica, change: impl FnOnce(&mut ObjectStore)) {
    let mut store =
        ObjectStore { name: "s3".into(), move_history_after: "0s".parse().ok(), ..Default::default() };
    change(&mut store);
    node.state.common.edit().0.object_stores.insert((TenantId::PROVIDER, "s3".into()), Arc::new(store));
    node.state.object_stores.edit().history_folders.insert(("s3".into(), NODE), ());
}

/// A node in the middle of April, whose earlier months are closed.
fn node() -> (Replica, Arc<Bucket>) {
    let (mut node, bucket) = (node_at(6), Arc::new(Bucket::default()));
    close_all(&node);
    set_store(&mut node, |_| {});
    node.archive().connect(NODE, bucket.clone());
    (node, bucket)
}

/// Does the work of the job. Returns the number of moves.
fn arrange(node: &Replica) -> usize {
    let moves = node.archive().due_moves(&node.state).unwrap();
    moves.iter().for_each(|one| node.archive().move_file(one).unwrap());
    node.archive().check_objects().unwrap();
    moves.len()
}

fn all_cdrs(node: &Replica) -> Result<usize, ArchiveError> {
    Ok(node.archive().cdrs(&CdrQuery { limit: 1_000, ..CdrQuery::default() })?.items.len())
}

#[test]
fn each_query_has_the_same_result_after_a_move_a_restart_and_the_return() {
    let (mut node, bucket) = node();
    let before = answers(&node);
    let moved = arrange(&node);
    assert!(moved > 10 && bucket.names().len() == moved && bucket.has(DANA), "{moved}");
    assert!(node.files_with(DANA).iter().all(|path| path.extension().is_none_or(|kind| kind != "seg")));
    assert_eq!((answers(&node), arrange(&node)), (before.clone(), 0));

    node.restart();
    node.archive().connect(NODE, bucket.clone());
    assert_eq!(answers(&node), before);
    assert!(node.archive().shared.verify().is_ok());

    set_store(&mut node, |store| store.files = FilePolicy::Return);
    assert_eq!((arrange(&node), bucket.names()), (moved, vec![]));
    assert_eq!(answers(&node), before);
}

#[test]
fn only_periods_of_the_stores_age_move_and_none_without_one() {
    let (mut node, _) = node();
    let mut due = |days: Option<u64>| {
        set_store(&mut node, |store| {
            store.move_history_after = days.map(|days| format!("{days}d").parse().unwrap())
        });
        node.archive().due_moves(&node.state).unwrap().len()
    };
    let [all, january, none, unset] = [Some(0), Some(60), Some(90), None].map(&mut due);
    assert!(0 < january && january < all / 2 && none == 0 && unset == 0, "{all} {january} {none} {unset}");
}

#[test]
fn an_outage_is_no_damage_and_leaves_recent_calls_readable() {
    let (node, bucket) = node();
    arrange(&node);
    bucket.is_down.store(true, Ordering::Relaxed);
    assert!(matches!(all_cdrs(&node), Err(ArchiveError::Unavailable(why)) if why.contains("s3")));
    assert_eq!(node.archive().cdrs(&CdrQuery { limit: 10, ..CdrQuery::default() }).unwrap().items.len(), 10);
    let dana = Person { tenant: TenantId(1), numbers: vec![DANA.into()], ..Person::default() };
    assert_eq!(node.archive().count_records_of(&dana, Stream::Cdrs, Duration::MAX).unwrap(), (0, false));
    bucket.is_down.store(false, Ordering::Relaxed);
    assert_eq!(all_cdrs(&node).unwrap(), 300);
}

#[test]
fn an_upload_without_a_response_loses_nothing_and_its_object_is_deleted() {
    let (node, bucket) = node();
    bucket.loses_responses.store(true, Ordering::Relaxed);
    assert!(node.archive().move_file(&node.archive().due_moves(&node.state).unwrap()[0]).is_err());
    assert_eq!(bucket.names().len(), 1);
    assert_eq!(node.archive().check_objects().unwrap(), [("s3".to_owned(), 0)].into());
    assert_eq!((bucket.names(), all_cdrs(&node).unwrap()), (vec![], 300));
}

#[test]
fn an_erasure_ends_only_when_no_object_has_the_person_and_rewrites_no_other() {
    let (mut node, bucket) = node();
    arrange(&node);
    let before = bucket.names();
    node.start_erasure();
    set_store(&mut node, |store| store.read_only = true);
    assert!(matches!(node.archive().remove_erased(&node.state), Err(ArchiveError::Unavailable(_))));
    set_store(&mut node, |_| {});
    node.complete_erasure();
    assert_eq!(node.callers(Some(DANA)), Vec::<String>::new());
    assert!(!bucket.has(DANA) && node.files_with(DANA).is_empty());
    let kept = bucket.names().len();
    assert!(before.len() / 2 < kept && kept < before.len(), "{kept} of {}", before.len());
    assert!(arrange(&node) >= before.len() - kept && node.archive().shared.verify().is_ok());
}

#[test]
fn an_erasure_that_began_before_the_first_move_deletes_the_objects_too() {
    let (mut node, bucket) = node();
    node.start_erasure();
    let mut earlier = node.state.clone();
    earlier.object_stores.edit().history_folders.clear();
    arrange(&node);
    assert!(bucket.has(DANA));
    node.archive().remove_erased(&earlier).unwrap();
    assert!(!bucket.has(DANA));
}

#[test]
fn the_objects_of_expired_records_are_deleted() {
    let (mut node, bucket) = node();
    arrange(&node);
    assert!(bucket.has(DANA));
    node.expire_until(200, tandem_state::ClusterTime(199 * DAY_MS / 3 + 1));
    node.archive().remove_expired(&node.state).unwrap();
    arrange(&node);
    assert_eq!((bucket.has(DANA), all_cdrs(&node).unwrap()), (false, 100));
}

#[test]
fn a_lost_object_is_found_and_repaired_from_a_peer() {
    let ((node, bucket), peer) = (node(), node_at(6));
    arrange(&node);
    bucket.objects.lock().unwrap().retain(|key, _| !key.contains("/cdrs-0-"));
    node.archive().check_objects().unwrap();
    assert!(node.archive().shared.damage.contains((Stream::Cdrs, 0)));
    let place = node.archive().shared.reader(Stream::Cdrs).unwrap().place_of(0);
    assert!(place.contains("/cdrs-0-") && place.ends_with("object store s3"), "{place}");
    let fetch = |seq| vec![peer.archive().shared.stored_from(Stream::Cdrs, seq, 10_000).unwrap()];
    node.archive().repair((Stream::Cdrs, 0), &fetch).unwrap();
    close_all(&node);
    assert_eq!((all_cdrs(&node).unwrap(), arrange(&node)), (300, 1));
}
