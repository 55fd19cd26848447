//! A tenant that has used every feature, for the tests of what happens to a tenant as a whole.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use serde_json::{Value, json};

use crate::billing::money::Money;
use crate::billing::{FeeItem, Meter, Receivable};
use crate::commerce::{NumberState, Order, OrderState, Payment, PaymentState, Topic, Work};
use crate::config::*;
use crate::crm::CallStage;
use crate::cursors::Cursor;
use crate::emergency::registration::AddressRegistration;
use crate::fixture::*;
use crate::identity::LinkEnd;
use crate::line_test::LineTest;
use crate::messaging::chat::{Conversation, ConversationKey, Membership, MessageId, RateWindow};
use crate::outbox::{Skipped, SkippedItem, Task};
use crate::push::{PushAddress, PushBinding};
use crate::sms::{FragmentKey, Fragments, OutboundSms, Stage};
use crate::speech::{AudioKey, AudioKind};
use crate::trash::DeletedResource;
use crate::*;

pub(crate) const ID: TenantId = TenantId(987_654_321);
const DID: &str = "+442079460100";
const ZERO: ClusterTime = ClusterTime(0);

/// Commits as an operator. The invariants are not checked, because the rows need not agree with each other yet.
pub(crate) fn commit(state: &mut State, command: Command) {
    attempt(state, command).outcomes.remove(0).unwrap();
}

fn attempt(state: &mut State, command: Command) -> Applied {
    let position = state.position + 1;
    let mut proposal = propose(1, 100 + state.position, command);
    proposal.principal = Principal::Token("ops".into());
    proposal.idempotency = Some(command::IdempotencyKey { key: position.to_string(), body_hash: [0; 32] });
    state.apply_unchecked(position, &batch(0, vec![proposal]))
}

fn fill_phones(state: &mut State) {
    let mut register = bind("101", 1);
    if let Command::Bind { binding, .. } = &mut register {
        binding.tenant = ID;
    }
    commit(state, register);
    let (row, last) = state.registrations.bindings().iter().next().unwrap();
    let address = PushAddress { service: "apns".into(), token: "a".into(), keys: String::new() };
    let lost = last.spec.clone();
    state.push.edit().bindings.insert(row.clone(), PushBinding { last: last.clone(), address });
    state.registrations.edit().lost_pbxs.insert((ID, "101".into()), lost);
    state.registrations.edit().verdicts.insert((ID, "Snom D785".into(), "10.1".into()), Default::default());
    let from = IpAddr::from([192, 0, 2, 1]);
    let (user, why, user_agent) = ("101".to_owned(), AuthFailureReason::WrongPassword, String::new());
    let report = AuthFailureReport { from, user: user.clone(), tenant: Some(ID), why, user_agent, count: 1 };
    let failure = AuthFailure { report, node: NodeId(1), since: ZERO, last: ZERO };
    state.registrations.edit().failures.insert((from, user), failure);
    state.line_tests.edit().by_id.insert("a".into(), Arc::new(LineTest { owner: ID, ..LineTest::default() }));
    let allowance = crate::billing::NodeAllowance { amount: Money(1), cap: String::new() };
    state.billing.edit().allowances.insert((ID, NodeId(1)), allowance);
    state.billing.reindex_allowances();
    state.emergency.edit().calls.0.insert((ID, CallId(1)), Default::default());
    let address = AddressRegistration { tenant: ID, number: DID.into(), ..Default::default() };
    state.emergency.edit().addresses.insert((ID, DID.into()), address);
    state.queues.edit().agents.insert((ID, "101".into()), Default::default());
    state.queues.edit().statistics.insert((ID, ZERO, StatsSubject::Agent("101".into())), Default::default());
    state.calls.edit().last_callers.insert((ID, "101".into()), "102".into());
    state.calls.edit().last_parties.insert((ID, "101".into()), "+441".into());
    state.calls.edit().tenures.insert((ID, "101".into()), ZERO);
    state.ring_groups.edit().logouts.insert((ID, "101".into()), BTreeSet::from(["a".to_owned()]));
    state.ring_groups.edit().rotations.insert((ID, "a".into()), 1);
    state.recordings.edit().daily_ms.insert((ID, 1), 1);
}

fn fill_billing(state: &mut State) {
    let billing = state.billing.edit();
    billing.accounts.insert(ID, Account::default());
    billing.closed_books.insert((ID, "us".into()), Default::default());
    let customer = String::new();
    let meter = Meter {
        monthly: Money(1),
        quantity: 1,
        first: ZERO,
        changed: ZERO,
        unit_ms: 0,
        customer,
        whole: None,
    };
    billing.meters.insert((ID, ID, FeeItem::FIRST), meter);
    billing.receivables.insert((ID, "1".into()), Receivable { open: Money(1), due: ZERO, attempts: 0 });
    state.privacy.edit().expired_costs.insert(ID, Money(1));
    state.numbers.hold_number(&state.common, "+441", NumberState::Aging, ID);
}

fn fill_commerce(state: &mut State) {
    let order = Order {
        id: 1,
        state: OrderState::Completed,
        items: Vec::new(),
        currency: "GBP".into(),
        reseller: None,
        author: Principal::Node(NodeId(1)),
        created: ZERO,
        finished: Some(ZERO),
        failure: String::new(),
        awaits_payment_until: None,
        shipment: None,
        booked: Vec::new(),
    };
    let payment = Payment {
        id: 2,
        request: Default::default(),
        state: PaymentState::Succeeded,
        currency: "GBP".into(),
        gateway: String::new(),
        is_automatic: false,
        created: ZERO,
        finished: Some(ZERO),
        session: String::new(),
        checkout_url: String::new(),
        intent: String::new(),
        failure: String::new(),
        is_cancelling: false,
        refunds: Vec::new(),
        reported_refunds: Money(0),
        disputes: Vec::new(),
        saved_card: String::new(),
        creditor: None,
        booked_on: None,
        statement_line: String::new(),
        returned_twice: Money(0),
        refunds_on_statement: Money(0),
        debit: None,
    };
    let closed = crate::commerce::PortNumber {
        number: "+442".into(),
        to: None,
        state: crate::commerce::PortState::Cancelled,
        foc: None,
        supplier_ref: String::new(),
        reason: String::new(),
    };
    let port = crate::commerce::PortOrder { id: 3, numbers: vec![closed], ..Default::default() };
    let tables = state.commerce.edit();
    tables.orders.insert((ID, 1), Arc::new(order));
    tables.payments.insert((ID, 2), Arc::new(payment));
    tables.payment_references.insert("pi_1".into(), (ID, 2));
    tables.ports.insert((ID, 3), Arc::new(port));
    tables.transfers.insert((ID, "2026-01-15".into(), 1), Default::default());
    tables.import_maps.insert((ID, "bank".into()), vec!["text=Memo".into()]);
    tables.customers.insert(ID, Default::default());
    state.outbox.insert(Task::Commerce(Work::Mail(4, ID, Topic::ServiceRestored)), Default::default());
}

fn fill_messaging(state: &mut State) {
    let (chat, group) = (state.chat.edit(), ConversationKey::Group("sales".into()));
    let conversation = Conversation { thread: 1, messages: 1, last_at: ZERO, members: Vec::new() };
    chat.conversations.insert((ID, group.clone()), conversation);
    chat.memberships.insert((ID, "101".into(), group), Membership { joined_after: 0, read: 0 });
    chat.senders.insert((ID, "101".into()), RateWindow { since: ZERO, messages: 1 });
    let outbound = OutboundSms {
        tenant: ID,
        did: "+441".into(),
        remote: "+442".into(),
        extension: "101".into(),
        text: "Hello".into(),
        parts: 1,
        gateway: "a".into(),
        created: ZERO,
        charges: Vec::new(),
        stage: Stage::Queued,
        claim: 0,
        accepted: Vec::new(),
        entries: Vec::new(),
    };
    let sms = state.sms.edit();
    sms.received_parts.insert(ID, (1, 1));
    sms.outbound.insert(MessageId { thread: 1, number: 1 }, Arc::new(outbound));
    let key = FragmentKey { did: "+441".into(), remote: "+442".into(), reference: 1, total: 2 };
    sms.fragments.insert(key, Fragments { tenant: ID, since: ZERO, parts: BTreeMap::new() });
    sms.daily_parts.insert(ID, (1, 1));
    sms.texted_callers.insert((ID, "+442".into()), ZERO);
}

fn fill_integrations(state: &mut State) {
    let name = || "a".to_owned();
    let cursor = Cursor::Events(Default::default());
    state.cursors.edit().ranges.insert((Counterpart::of::<Webhook>(ID, "a"), 0), cursor);
    state.queues.edit().displays.insert((ID, name()), Default::default());
    state.queues.edit().report_mails.insert((ID, name()), Default::default());
    let entry = crate::queues::log::QueueEntry::Missed(name());
    state.queues.edit().open.insert(
        (ID, ZERO, 0),
        crate::queues::log::QueueRecord { tenant: ID, at: ZERO, agent: name(), entry },
    );
    state.webhooks.edit().logs.insert((ID, name()), Default::default());
    state.certificates.edit().by_name.insert((ID, name()), Default::default());
    state.crms.edit().announced.insert((ID, name(), CallId(1)), CallStage::Started);
    state.identities.edit().links.insert((ID, name(), LinkEnd::Subject(name())), name());
    let audio = AudioKey::new(ID, AudioKind::Recording, "a");
    state.speech.edit().transcripts.insert(audio.clone(), Default::default());
    for task in [Task::Transcript(audio), Task::Mail(ID, name()), Task::Redelivery(ID, 1)] {
        state.outbox.insert(task, Default::default());
    }
    let (receiver, item) = (Counterpart::of::<Webhook>(ID, "a"), SkippedItem::Event(EventId::default()));
    state.outbox.insert_skipped(Skipped { receiver, item, label: name(), at: ZERO, error: name() });
    let error = CounterpartError { since: ZERO, at: ZERO, text: name() };
    state.counterparts.edit().errors.insert(Counterpart::of::<Webhook>(ID, "a"), error);
}

/// Gives the tenant [`ID`], which has the extension 101, a row in each table of the subjects.
pub(super) fn fill_subjects(state: &mut State) {
    for fill in [fill_phones, fill_billing, fill_commerce, fill_messaging, fill_integrations] {
        fill(state);
    }
}

fn of<T: ResourceTable>(resource: Value) -> AnyResource {
    serde_json::from_value::<T>(resource).unwrap_or_else(|error| panic!("{}: {error}", T::NOUN)).into()
}

/// Adds the provider's resources that acme needs in any cluster.
pub(crate) fn add_shared(state: &mut State) {
    let shared = [
        of::<NumberSupplier>(json!({"name": "carrier", "kind": "telnyx", "api_key": "key"})),
        of::<RateDeck>(json!({"name": "wholesale", "currency": "GBP"})),
        of::<Product>(json!({"name": "ivr", "kind": "addon", "currency": "GBP", "features": ["menu"]})),
    ];
    commit(state, configure(shared.map(|one| ConfigChange::put("", one)).into()));
}

/// The provider's resources that belong to acme, which is a reseller.
fn held_resources() -> Vec<AnyResource> {
    let account = json!({"rate_deck": "own"});
    let page = json!({"name": "own", "reseller": "acme", "sip_domain": "example", "currency": "GBP",
        "dial_rules": {"country": "44", "emergency": ["999"]}, "account": account});
    let gateway = json!({"name": "own", "reseller": "acme", "secret_key": "key", "webhook_secret": "whsec"});
    vec![
        of::<RateDeck>(json!({"name": "own", "currency": "GBP", "reseller": "acme"})),
        of::<Plan>(json!({"name": "own", "currency": "GBP", "reseller": "acme"})),
        of::<Issuer>(json!({"name": "own", "reseller": "acme", "address": ["Acme Ltd"]})),
        of::<Trunk>(json!({"name": "own", "tenant": "acme", "proxy": "sip:pbx.example"})),
        of::<PaymentGateway>(gateway),
        of::<SignupPage>(page),
    ]
}

/// A valid resource of each type that a tenant can own. The subjects' rows refer to those with the name `a`.
fn own_resources() -> Vec<AnyResource> {
    let address = json!({"name": "Acme Ltd", "street": "4 Park Row", "city": "Leeds", "country": "GB"});
    let (secret, id, one) = ("0123456789abcdef", || "a".to_owned(), || "101".to_owned());
    let login =
        json!({"name": "a", "issuer": "https://id.example", "client_id": "c", "domains": ["acme.example"]});
    let device = json!({"mac": "001565000005", "vendor": "yealink", "model": "t54w", "secret": secret,
        "extension": "101"});
    let settings = json!({"local_time.ntp_server1": "ntp.example"});
    let to = ScheduledTarget::WakeUp;
    vec![
        extension("101").into(),
        of::<SharedMailbox>(json!({"number": "290", "members": ["101"]})),
        of::<Queue>(json!({"name": "a", "agents": ["101"]})),
        of::<Conference>(json!({"name": "a"})),
        of::<RingGroup>(json!({"name": "a", "members": [{"to": "101"}]})),
        of::<StreamToken>(json!({"name": "a", "secret": secret})),
        of::<NightMode>(json!({"name": "a"})),
        of::<HolidayList>(json!({"name": "a", "days": [{"name": "Break", "date": "12-24"}]})),
        of::<Rota>(json!({"name": "a", "members": ["101"]})),
        of::<Callflow>(json!({"name": "a", "start": "bye", "steps": {"bye": {"hangup": {}}}})),
        of::<Number>(json!({"number": DID, "to": {"extension": "101"}, "emergency_address": address})),
        of::<Location>(json!({"name": "a", "callback": DID, "address": address})),
        of::<KeyProfile>(json!({"name": "a", "keys": [{"type": "blank"}]})),
        of::<Device>(device),
        of::<PhoneOverride>(json!({"name": "a", "vendor": "yealink", "settings": settings})),
        of::<ChatGroup>(json!({"name": "sales", "members": ["101"]})),
        of::<Addon>(json!({"product": "ivr"})),
        of::<ResalePrice>(json!({"name": "ivr", "monthly": "3"})),
        of::<Webhook>(json!({"name": "a", "url": "https://crm.example/in", "secret": secret})),
        of::<IdentityProvider>(login),
        of::<Crm>(json!({"name": "a", "template": "odoo"})),
        of::<Contact>(json!({"id": "a", "name": "Dana", "numbers": [{"number": "+4930123"}]})),
        of::<Recorder>(json!({"name": "a", "uri": "sip:recorder.example", "queues": ["a"]})),
        of::<MicrosoftApp>(json!({"name": "a", "directory_id": "d", "client_id": "c", "client_secret": "s"})),
        User { email: "ann@acme.example".into(), role: UserRole::TenantAdmin, ..User::default() }.into(),
        Token { id: id(), extension: one(), ..Token::default() }.into(),
        Object { name: id(), bytes: 1, hash: FileHash([1; 32]), ..Object::default() }.into(),
        VoicemailMessage { id: id(), extension: one(), sound: FileHash([2; 32]), ..Default::default() }
            .into(),
        Recording { id: id(), sound: FileHash([3; 32]), ..Recording::default() }.into(),
        InstantMessage { id: id(), from: one(), to: one(), ..InstantMessage::default() }.into(),
        ScheduledCall { id: id(), calls: one(), at: ClusterTime(86_400_000), to, ..Default::default() }
            .into(),
        SmsOptOut { number: "+447700900123".into(), ..SmsOptOut::default() }.into(),
    ]
}

/// Replaces the tenant acme by one with the ID [`ID`], a resource of each type and a row in each table.
/// Returns its records.
pub(crate) fn use_everything(state: &mut State) -> Vec<crate::archive::ArchiveRecord> {
    remove_acme(state);
    add_shared(state);
    state.common.last_tenant = TenantId(ID.0 - 1);
    let terms = AccountSettings { rate_deck: "wholesale".into(), ..AccountSettings::default() };
    let acme = ConfigChange::tenant(Tenant { account: Some(Box::new(terms)), ..tenant("acme") });
    let bank = of::<BankAccount>(json!({"name": "own", "reseller": "acme", "currency": "GBP"}));
    let bank = (!crate::commerce::legacy::predates_bank_books(state)).then_some(bank);
    let held = held_resources().into_iter().chain(bank).map(|one| ConfigChange::put("", one));
    let has_version_7 = !crate::calls::legacy::predates_provenance(state);
    let own = own_resources()
        .into_iter()
        .filter(|one| has_version_7 || !matches!(one, AnyResource::Recorder(_) | AnyResource::Rota(_)));
    let own = own.map(|one| ConfigChange::put("acme", one));
    let changes = [acme].into_iter().chain(held).chain(own);
    let applied = Vec::from_iter(changes.map(|change| attempt(state, configure(vec![change]))));
    let refusals = applied.iter().filter_map(|one| one.outcomes[0].as_ref().err());
    assert_eq!(Vec::from_iter(refusals.map(|refusal| refusal.to_string())), [""; 0]);
    let (account, agents) = (state.billing.accounts()[&ID].clone(), state.queues.agents().clone());
    fill_subjects(state);
    // These rows must agree with the resources, or an import would correct them.
    state.billing.edit().accounts.insert(ID, account);
    *state.queues.edit().agents = agents;
    let invoice =
        Invoice { number: "1".into(), tenant: ID, document: FileHash([4; 32]), ..Invoice::default() };
    state.common.put_resource(TenantId::PROVIDER, invoice);
    let rates =
        RateTable { id: RateTable::id_of("own", ZERO), deck: "own".into(), rows: 1, ..RateTable::default() };
    state.common.put_resource(TenantId::PROVIDER, rates);
    state.billing.edit().written_off.insert("1".into(), Money(1));
    // An inventory's row of another DID stays in its cluster.
    state.numbers.forget_held("+441");
    state.numbers.hold_number(&state.common, DID, NumberState::InService, ID).supplier = "carrier".into();
    state.rebuild_derived();
    let acme = Tenant { display_name: Some("Acme".into()), ..state.tenant(ID).unwrap().clone() };
    commit(state, configure(vec![ConfigChange::tenant(acme)]));
    state.certificates.edit().by_name.insert((ID, "acme.example".into()), Default::default());
    state.calls.edit().tenures.insert((ID, String::new()), ClusterTime(500));
    assert_eq!(state.check_invariants(), Ok(()));
    applied.into_iter().flat_map(|one| one.archive).map(|archived| archived.record).collect()
}

/// Deletes acme for good.
pub(crate) fn remove_acme(state: &mut State) {
    commit(state, configure(vec![ConfigChange::remove::<Tenant>("acme", "acme")]));
    for entry in state.trash.entries().clone().keys() {
        commit(state, crate::trash::TrashAction::Purge(*entry).into());
    }
}

/// The text of acme's resources and of these tables, without its ID. The key is a type's noun or a table's number.
pub(crate) fn contents(state: &State, tables: impl Iterator<Item = u64>) -> BTreeMap<String, String> {
    let (id, wanted) = (state.tenant_by_name("acme").unwrap().0, BTreeSet::from_iter(tables));
    let mut all = BTreeMap::<String, String>::new();
    let mut add = |key: String, text: String| {
        all.entry(key).or_default().push_str(&text.replace(&id.to_string(), "ID"));
    };
    for ((number, table), terms) in
        state.subjects().flat_map(|subject| subject.tables()).zip(super::TableTerms::all())
    {
        if wanted.contains(&number) {
            add(terms.name.to_owned(), format!("{table:?}"));
        }
    }
    let of_provider = DeletedResource::all_of(state, TenantId::PROVIDER)
        .into_iter()
        .filter(|one| one.kind() == Kind::Invoice || crate::tenant_archive::holder(state, one) == "acme");
    for one in DeletedResource::all_of(state, id).into_iter().chain(of_provider) {
        add(one.kind().noun().to_owned(), format!("{one:?}"));
    }
    all
}

/// Compares two results of [`contents`], but for the keys that `differ`.
#[track_caller]
pub(crate) fn assert_same(
    before: &BTreeMap<String, String>,
    after: &BTreeMap<String, String>,
    differ: &[&str],
) {
    assert!(before.keys().eq(after.keys()), "{:?} have become {:?}", before.keys(), after.keys());
    let pairs = before.iter().zip(after.values()).filter(|((key, _), _)| !differ.contains(&key.as_str()));
    let changed: Vec<_> = pairs.filter(|((_, old), new)| old != new).collect();
    assert!(changed.is_empty(), "{changed:#?}");
}
