//! Moves a tenant between two states while it makes calls, and interrupts the move at each step.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::*;
use crate::archive::{ArchivePayload, ArchiveRecord};
use crate::billing::money::Money;
use crate::config::{ConfigChange, Number, RateDeck, ResourceTable, Secret, SmsGateway, VoicemailMessage};
use crate::fixture::*;
use crate::sms::{InboundSms, NewSms, Progress, Receipt, ReceiptResult, SmsAction};
use crate::tenant_archive::{ArchiveId, ImportAction, ImportStep, Selection};
use crate::{
    Attempt, AttemptEnd, CallChange, Cause, ClusterId, ClusterTime, EntryKind, NewEntry, Reply, Transport,
};

const DID: &str = "+442079460100";
const MOBILE: &str = "+447700900123";
/// The price of each call.
const CALL: i64 = 100_000;
const OPENING: i64 = 10_000_000;

/// A state with its archive.
struct Cluster {
    id: ClusterId,
    state: State,
    records: Vec<ArchiveRecord>,
}

impl Cluster {
    /// It has acme without an account, and the provider's resources.
    fn new(id: u128) -> Cluster {
        let mut cluster = Cluster { id: ClusterId(id), state: started().at_version(5), records: Vec::new() };
        let rates = json!([{"prefix": "+4", "per_minute": "0.10", "increments": "60/60"}]);
        let sms = json!([{"prefix": "+4", "per_part": "0.04"}]);
        cluster.put::<RateDeck>("", json!({"name": "retail", "currency": "GBP", "rates": rates, "sms": sms}));
        cluster.put::<SmsGateway>(
            "",
            json!({"name": "sms", "url": "smpp://smsc:2775", "account": "a", "secret": "b"}),
        );
        cluster
    }

    fn commit(&mut self, command: impl Into<Command>) -> Outcome {
        let proposal = propose(1, 100 + self.state.position, command.into());
        let mut applied = run(&mut self.state, proposal);
        self.records.extend(applied.archive.into_iter().map(|archived| archived.record));
        applied.outcomes.remove(0)
    }

    fn put<T: ResourceTable>(&mut self, tenant: &str, resource: Value) {
        let change = ConfigChange::put(tenant, serde_json::from_value::<T>(resource).unwrap());
        self.commit(configure(vec![change])).unwrap();
    }

    fn add_paying(&mut self, name: &str, reseller: &str) {
        let account = json!({"balance": "10", "rate_deck": "retail", "strict_classes": false});
        let account = Some(serde_json::from_value(account).unwrap());
        let paying = Tenant { account, reseller: reseller.into(), ..tenant(name) };
        self.commit(configure(vec![ConfigChange::tenant(paying)])).unwrap();
    }

    fn id_of(&self, name: &str) -> TenantId {
        self.state.tenant_by_name(name).unwrap().0
    }

    fn is_active(&self) -> bool {
        self.state.tenant_by_name("acme").is_some_and(|(_, acme)| !acme.is_staged())
    }

    fn balance(&self, name: &str) -> i64 {
        self.state.billing.accounts()[&self.id_of(name)].balance.0
    }

    fn credit(&self) -> i64 {
        self.state.billing.available_credit(&self.state.common, &self.state.commerce, self.id_of("acme")).0
    }

    fn cdr_ids(&self) -> Vec<String> {
        let id = |record: &ArchiveRecord| match &record.payload {
            ArchivePayload::Cdr(cdr) => Some(cdr.id.clone()),
            _ => None,
        };
        self.records.iter().filter_map(id).collect()
    }

    fn start_call(&mut self, name: &str, id: u64) -> Outcome {
        let (mut attempt, tenant) = (paid_attempt(&self.state, MOBILE, 60), self.id_of(name));
        if let Some((reseller, charge)) = self.state.reseller(tenant).zip(attempt.charge.as_mut()) {
            let level = crate::ResellerCharge { reseller, charge: charge.clone(), cost: None };
            charge.reseller_charge = Some(Box::new(level));
        }
        let mut command = create_paid(id, attempt);
        if let Command::CreateCall { call, .. } = &mut command {
            call.tenant = tenant;
        }
        self.commit(command)
    }

    fn end_call(&mut self, id: u64) {
        let attempt = self.state.calls.active().get(&crate::CallId(id.into())).unwrap().attempts[&1].clone();
        let end = Some(AttemptEnd { at: self.state.time, cause: Cause::NormalClearing });
        let attempts = vec![Attempt { answer: Some(attempt.start), end, ..attempt }];
        self.commit(end_call(id.into(), CallChange { attempts, ..CallChange::default() })).unwrap();
    }

    fn leave_message(&mut self, id: u64) {
        let message = VoicemailMessage { id: id.to_string(), extension: "101".into(), ..Default::default() };
        self.commit(configure(vec![ConfigChange::put("acme", message)])).unwrap();
    }
}

/// The two clusters, and the old one's leader.
struct World {
    old: Cluster,
    new: Cluster,
    id: u64,
    /// Every step that the leader has proposed in the old and in the new cluster.
    history: [Vec<Command>; 2],
}

impl World {
    fn new() -> World {
        let (mut old, mut new) = (Cluster::new(1), Cluster::new(2));
        old.add_paying("acme", "");
        new.commit(configure(vec![ConfigChange::remove::<Tenant>("acme", "acme")])).unwrap();
        World { old, new, id: 0, history: Default::default() }
    }

    fn start(&mut self, name: &str) -> Outcome {
        self.id += 1;
        let address = "192.0.2.9:5060".parse().unwrap();
        let sip = vec![SipAddress { transport: Transport::Udp, address, host: String::new() }];
        let (token, key) = (Secret("token".into()), Secret(format!("key {}", self.id)));
        let to = Destination { id: self.id, url: "https://new.example".into(), token, key, sip };
        self.old.commit(MoveAction::Start(name.into(), to))
    }

    fn departure(&self) -> Departure {
        Departure::clone(&self.old.state.moves.departures["acme"])
    }

    fn record(&mut self, step: DepartureStep) -> Outcome {
        let command = Command::from(MoveAction::Depart("acme".into(), self.id, step));
        self.history[0].push(command.clone());
        self.old.commit(command)
    }

    fn send(&mut self, command: impl Into<Command>) -> Outcome {
        let command = command.into();
        self.history[1].push(command.clone());
        self.new.commit(command)
    }

    fn copy(&mut self) -> Result<ArchiveId, Refusal> {
        let old = &self.old;
        let mut own = Selection::new(&old.state, old.id, old.id_of("acme")).unwrap();
        let records = old.records.iter().filter_map(|record| own.pick(&old.state, record.clone())).collect();
        let (of, count) = (own.head.id, u64::try_from(own.rows.len()).unwrap());
        let begin = ImportAction::Begin { head: own.head, here: self.new.id, replaces: true };
        let first = [begin, ImportAction::Rows(own.rows), ImportAction::Records(records)];
        let files = own.files.into_iter().map(ImportAction::File);
        for action in first.into_iter().chain(files).chain([ImportAction::Complete(count)]) {
            self.new.commit(ImportStep { of, action })?;
        }
        Ok(of)
    }

    /// Performs the next task as the job does, and returns the step that records it.
    fn perform(&mut self) -> Option<DepartureStep> {
        let departure = self.departure();
        let done = match next_task(&self.old.state, "acme")? {
            MoveTask::Copy => self.copy().map(|copy| departure.after_copy(copy)),
            MoveTask::Request(request) => {
                self.send(MoveAction::Arrive(self.id, request.clone())).map(|reply| {
                    request.after_reply(if let Reply::Placed(next) = reply { Some(next) } else { None })
                })
            }
            MoveTask::Propose(step) => Ok(step),
        };
        Some(done.unwrap_or_else(|why| departure.after_failure(self.old.state.time, &why.to_string(), true)))
    }

    fn wait(&mut self, ms: u64) {
        let to = ClusterTime(self.old.state.time.0 + ms);
        for cluster in [&mut self.old, &mut self.new] {
            cluster.commit(Command::StepTime { to }).unwrap();
        }
    }

    /// Goes on until the move has this phase.
    fn reach(&mut self, phase: MovePhase) {
        for _ in 0..20 {
            if self.departure().phase == phase {
                return;
            }
            let step = self.perform().unwrap_or_else(|| panic!("ended as {:?}", self.departure()));
            self.record(step).unwrap();
            self.wait(3_000);
        }
        panic!("stuck as {:?}", self.departure());
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Fault {
    /// The leader dies after the new cluster has done its part.
    LostResult,
    /// An operator cancels the move as well.
    LostResultAndCancel,
    /// An operator cancels the move while a request is on its way.
    CancelFirst,
}

/// Makes a call and leaves a message before each step, during one long call. Returns whether the tenant has moved.
fn move_with(fault: Fault, at: u64) -> bool {
    let (mut world, mut calls, mut messages) = (World::new(), 1, 0);
    world.old.start_call("acme", 10).unwrap();
    world.start("acme").unwrap();
    let cancel = || DepartureStep::Cancel("cancelled".into());
    for nth in 0..14 {
        if nth < 7 && world.old.start_call("acme", 100 + nth).is_ok() {
            world.old.end_call(100 + nth);
            world.old.leave_message(nth);
            (calls, messages) = (calls + 1, messages + 1);
        }
        if nth == 7 {
            world.old.end_call(10);
        }
        let late = next_task(&world.old.state, "acme").filter(|_| nth == at && fault == Fault::CancelFirst);
        if let Some(task) = late {
            let _ = world.record(cancel());
            if let MoveTask::Request(request) = task {
                world.history[1].push(MoveAction::Arrive(world.id, request).into());
            }
        }
        let step = world.perform().filter(|_| nth != at || fault == Fault::CancelFirst);
        step.into_iter().for_each(|step| drop(world.record(step).unwrap()));
        if nth == at && fault == Fault::LostResultAndCancel {
            let _ = world.record(cancel());
        }
        assert!(!(world.old.is_active() && world.new.is_active()), "{fault:?} at {at}, step {nth}");
        world.wait(3_000);
    }
    assert_eq!(next_task(&world.old.state, "acme"), None, "{fault:?} at {at}");
    // A deposed leader's requests arrive last of all.
    let [proposed, sent] = std::mem::take(&mut world.history);
    proposed.into_iter().for_each(|command| drop(world.old.commit(command)));
    sent.into_iter().for_each(|command| drop(world.new.commit(command)));

    let has_moved = world.new.is_active();
    assert_ne!(world.old.is_active(), has_moved, "{fault:?} at {at}");
    let home = if has_moved { &world.new } else { &world.old };
    let (cdrs, acme) = (home.cdr_ids(), home.id_of("acme"));
    let counts =
        [cdrs.len(), BTreeSet::from_iter(&cdrs).len(), home.state.all_of::<VoicemailMessage>(acme).count()];
    assert_eq!((calls, counts), (8, [8, 8, messages]), "{fault:?} at {at}");
    assert_eq!([home.balance("acme"), home.credit()], [OPENING - 8 * CALL; 2], "{fault:?} at {at}");
    has_moved
}

#[test]
fn a_move_finishes_whichever_result_is_lost() {
    assert!((0..10).all(|at| move_with(Fault::LostResult, at)));
}

#[test]
fn a_cancelled_move_is_undone_unless_the_tenant_is_active_in_the_new_cluster() {
    for (fault, first_moved) in [(Fault::LostResultAndCancel, 2), (Fault::CancelFirst, 3)] {
        for at in 0..5 {
            assert_eq!(move_with(fault, at), at >= first_moved, "{fault:?} at {at}");
        }
    }
}

#[test]
fn the_clusters_divide_the_credit_and_only_the_new_one_charges() {
    let mut world = World::new();
    world.old.start_call("acme", 10).unwrap();
    world.start("acme").unwrap();
    world.reach(MovePhase::Draining);
    let half = (OPENING - CALL) / 2;
    assert_eq!([world.old.credit(), world.new.credit()], [half; 2]);
    world.old.end_call(10);
    assert_eq!(
        (world.old.credit(), world.old.balance("acme"), world.old.cdr_ids().len()),
        (half, OPENING, 0)
    );
    world.reach(MovePhase::Moved);
    assert_eq!([world.new.credit(), world.new.balance("acme")], [OPENING - CALL; 2]);

    let entry = NewEntry::of(EntryKind::TopUp, Money(1), "cash".into());
    let refusals = [
        world.old.start_call("acme", 11),
        world.old.commit(Command::PostEntry { tenant: TenantId(1), entry }),
        world.old.commit(configure(vec![put_extension("acme", "103")])),
    ];
    for refusal in refusals {
        assert_eq!(refusal.unwrap_err().to_string(), "tenant acme has moved to https://new.example");
    }
    let is_elsewhere = |at: &Cluster, id| at.state.billing.has_books_elsewhere(&at.state.common, id);
    assert!(is_elsewhere(&world.old, TenantId(1)) && !is_elsewhere(&world.new, world.new.id_of("acme")));
    world.old.commit(configure(vec![ConfigChange::remove::<Tenant>("acme", "acme")])).unwrap();
    assert_eq!(world.old.state.moves, Moves::default());
    assert!(is_elsewhere(&world.old, TenantId(1)), "the deleted copy stays out of the reports");
}

#[test]
fn the_clusters_divide_a_spend_limit_and_the_old_one_reports_its_calls() {
    let mut world = World::new();
    [&mut world.old, &mut world.new].into_iter().for_each(|one| one.state = one.state.clone().at_version(6));
    let mut acme = world.old.state.tenant(TenantId(1)).unwrap().clone();
    acme.account.as_mut().unwrap().spend_limits.daily = Some(Money(5 * CALL));
    world.old.commit(configure(vec![ConfigChange::tenant(acme)])).unwrap();
    let hook = json!({"name": "crm", "url": "https://crm.example", "events": ["call.ended"],
        "secret": "whsec_c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0"});
    world.old.put::<crate::webhook::Webhook>("acme", hook);
    world.old.start_call("acme", 10).unwrap();
    world.start("acme").unwrap();
    world.reach(MovePhase::Draining);
    let further = |at: &mut Cluster| (20..30).take_while(|id| at.start_call("acme", *id).is_ok()).count();
    assert_eq!([further(&mut world.old), further(&mut world.new)], [2, 2]);
    let before = world.old.state.cursors.clone();
    world.old.end_call(10);
    assert_ne!(world.old.state.cursors, before, "the webhook has no event to deliver");
}

#[test]
fn a_reseller_moves_with_its_customers_and_can_return() {
    let mut world = World::new();
    world.old.add_paying("resold", "acme");
    assert!(world.start("resold").is_err());
    for calls in [1, 2] {
        world.old.start_call("resold", 10 + calls).unwrap();
        world.start("acme").unwrap();
        world.reach(MovePhase::Draining);
        world.old.end_call(10 + calls);
        world.reach(MovePhase::Moved);
        let left = OPENING - i64::try_from(calls).unwrap() * CALL;
        assert_eq!([world.new.balance("acme"), world.new.balance("resold"), world.new.credit()], [left; 3]);
        assert!(world.old.state.has_moved(world.old.id_of("resold")) && world.new.is_active());
        std::mem::swap(&mut world.old, &mut world.new);
    }
    assert_eq!((world.departure().phase, world.old.cdr_ids().len()), (MovePhase::Returned, 2));
}

#[test]
fn the_tenants_that_leave_a_shared_host_go_to_one_cluster() {
    let share = |cluster: &mut Cluster, name: &str, hosts: &[&str]| {
        let shared_hosts = Some(hosts.iter().map(|host| (*host).to_owned()).collect());
        let sharing = Tenant { shared_hosts, ..cluster.state.tenant(cluster.id_of(name)).unwrap().clone() };
        cluster.commit(configure(vec![ConfigChange::tenant(sharing)])).unwrap();
    };
    let mut world = World::new();
    world.old.add_paying("other", "");
    world.old.add_paying("resold", "other");
    share(&mut world.old, "acme", &["shared.example"]);
    share(&mut world.old, "resold", &["shared.example"]);
    world.start("acme").unwrap();
    world.reach(MovePhase::Moved);
    let (first, old) = (world.departure().to, &mut world.old);
    let start = |url: &str| {
        MoveAction::Start("other".into(), Destination { id: 9, url: url.into(), ..first.clone() })
    };
    let step = |step: DepartureStep| MoveAction::Depart("other".into(), 9, step);
    let is_refused = |outcome: Outcome| {
        outcome.is_err_and(|why| why.to_string().contains("shared.example leads to https://new.example"))
    };
    assert!(is_refused(old.commit(start("https://third.example"))));
    old.commit(start("https://n2.new.example,https://new.example")).unwrap();
    old.commit(step(DepartureStep::Cancel("cancelled".into()))).unwrap();

    share(old, "resold", &["another.example"]);
    old.commit(start("https://third.example")).unwrap();
    share(old, "resold", &["shared.example"]);
    assert!(is_refused(old.commit(step(DepartureStep::Freeze))));
    share(old, "resold", &["another.example"]);
    old.commit(step(DepartureStep::Freeze)).unwrap();
}

#[test]
fn an_inbound_sms_and_the_refund_of_a_failed_one_follow() {
    let mut world = World::new();
    world.old.put::<Number>(
        "acme",
        json!({"number": DID, "to": {"extension": "101"}, "sms": {"extensions": ["101"]}}),
    );
    let [did, remote, text, extension] = [DID, MOBILE, "Hello", "101"].map(str::to_owned);
    let sent =
        world.old.commit(SmsAction::Send(NewSms { tenant: TenantId(1), did, remote, text, extension }));
    let Ok(Reply::SmsQueued(id)) = sent else { panic!("{sent:?}") };
    world.start("acme").unwrap();
    assert!(world.record(DepartureStep::Freeze).is_err(), "the move waits for a queued SMS");
    for progress in [Progress::Claimed, Progress::Accepted { reference: "r1".into(), is_last: true }] {
        world.old.commit(SmsAction::Report { id, claim: 7, progress }).unwrap();
    }
    world.reach(MovePhase::Moved);
    assert_eq!(world.new.balance("acme"), OPENING - 40_000);

    let [gateway, did, remote, fingerprint] = ["sms", DID, MOBILE, "m1"].map(str::to_owned);
    let result = ReceiptResult::Failed("unknown subscriber".into());
    let receipt = Receipt { gateway: gateway.clone(), reference: "r1".into(), message: None, result };
    let sms =
        InboundSms { gateway, did, remote, text: vec![72], concatenation: None, fingerprint, session: 0 };
    for action in [SmsAction::Receipt(receipt), SmsAction::Receive(sms.clone()), SmsAction::Receive(sms)] {
        world.old.commit(action).unwrap();
    }
    let step = world.perform().unwrap();
    world.record(step).unwrap();
    let messages: Vec<u64> = world.new.state.chat.conversations().values().map(|one| one.messages).collect();
    assert_eq!(
        (messages, world.new.balance("acme"), world.old.balance("acme")),
        (vec![2], OPENING, OPENING - 40_000)
    );
}

#[test]
fn nothing_enters_the_old_copy_that_the_last_copy_would_miss() {
    let mut world = World::new();
    world.old.add_paying("other", "");
    for (name, did) in [("acme", DID), ("other", "+442079460200")] {
        world.old.commit(configure(vec![put_extension(name, "109")])).unwrap();
        world.old.put::<Number>(name, json!({"number": did, "to": {"extension": "109"}, "sms": {}}));
    }
    let part = |number: u8| {
        let [gateway, did, remote] = ["sms", DID, MOBILE].map(str::to_owned);
        let concatenation = Some(crate::sms::Concatenation { reference: 1, total: 2, number });
        let fingerprint = number.to_string();
        SmsAction::Receive(InboundSms {
            gateway,
            did,
            remote,
            text: vec![72],
            concatenation,
            fingerprint,
            session: 0,
        })
    };
    world.start("acme").unwrap();
    world.old.commit(part(1)).unwrap();
    assert!(world.record(DepartureStep::Freeze).is_err(), "the move waits for the second part");
    world.old.commit(part(2)).unwrap();
    world.reach(MovePhase::Offered);

    let [did, remote, text, extension] = ["+442079460200", DID, "Hello", ""].map(str::to_owned);
    let sms = NewSms { tenant: world.old.id_of("other"), did, remote, text, extension };
    assert!(world.old.commit(SmsAction::Send(sms)).unwrap_err().to_string().contains("at present"));
    let trunk = json!({"name": "own", "proxy": "sip:192.0.2.1", "tenant": "acme"});
    let put = ConfigChange::put("", serde_json::from_value::<crate::config::Trunk>(trunk).unwrap());
    for change in [put, ConfigChange::remove::<crate::config::Token>("acme", "leaked")] {
        assert!(outdated(&world.old.state, change).contains("is moving"));
    }
}

/// Why an operator cannot make the change.
fn outdated(state: &State, change: ConfigChange) -> String {
    let (by, command) = (crate::Principal::Token("admin".into()), configure(vec![change]));
    backlog::intercept(&mut state.clone(), &by, &command).unwrap().unwrap_err().to_string()
}

#[test]
fn late_voicemail_beyond_the_share_is_kept_and_holds_up_no_charge() {
    let mut world = World::new();
    let shares = Some(BTreeMap::from([("voicemail".to_owned(), 1)]));
    let acme = Tenant { shares, ..world.old.state.tenant(TenantId(1)).unwrap().clone() };
    world.old.commit(configure(vec![ConfigChange::tenant(acme)])).unwrap();
    world.old.start_call("acme", 10).unwrap();
    world.start("acme").unwrap();
    world.reach(MovePhase::Draining);
    world.old.leave_message(1);
    world.old.leave_message(2);
    world.old.end_call(10);
    world.reach(MovePhase::Moved);
    let messages = world.new.state.all_of::<VoicemailMessage>(world.new.id_of("acme")).count();
    assert_eq!((messages, world.new.balance("acme")), (2, OPENING - CALL));
}

#[test]
fn the_new_cluster_reaches_the_registered_phones_through_the_old_one() {
    let mut world = World::new();
    world.old.commit(bind("101", 1)).unwrap();
    world.start("acme").unwrap();
    world.reach(MovePhase::Draining);
    let phones = forwarded_bindings(&world.old.state, "acme", &BTreeMap::new());
    world.send(MoveAction::Arrive(1, ArrivalStep::Adopt(phones))).unwrap();
    let spec =
        &world.new.state.registrations.bindings_of(world.new.id_of("acme"), "101").next().unwrap().spec;
    let ticket = spec.path[0].trim_start_matches("<sip:").split('@').next().unwrap();
    let phone = flow(1, Transport::Udp);
    assert_eq!(spec.flow.remote, phone.local);
    assert_eq!(Ticket::verify(&world.old.state.moves, ticket).unwrap().flow, Some(phone));
}

fn has_alert(state: &State, kind: AlertKind) -> bool {
    crate::alerts::of_state(state, |_| true).iter().any(|alert| alert.kind == kind)
}

fn assert_raised(state: &State, kind: AlertKind) {
    assert!(has_alert(state, kind));
}

fn assert_cleared(state: &State, kind: AlertKind) {
    assert!(!has_alert(state, kind));
}

#[test]
fn a_frozen_tenant_resumes_without_the_new_cluster_but_an_offered_one_raises_an_alert() {
    let mut world = World::new();
    for (phase, then) in
        [(MovePhase::Frozen, MovePhase::Undone), (MovePhase::Offered, MovePhase::Withdrawing)]
    {
        world.start("acme").unwrap();
        world.reach(phase);
        for _ in 0..2 {
            let step = world.departure().after_failure(world.old.state.time, "timeout", false);
            world.record(step).unwrap();
            world.wait(60_000);
        }
        assert_eq!(world.departure().phase, then);
    }
    assert_raised(&world.old.state, AlertKind::MoveStuck);
    world.old.start_call("acme", 10).unwrap();
    let is_held = |at: &Cluster| at.state.billing.is_bill_held(&at.state.common, TenantId(1));
    assert!(is_held(&world.old));
    world.reach(MovePhase::Undone);
    assert!(!is_held(&world.old), "its invoices need no activation");
    assert_cleared(&world.old.state, AlertKind::MoveStuck);
    assert!(world.old.is_active());
}

#[test]
fn a_used_tenant_moves_whole() {
    use crate::tables::used_tenant::{add_shared, assert_same, contents, remove_acme, use_everything};
    use crate::tenant_archive::tables;

    // The clusters' IDs have the same lower half, so chat threads keep their names.
    let [mut old, mut new] = [1, 2].map(|number| Cluster::new(number << 64));
    for cluster in [&mut old, &mut new] {
        cluster.state.common.apply_version = crate::tables::NEWEST_APPLY_VERSION;
    }
    old.records = use_everything(&mut old.state);
    remove_acme(&mut new.state);
    add_shared(&mut new.state);
    new.state.common.last_tenant = TenantId(123_456_788);
    // A move waits for pending work.
    old.state.outbox = Default::default();
    old.state.sms.edit().fragments.clear();
    old.state.sms.edit().outbound.clear();
    old.state.rebuild_derived();
    let before = contents(&old.state, tables());
    let mut world = World { old, new, id: 0, history: Default::default() };
    world.start("acme").unwrap();
    world.reach(MovePhase::Moved);
    assert!(world.new.is_active());
    // The log positions of DIDs become ranks.
    assert_same(&before, &contents(&world.new.state, tables()), &["Numbers::added_at"]);
}

#[test]
fn both_clusters_know_of_the_others_calls_until_the_last_old_one_has_ended() {
    let mut world = World::new();
    for cluster in [&mut world.old, &mut world.new] {
        cluster.state.common.apply_version = 7;
    }
    let is_split = |one: &Cluster| one.state.moves.is_in_two_clusters(&one.state, one.id_of("acme"));
    world.old.start_call("acme", 10).unwrap();
    world.start("acme").unwrap();
    assert!(!is_split(&world.old));
    world.reach(MovePhase::Draining);
    for _ in 0..3 {
        world.perform().into_iter().for_each(|step| drop(world.record(step).unwrap()));
        world.wait(3_000);
        assert!(is_split(&world.old) && is_split(&world.new));
    }
    world.old.end_call(10);
    world.reach(MovePhase::Moved);
    assert!(!is_split(&world.new));
}
