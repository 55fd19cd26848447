use std::fmt::Debug;
use std::fs;

use tandem_reports::periods::{DAY_MS, HOUR_MS};
use tandem_state::archive::{ArchivePayload, AuditRecord};
use tandem_state::billing::LedgerSource as _;
use tandem_state::billing::money::Money;
use tandem_state::messaging::chat::*;
use tandem_state::queues::log::{QueueEntry, QueueRecord};
use tandem_state::*;

use super::{Period, *};
use crate::archive::fixture::{DANA, OTHER, Replica, cdr};
use crate::archive::index::Order;
use crate::archive::*;

const ACME: TenantId = TenantId(1);
/// One record of each kind for each step. Dana calls in February only.
const STEPS: u64 = 300;
const STEP_MS: u64 = 8 * HOUR_MS;
/// The steps at which February, March and April 1970 begin.
const MONTHS: [u64; 3] = [93, 177, 270];

fn add_step(node: &mut Replica, n: u64) {
    let (at, tenant) = (ClusterTime(n * STEP_MS + 1), TenantId(1 + u32::from(n % 4 == 3)));
    let is_dana = (MONTHS[0]..MONTHS[1]).contains(&n) && n.is_multiple_of(4);
    let ArchivePayload::Cdr(mut call) = cdr(n, tenant.0, if is_dana { DANA } else { OTHER }) else {
        panic!()
    };
    // Calls and interactions have two CDRs, and some start before earlier ones.
    (call.call, call.attempt) = (CallId(u128::from(n / 2)), (n % 2) as u32);
    (call.id, call.interaction) = (format!("{}-{}", call.call, call.attempt), InteractionId(call.call.0));
    (call.start, call.end) = (ClusterTime(at.0.saturating_sub(n % 3 * STEP_MS)), at);
    node.add(ArchivePayload::Cdr(call), Stream::Cdrs);

    let (id, kind) =
        (EventId { position: node.state.position + 1, index: 0 }, EventKind::LimitHit("calls".into()));
    node.add(ArchivePayload::Event(Box::new(Event { id, at, tenant: Some(tenant), kind })), Stream::Events);
    let author = Principal::Node(NodeId(1));
    let audit =
        AuditRecord { at, principal: author.clone(), action: n.to_string(), change: None, client: None };
    node.add(ArchivePayload::Audit(audit), Stream::Audit);
    let missed = QueueRecord { tenant, at, agent: "101".into(), entry: QueueEntry::Missed("desk".into()) };
    node.add(ArchivePayload::Queue(Box::new(missed)), Stream::Queues);

    let (cdr, reason) = Default::default();
    let entry = NewEntry { kind: EntryKind::Charge, amount: Money(-1), cdr, reason };
    let entry = LedgerEntry { tenant, number: n + 1, at, entry, balance: Money(0), author, booking: None };
    node.add(ArchivePayload::Entry(Box::new(entry)), Stream::Ledger);

    let (id, sms) =
        (|number| MessageId { thread: 1, number }, |state| SmsDetails { state, ..SmsDetails::default() });
    let (conversation, (from, from_name, text)) = (ConversationKey::Group("all".into()), Default::default());
    let queued = Some(sms(DeliveryState::Queued));
    let message = ChatMessage { id: id(n), tenant, conversation, at, from, from_name, text, sms: queued };
    let updates = [(n / 2, DeliveryState::Sent), (n / 3, DeliveryState::Delivered)];
    let updates =
        updates.map(|(number, state)| ChatRecord::Update(SmsUpdate { id: id(number), sms: sms(state) }));
    for record in [ChatRecord::Message(message)].into_iter().chain(updates) {
        node.add(ArchivePayload::Chat(Box::new(record)), Stream::Chat);
    }
}

/// A node in the middle of April, at this state machine version.
pub(in crate::archive) fn node_at(version: u16) -> Replica {
    let mut node = Replica::empty();
    node.state = State::default().at_version(version);
    for n in 0..STEPS {
        add_step(&mut node, n);
        // A file ends only between two writes.
        if n % 10 == 9 {
            node.archive().shared.wait_indexed();
        }
    }
    node.state.common.time = ClusterTime(STEPS * STEP_MS);
    node.archive().shared.wait_indexed();
    node
}

/// Returns the number of steps.
pub(in crate::archive) fn close_all(node: &Replica) -> usize {
    std::iter::from_fn(|| node.archive().close_period(&node.state).unwrap().then_some(())).count()
}

fn pages<T: Debug>(mut page: impl FnMut(Option<String>) -> Result<Page<T>, ArchiveError>) -> String {
    let (mut all, mut cursor) = (Vec::new(), None);
    loop {
        let found = page(cursor).unwrap();
        all.extend(found.items);
        cursor = found.next_cursor;
        if cursor.is_none() {
            return format!("{all:?}");
        }
    }
}

/// The result of each kind of query, for times that begin and end within periods.
pub(in crate::archive) fn answers(node: &Replica) -> Vec<String> {
    let (archive, mut all) = (node.archive(), Vec::new());
    let mut note = |answer: &dyn Debug| all.push(format!("{answer:?}"));
    for (since, until) in
        [(0, 200 * DAY_MS), (20 * DAY_MS + 5, 95 * DAY_MS), (31 * DAY_MS - STEP_MS, 32 * DAY_MS)]
    {
        let times = ClusterTime(since)..ClusterTime(until);
        for tenant in [None, Some(ACME)] {
            let query = |cursor| CdrQuery {
                tenant,
                since: Some(times.start),
                until: Some(times.end),
                cursor,
                limit: 37,
            };
            note(&pages(|cursor| archive.cdrs(&query(cursor))));
            let of_dana = CdrFilter { number: Some(DANA.into()), ..CdrFilter::default() };
            let of_both = CdrFilter { tenants: Some([ACME, TenantId(2)].into()), ..CdrFilter::default() };
            [of_dana, of_both]
                .iter()
                .for_each(|one| note(&pages(|cursor| archive.search_cdrs(&query(cursor), one))));
            let tenants = tenant.as_ref().map(std::slice::from_ref);
            note(&archive.traffic(tenants, Dimension::Tenant, std::slice::from_ref(&times)).unwrap());
            note(&archive.quality(tenants, QualityDimension::Carrier, times.clone()).unwrap());
        }
        archive.visit_sales(times.clone(), &mut |sale| note(&sale)).unwrap();
        let (candidates, budget) = (Candidates::Number(OTHER), std::time::Duration::MAX);
        let query =
            HistoryQuery { tenant: ACME, period: times, candidates, cursor: None, reads_min: 0, budget };
        let mut visit = |cdrs: Vec<Cdr>| Ok((note(&cdrs), true).1);
        archive.history().unwrap().walk(&query, &mut visit).unwrap();
    }
    for n in [0, 50, STEPS - 1, STEPS].into_iter().chain(MONTHS) {
        note(&archive.cdr_by_id(&format!("{}-0", CallId(u128::from(n / 2)))).unwrap());
        note(&archive.cdrs_of_call(CallId(u128::from(n / 2))).unwrap());
        note(&archive.history().unwrap().cdrs_of(ACME, InteractionId(u128::from(n / 2))).unwrap());
        note(&archive.chat_messages(1, n.saturating_sub(30)..=n, 20).unwrap());
        for position in (n * 7).saturating_sub(7)..n * 7 + 3 {
            note(&archive.events(Some(EventId { position, index: 0 }), None, 3).unwrap());
        }
    }
    note(&archive.events(None, Some(ACME), 1_000).unwrap());
    note(&archive.cdr_span().unwrap());
    note(&pages(|cursor| archive.audit(cursor.as_deref(), 41)));
    note(&pages(|cursor| archive.ledger(ACME, cursor.as_deref(), 41)));
    note(&pages(|cursor| archive.sms_messages(ACME, cursor.as_deref(), 41)));
    all
}

#[track_caller]
pub(in crate::archive) fn assert_answers(node: &Replica, wanted: &[String]) {
    let found = answers(node);
    found
        .iter()
        .zip(wanted)
        .enumerate()
        .for_each(|(at, (one, wanted))| assert_eq!(one, wanted, "answer {at}"));
    assert_eq!(found.len(), wanted.len());
}

fn periods(node: &Replica, stream: Stream) -> Vec<Arc<Period>> {
    node.archive().shared.periods.closed().of(stream).to_vec()
}

/// The first record and the inode of each period of CDRs.
fn files(node: &Replica) -> Vec<(u64, u64)> {
    use std::os::unix::fs::MetadataExt as _;
    let inode = |period: &Period| fs::metadata(&period.path).unwrap().ino();
    periods(node, Stream::Cdrs).iter().map(|period| (period.records.start, inode(period))).collect()
}

/// Whether any file in the folder has the text in a key. The files are compressed.
fn has_key_with(node: &Replica, text: &str) -> bool {
    let folder = node.dir.path().join(FOLDER);
    fs::read_dir(&folder).unwrap().any(|entry| {
        let period = Arc::new(Period::named(&folder, entry.unwrap().file_name().to_str().unwrap()).unwrap());
        let mut rows = period.rows(vec![0]..vec![u8::MAX], Order::Ascending);
        rows.any(|row| String::from_utf8_lossy(&row.unwrap().0).contains(text))
    })
}

#[test]
fn no_answer_changes_while_periods_close_with_a_restart_after_each_step() {
    let mut node = node_at(6);
    let wanted = answers(&node);
    for step in 0.. {
        if !node.archive().close_period(&node.state).unwrap() {
            break;
        }
        fs::write(node.dir.path().join(FOLDER).join(UNFINISHED), b"half").unwrap();
        node.restart();
        if step % 7 == 0 {
            assert_answers(&node, &wanted);
        }
    }
    assert_answers(&node, &wanted);
    for stream in STREAMS {
        let each = if stream == Stream::Chat { 3 } else { 1 };
        let ends: Vec<u64> = periods(&node, stream).iter().map(|period| period.records.end / each).collect();
        let open = node.archive().shared.open_index().unwrap().range(stream).unwrap();
        assert_eq!((ends, open), (MONTHS.to_vec(), (MONTHS[2] * each, STEPS * each)), "{stream:?}");
    }
    node.assert_verifies();
}

#[test]
fn nothing_is_closed_while_the_version_is_held() {
    let node = node_at(5);
    assert_eq!((close_all(&node), node.dir.path().join(FOLDER).exists()), (0, false));
}

#[test]
fn an_erasure_rewrites_only_the_periods_that_name_the_person() {
    let mut node = node_at(6);
    close_all(&node);
    let (before, mut plain) = (files(&node), node.joined());
    assert!(has_key_with(&node, "2079460321"));
    for one in [&mut node, &mut plain] {
        one.start_erasure();
        one.complete_erasure();
    }
    let is_same: Vec<bool> = files(&node).iter().zip(&before).map(|(new, old)| new == old).collect();
    assert_eq!(is_same, [true, false, true]);
    assert!(!has_key_with(&node, "2079460321") && node.files_with("2079460321").is_empty());
    assert_answers(&node, &answers(&plain));
}

#[test]
fn an_erasure_that_stops_before_a_period_is_rewritten_does_so_after_the_restart() {
    let mut node = node_at(6);
    close_all(&node);
    node.start_erasure();
    fs::create_dir_all(node.dir.path().join(FOLDER).join(UNFINISHED).join("in the way")).unwrap();
    assert!(node.archive().remove_erased(&node.state).is_err());
    node.restart();
    node.complete_erasure();
    assert!(!has_key_with(&node, "2079460321"));
}

#[test]
fn retention_drops_whole_periods_and_rewrites_only_the_one_at_the_floor() {
    let mut node = node_at(6);
    close_all(&node);
    let (before, mut plain, open) =
        (files(&node), node.joined(), node.archive().shared.open_index().unwrap());
    for one in [&mut node, &mut plain] {
        one.expire_until(100, ClusterTime(99 * STEP_MS + 1));
    }
    assert_answers(&node, &answers(&plain));
    for one in [&node, &plain] {
        one.archive().remove_expired(&one.state).unwrap();
        assert!(!one.archive().has_expired_records(&one.state));
    }
    assert_eq!((files(&node)[0].0, &files(&node)[1..]), (100, &before[2..]));
    assert_eq!(fs::read_dir(node.dir.path().join(FOLDER)).unwrap().count(), 4 * 3 + 2 * 2);
    assert!(Arc::ptr_eq(&open, &node.archive().shared.open_index().unwrap()));
    assert_answers(&node, &answers(&plain));
}

#[test]
fn a_lost_or_damaged_period_fails_the_queries_that_need_it_until_it_is_rebuilt() {
    let mut node = node_at(6);
    close_all(&node);
    let wanted = answers(&node);
    let since = |node: &Replica, ms| {
        let query = CdrQuery { since: Some(ClusterTime(ms)), limit: 1_000, ..CdrQuery::default() };
        node.archive().cdrs(&query).map(|page| page.items.len())
    };
    for is_lost in [false, true] {
        let path = periods(&node, Stream::Cdrs)[1].path.clone();
        let mut bytes = fs::read(&path).unwrap();
        bytes[100] ^= 1;
        if is_lost { fs::remove_file(&path) } else { fs::write(&path, bytes) }.unwrap();
        node.restart();
        assert!(matches!(since(&node, 0), Err(ArchiveError::Rebuilding { .. })));
        assert!(since(&node, 91 * DAY_MS).unwrap() > 20);
        assert_eq!(close_all(&node), 1);
        assert_answers(&node, &wanted);
    }
}

#[test]
fn a_lost_open_index_is_rebuilt_without_the_closed_periods() {
    let mut node = node_at(6);
    close_all(&node);
    let wanted = answers(&node);
    node.restart();
    fs::remove_dir_all(index_slot::selected(node.dir.path())).unwrap();
    node.restart();
    assert_eq!(node.archive().shared.open_index().unwrap().range(Stream::Cdrs).unwrap(), (MONTHS[2], STEPS));
    assert_answers(&node, &wanted);
}
