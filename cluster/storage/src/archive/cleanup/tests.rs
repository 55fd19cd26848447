use tandem_state::archive::ArchivePayload;
use tandem_state::*;

use super::*;
use crate::archive::EventsRead;
use crate::archive::fixture::*;

#[test]
fn an_erasure_hides_at_once_and_then_leaves_nothing_on_a_disk_that_still_verifies() {
    let mut node = Replica::filled();
    assert_eq!(node.callers(Some(DANA)).len(), 10);
    node.assert_verifies();
    node.start_erasure();
    let shown = node.callers(None);
    assert!(node.callers(Some(DANA)).is_empty() && !shown.contains(&DANA.to_owned()) && shown.len() == 30);
    let mut lagging = node.joined();
    node.complete_erasure();
    assert_eq!((node.files_with("2079460321"), node.callers(None)), (Vec::new(), shown.clone()));
    assert_eq!(node.callers(Some(OTHER)).len(), 20);
    node.assert_verifies();
    node.joined().assert_verifies();
    lagging.complete_erasure();
    assert_eq!(lagging.state, node.state);
    node.add(cdr(CDRS, 1, DANA), Stream::Cdrs);
    node.restart();
    assert_eq!(node.callers(Some(DANA)).len(), 1);
    node.assert_verifies();
}

#[test]
fn a_rewrite_that_fails_loses_nothing_and_can_be_repeated() {
    let mut node = Replica::filled();
    node.add(cdr(CDRS, 2, DANA), Stream::Cdrs);
    node.start_erasure();
    node.restart();
    node.faults.fail_syncs(1);
    assert!(node.archive().remove_erased(&node.state).is_err());
    node.restart();
    node.assert_verifies();
    node.complete_erasure();
    node.assert_verifies();
    assert_eq!((node.callers(None).len(), node.callers(Some(DANA)).len()), (31, 1), "tenant 2 keeps its CDR");
}

#[test]
fn a_record_that_poses_as_blanked_is_detected() {
    let mut node = Replica::filled();
    node.start_erasure();
    node.complete_erasure();
    let reader = node.archive().shared.reader(Stream::Cdrs).unwrap().clone();
    let mut forge = |number, payload: &mut [u8]| {
        let stored = StoredRecord(payload.to_vec());
        let mut record = stored.decode()?;
        if let (1, ArchivePayload::Cdr(cdr)) = (number, &mut record.payload) {
            cdr.cost = None;
            payload.copy_from_slice(&stored.blanked(&encode(&record)).unwrap().0);
        }
        Ok::<_, ArchiveError>(number == 1)
    };
    reader.rewrite(&reader.files().unwrap()[0], &mut forge).unwrap();
    let error = node.archive().shared.verify().unwrap_err();
    assert_eq!(error, "the blanked records of cdrs differ from the cluster's");
}

#[test]
fn expired_records_go_and_the_rest_verifies_reconciles_and_replicates() {
    let mut node = Replica::filled();
    node.start_erasure();
    node.complete_erasure();
    node.state.billing.edit().accounts.insert(TenantId(1), Account::default());
    let books = node.archive().reconcile(&node.state).unwrap();
    node.expire(20);
    assert_eq!(node.callers(None).len(), 10);
    let after = |position| node.archive().events(Some(EventId { position, index: 0 }), None, 100).unwrap();
    assert_eq!(after(19), EventsRead::Reset { oldest: EventId { position: 21, index: 0 } });
    assert!(matches!(after(20), EventsRead::Events { events, .. } if events.len() == 10));
    assert!(node.archive().has_expired_records(&node.state));
    node.archive().remove_expired(&node.state).unwrap();
    assert!(!node.archive().has_expired_records(&node.state));
    assert!(node.files_with("19-1").is_empty() && !node.files_with("20-1").is_empty());
    node.restart();
    for replica in [&node, &node.joined()] {
        replica.assert_verifies();
        assert_eq!(replica.archive().reconcile(&node.state).unwrap(), books);
        assert_eq!(replica.callers(Some(OTHER)).len(), 7);
    }
    node.expire(CDRS);
    node.archive().remove_expired(&node.state).unwrap();
    node.restart();
    assert!(node.files_with("2079460999").is_empty());
    node.add(cdr(CDRS, 1, OTHER), Stream::Cdrs);
    assert_eq!(node.callers(Some(OTHER)).len(), 1);
    node.assert_verifies();
}
