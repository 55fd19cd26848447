//! Deletes a tenant that has a row in every table. The search for what is left reads the tables' text, because the
//! deletion itself goes by their `Owner`.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use crate::billing::money::Money;
use crate::billing::{FeeItem, Meter, Receivable};
use crate::commerce::{NumberState, Order, OrderState, Payment, PaymentState, Topic, Work};
use crate::config::*;
use crate::crm::CallStage;
use crate::cursors::Cursor;
use crate::fixture::*;
use crate::identity::LinkEnd;
use crate::line_test::LineTest;
use crate::messaging::chat::{Conversation, ConversationKey, Membership, MessageId, RateWindow};
use crate::outbox::{Skipped, SkippedItem, Task};
use crate::privacy::PrivacyAction;
use crate::push::{PushAddress, PushBinding};
use crate::sms::{FragmentKey, Fragments, OutboundSms, Stage};
use crate::speech::{AudioKey, AudioKind};
use crate::trash::TrashAction;
use crate::trash::collect::KEPT_TABLES;
use crate::*;

const ID: TenantId = TenantId(987_654_321);
const NAME: &str = "zyxwv";
const ZERO: ClusterTime = ClusterTime(0);

/// The tables that have no row of a tenant at its deletion.
const WITHOUT_TENANT: [(&[u64], &str); 4] = [
    (&[1, 2, 8, 9, 11, 62, 70, 71, 77, 83, 92, 93], "rows of nodes, hosts, streams and the account at a CA"),
    (&[14, 15, 53, 54, 73, 74, 75], "rows of the provider's trunks, currencies, gateways and alerts"),
    (
        &[22, 48, 65, 66, 76, 78, 79, 81, 86, 87, 97, 98, 99],
        "rows of DIDs, invoices, files, buckets, bundles, imports and moves",
    ),
    (&[4, 5, 24, 34], "active calls and held credit, which prevent the deletion"),
];

/// The tables whose rows outlive a tenant.
const OUTLIVING: [(&[u64], &str); 4] = [
    (&[6, 7], "a repeated request gets its first outcome"),
    (&[21], "a DID ages before another tenant gets it"),
    (&[61], "an erasure must reach every node"),
    (&[26, 47, 63], "the ledger and the payments stay, with the name and the sums that they need"),
];

/// The tables whose rows go with a tenant, and that are not in `KEPT_TABLES`.
const NOT_RESTORED: [(&[u64], &str); 6] = [
    (&[69], "credentials"),
    (&[3, 10, 46, 94], "phones register again"),
    (&[19, 36, 84, 91], "the restore of a resource makes or brings its row"),
    (&[30, 32, 39, 43, 44, 72, 95, 96], "pending work would be late, and its errors are outdated"),
    (&[42, 59, 80, 82, 85, 100], "the rows count for a short time"),
    (&[88, 89], "the trash itself"),
];

fn numbers(list: &[(&[u64], &str)]) -> BTreeSet<u64> {
    list.iter().flat_map(|(numbers, _)| numbers.iter().copied()).collect()
}

fn names_the_tenant(text: &str) -> bool {
    text.contains(NAME) || text.contains(&ID.to_string())
}

/// The numbers of the stored tables whose text passes the test.
fn tables_with(state: &State, test: fn(&str) -> bool) -> BTreeSet<u64> {
    let tables = state.subjects().flat_map(|subject| subject.tables());
    tables.filter(|(_, table)| test(&format!("{table:?}"))).map(|(number, _)| number).collect()
}

/// The rows of this test do not agree with each other, so the invariants are not checked.
fn commit(state: &mut State, command: Command) {
    let position = state.position + 1;
    let mut proposal = propose(1, position + 100, command);
    proposal.principal = Principal::Token("ops".into());
    proposal.idempotency = Some(command::IdempotencyKey { key: position.to_string(), body_hash: [0; 32] });
    state.apply_unchecked(position, &batch(0, vec![proposal])).outcomes[0].clone().unwrap();
}

macro_rules! resources {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        fn fill_resources(state: &mut State) {
            $(if $type::TENANT_OWNED {
                state.common.put_resource(ID, $type::default());
            })*
        }
    };
}

crate::for_each_resource!(resources);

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
    state.emergency.edit().addresses.insert((ID, "+441".into()), Default::default());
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

fn filled() -> State {
    let mut state = started().at_version(5);
    state.common.last_tenant = TenantId(ID.0 - 1);
    commit(&mut state, configure(vec![ConfigChange::tenant(tenant(NAME)), put_extension(NAME, "101")]));
    commit(&mut state, PrivacyAction::Erase(ID, "555".into()).into());
    for fill in [fill_phones, fill_billing, fill_commerce, fill_messaging, fill_integrations, fill_resources]
    {
        fill(&mut state);
    }
    state
}

#[test]
fn a_deleted_tenant_leaves_nothing_behind() {
    let mut state = filled();
    let mut filled_tables = tables_with(&state, names_the_tenant);
    commit(&mut state, configure(vec![ConfigChange::remove::<Tenant>(NAME, NAME)]));
    filled_tables.extend(tables_with(&state, names_the_tenant));
    let all = tables_with(&state, |_| true);
    let unfilled: BTreeSet<u64> = all.difference(&filled_tables).copied().collect();
    assert_eq!(unfilled, numbers(&WITHOUT_TENANT), "give the tenant a row in each new table");

    commit(&mut state, TrashAction::Purge(1).into());
    assert_eq!(tables_with(&state, names_the_tenant), numbers(&OUTLIVING));
    // This covers the resources and the derived tables too.
    (state.nodes, state.numbers, state.privacy) = Default::default();
    state.commerce.edit().payments.clear();
    state.billing.edit().former_tenants.clear();
    state.common.last_tenant = TenantId(0);
    let rest = format!("{state:?}");
    assert!(!names_the_tenant(&rest), "{rest}");
}

/// A node that starts from a snapshot would otherwise differ from the others.
#[test]
fn rebuilding_the_derived_tables_changes_no_stored_one() {
    let mut state = filled();
    let hash = state.hash();
    state.rebuild_derived();
    assert_eq!(state.hash(), hash);
}

#[test]
fn each_table_of_a_tenant_returns_from_the_trash_or_says_why_not() {
    let state = filled();
    for table in KEPT_TABLES {
        let has_rows = state.subjects().any(|subject| !subject.encode_rows_of(table, ID).is_empty());
        assert!(has_rows, "the `Owner` of table {table} does not lead to the tenant's rows");
    }
    let mut rest = tables_with(&state, |_| true);
    let others = [numbers(&WITHOUT_TENANT), numbers(&OUTLIVING), BTreeSet::from(KEPT_TABLES)];
    rest.retain(|table| others.iter().all(|listed| !listed.contains(table)));
    assert_eq!(rest, numbers(&NOT_RESTORED), "add each new table to KEPT_TABLES or NOT_RESTORED");
}

#[test]
fn a_reseller_stays_while_a_gateway_or_a_sign_up_page_has_its_name() {
    let fills: [fn(&mut State); 2] = [
        |state| {
            let gateway = PaymentGateway { name: "a".into(), reseller: "acme".into(), ..Default::default() };
            state.common.put_resource(TenantId::PROVIDER, gateway);
        },
        |state| {
            let page = SignupPage { name: "a".into(), reseller: "acme".into(), ..Default::default() };
            state.common.put_resource(TenantId::PROVIDER, page);
        },
    ];
    let removal = [ConfigChange::remove::<Tenant>("acme", "acme")];
    for fill in fills {
        let mut state = started();
        fill(&mut state);
        assert!(state.clone().at_version(4).check_changes(removal.iter()).is_ok());
        let refusal = state.at_version(5).check_changes(removal.iter()).unwrap_err().to_string();
        assert!(refusal.contains("is the reseller of"), "{refusal}");
    }
}

/// The numbers from 101 on are those of the resource types.
#[test]
fn each_stored_table_has_a_number_of_its_own() {
    let state = State::default();
    let numbers: Vec<u64> =
        state.subjects().flat_map(|subject| subject.tables()).map(|(number, _)| number).collect();
    assert_eq!(numbers.iter().filter(|number| **number <= 100).collect::<BTreeSet<_>>().len(), numbers.len());
}
