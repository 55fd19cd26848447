//! A sample log for state machine version 6.

use std::sync::Arc;

use serde_json::json;
use tandem_state::alerts::log::{AlertAction, AlertRecord, Threshold};
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::billing::Day;
use tandem_state::billing::money::Money;
use tandem_state::commerce::Action;
use tandem_state::commerce::bank::{BankAction, BankCredit, NewTransfer};
use tandem_state::config::conditional::{ConditionalChanges, StoredVersion};
use tandem_state::config::{
    ConfigChange, Extension, Kind, Location, Number, NumberTarget, Queue, Secret, Tenant, Trunk, User,
    UserRole,
};
use tandem_state::emergency::registration::{AddressRegistration, RegistrationStage};
use tandem_state::survival::{EndedCall, Serial, SurvivalAction};
use tandem_state::{Batch, ClusterTime, Command, Incarnation, NodeId, NodeRecord, Proposal, State, TenantId};

use crate::sample_log::{genesis, node, node_proposal, renew, salvaged};

fn raise() -> Vec<Proposal> {
    let upgraded = |id| Command::NodeStarted { node: NodeRecord { apply_version: 6, ..node(id) } };
    let started = (1..=3).map(|id| node_proposal(id, 5, upgraded(id)));
    started.chain([node_proposal(1, 6, Command::RaiseApplyVersion { to: 6 }), renew(1, 2)]).collect()
}

fn emergency() -> Vec<Command> {
    let mut first = State::default();
    first.apply(1, &genesis());
    let dial_rules =
        serde_json::from_value(json!({"country": "44", "service_numbers": ["111", "116123"]})).unwrap();
    let acme = Tenant { dial_rules, ..first.tenant(TenantId(1)).unwrap().clone() };
    let address = json!({"name": "Acme Ltd", "street": "4a Park Row", "city": "Leeds", "country": "GB"});
    let location = json!({"name": "leeds", "callback": "+441134960700", "address": address,
        "street_parts": {"house_number": "4", "house_suffix": "a", "road": "Park Row", "floor": "2"}});
    let location: Location = serde_json::from_value(location).unwrap();
    let did = Number {
        number: location.callback.clone(),
        to: NumberTarget::Extension("101".into()),
        ..Number::default()
    };
    let trunk = Trunk {
        name: "north".into(),
        proxy: "sip:north.example".into(),
        client_certificate: Some("none".into()),
        ..Trunk::default()
    };
    let confirmed = AddressRegistration {
        tenant: TenantId(1),
        number: did.number.clone(),
        address: location.address.clone(),
        stage: RegistrationStage::Registered,
        trunk: trunk.name.clone(),
        ..AddressRegistration::default()
    };
    let changes = vec![
        ConfigChange::tenant(acme),
        ConfigChange::put("", trunk),
        ConfigChange::put("acme", did),
        ConfigChange::put("acme", location),
    ];
    vec![Command::Configure { changes }, Command::RegisterAddress(Box::new(confirmed))]
}

fn alerts() -> impl Iterator<Item = Command> {
    let down = |node| {
        AlertRecord::of(&Alert::critical(AlertKind::NodeDown, node, "It is down."), ClusterTime(2_000))
    };
    let silence = |subject: &str| AlertAction::Silence {
        kind: "node_down".into(),
        subject: subject.into(),
        reason: "A new disk".into(),
        minutes: 60,
        tenant: None,
    };
    let actions = [
        AlertAction::Report { raised: vec![down("n2"), down("n3")], cleared: Vec::new() },
        AlertAction::Acknowledge(5),
        AlertAction::Report { raised: Vec::new(), cleared: vec![6] },
        silence("n2"),
        silence(""),
        AlertAction::EndSilence(9),
        AlertAction::SetThreshold("calls_failing".into(), Threshold { count: 10, percent: 40 }),
    ];
    actions.into_iter().map(|action| Command::Alerts(Box::new(action)))
}

fn survival() -> impl Iterator<Item = Command> {
    let serial = |number| Serial { incarnation: Incarnation(1), number };
    let call = EndedCall { serial: serial(1), cdrs: vec![Arc::new(salvaged())] };
    let report = SurvivalAction::Report(NodeId(1), vec![call]);
    let actions = [
        SurvivalAction::Allow(true),
        SurvivalAction::Reserve(serial(1), vec![(TenantId(1), Money(1_000_000))]),
        report.clone(),
        report,
        SurvivalAction::Release(NodeId(3)),
    ];
    actions.into_iter().map(Command::from)
}

/// The second closing is refused, because it would open the books again.
fn books() -> impl Iterator<Item = Command> {
    let credit = BankCredit {
        date: "1970-01-01".into(),
        amount: Money(5_000_000),
        currency: "GBP".into(),
        ..BankCredit::default()
    };
    let reversed = NewTransfer { number: 1, credit, is_reversed: true, ..NewTransfer::default() };
    let close = |until| Action::CloseBooks(TenantId::PROVIDER, String::new(), Day(until));
    let import = Action::Bank(TenantId::PROVIDER, BankAction::Import(vec![reversed]));
    [close(1), close(0), import].into_iter().map(Command::from)
}

/// The audit records keep both versions, without the PIN.
fn changes() -> Command {
    let mut first = State::default();
    first.apply(1, &genesis());
    let (call_barring, pin) = (Some(vec!["deny +447.".to_owned()]), Some(Secret("4711".into())));
    let ann = Extension { call_barring, pin, ..first.extension(TenantId(1), "101").unwrap().clone() };
    let sam = User { email: "sam@example.com".into(), role: UserRole::Support, ..User::default() };
    let expected = StoredVersion::of(&first, Kind::Extension, "acme", "101");
    let wanted =
        ConditionalChanges::new(expected, vec![ConfigChange::put("acme", ann), ConfigChange::put("", sam)]);
    Command::ConfigureIf(Box::new(ConditionalChanges { phone: "101".into(), ..wanted }))
}

fn call_handling() -> Command {
    let mut first = State::default();
    first.apply(1, &genesis());
    let reach = json!({"number": "150", "mobile": "+447700900150", "ring_mobile": true,
        "mobile_hours": ["Mon 09:00-17:00"], "forward_except": ["101"], "forward_internal": {"busy": "101"}});
    let secret = first.extension(TenantId(1), "101").unwrap().secret.clone();
    let boss = Extension { secret, ..serde_json::from_value(reach).unwrap() };
    let queue = json!({"name": "desk", "overflow": {"mailbox": "101"}, "full": {"flow": "busy"},
        "unstaffed": {"extension": "150"}, "exit_key": "0", "exit": {"number": "+442079460000"},
        "message": "please-hold", "pause_after_misses": 3, "agents": ["101"], "outcomes": ["solved"],
        "survey": "enter-number", "screen_pop": "https://crm.example/{caller}", "thresholds": {"waiting": 3}});
    let queue: Queue = serde_json::from_value(queue).unwrap();
    Command::Configure { changes: vec![ConfigChange::put("acme", boss), ConfigChange::put("acme", queue)] }
}

/// The outcome and the score are refused, because no call is open. The logout's record stays in the state.
fn call_centre() -> impl Iterator<Item = Command> {
    use tandem_state::queues::log::{QueueCall, QueueEntry, QueueRecord, QueueResult};
    use tandem_state::queues::{DisplayLink, QueueAction, QueueLogin, ReportPeriod};
    let (queue, email) = (|| "desk".to_owned(), || "sue@example.com".to_owned());
    let call = QueueCall {
        id: 1,
        queue: queue(),
        result: QueueResult::InTime,
        talked_ms: 9,
        score: Some(4),
        ..QueueCall::default()
    };
    let record =
        |entry| QueueRecord { tenant: TenantId(1), at: ClusterTime(2_000), agent: "101".into(), entry };
    let actions = [
        QueueAction::Archive(vec![
            record(QueueEntry::Call(Box::new(call))),
            record(QueueEntry::Missed(queue())),
        ]),
        QueueAction::SetOutcome { id: 1, outcome: "solved".into(), note: "Done".into() },
        QueueAction::Score(tandem_state::CallId(1), 5),
        QueueAction::Subscribe(email(), Some(ReportPeriod::Month)),
        QueueAction::Mailed(email(), ClusterTime(1_000)),
        QueueAction::SetDisplay(
            "a1".into(),
            Some(DisplayLink { name: "Hall".into(), hash: [7; 32], queues: vec![queue()] }),
        ),
        QueueAction::MobileHours("101".into(), true),
        QueueAction::SetLogin(QueueLogin { agent: "101".into(), queue: queue(), is_logged_in: false }),
    ];
    let sue = User { email: email(), role: UserRole::Supervisor, ..User::default() };
    let user = Command::Configure { changes: vec![ConfigChange::put("acme", sue)] };
    [user].into_iter().chain(actions.map(|action| action.of(TenantId(1))))
}

pub(crate) fn entries() -> Vec<Batch> {
    let at = |stamp, proposals| Batch { stamp: ClusterTime(stamp), proposals };
    let one = |(command, seq): (Command, u64)| at(2_000 + seq, vec![node_proposal(1, seq, command)]);
    let map = Action::SaveImportMap(TenantId::PROVIDER, "trunk carrier".into(), vec!["to=B".into()]);
    let commands = emergency()
        .into_iter()
        .chain(alerts())
        .chain(survival())
        .chain([map.into()])
        .chain(books())
        .chain([changes(), call_handling()])
        .chain(call_centre());
    [genesis(), at(2_000, raise())].into_iter().chain(commands.zip(7..).map(one)).collect()
}
