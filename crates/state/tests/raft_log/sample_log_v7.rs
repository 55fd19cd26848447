//! A sample log for state machine version 7.

use tandem_state::calls::Measured;
use tandem_state::command::IntegrationAction;
use tandem_state::privacy::PrivacyAction;
use tandem_state::trunks::CarrierResponse;
use tandem_state::trunks::test_runs::{TestAction, TestOrder};
use tandem_state::{Batch, ClusterTime, Command, NodeRecord, Proposal};

use crate::sample_log::{genesis, node, node_proposal, renew};

fn raise() -> Vec<Proposal> {
    let upgraded = |id| Command::NodeStarted { node: NodeRecord { apply_version: 7, ..node(id) } };
    let started = (1..=3).map(|id| node_proposal(id, 5, upgraded(id)));
    started.chain([node_proposal(1, 6, Command::RaiseApplyVersion { to: 7 }), renew(1, 2)]).collect()
}

fn measured_call() -> Command {
    let mut command = crate::sample_crm::missed_call(7_001);
    if let Command::RefuseCall { refused, .. } = &mut command {
        let carriers =
            vec![CarrierResponse { trunk: "first".into(), pdd_ms: Some(700), ..Default::default() }];
        refused.measured = Some(Box::new(Measured { quality: Some(Default::default()), carriers }));
    }
    command
}

/// An archived call counts in the statistics, and a deleted user keeps the mailed report in the trash.
fn call_centre() -> Vec<Proposal> {
    use tandem_state::config::{ConfigChange, User, UserRole};
    use tandem_state::queues::log::{QueueCall, QueueEntry, QueueRecord};
    use tandem_state::queues::{QueueAction, ReportPeriod};
    let (tenant, email) = (tandem_state::TenantId(1), "sue@example.com");
    let entry = QueueEntry::Call(Box::new(QueueCall { queue: "desk".into(), ..QueueCall::default() }));
    let record = QueueRecord { tenant, at: ClusterTime(2_000), agent: String::new(), entry };
    let sue = User { email: email.into(), role: UserRole::Supervisor, ..User::default() };
    let commands = [
        QueueAction::Archive(vec![record]).of(tenant),
        Command::Configure { changes: vec![ConfigChange::put("acme", sue)] },
        QueueAction::Subscribe(email.into(), Some(ReportPeriod::Month)).of(tenant),
        Command::Configure { changes: vec![ConfigChange::remove::<User>("acme", email)] },
    ];
    let by_operator = |(command, seq): (Command, u64)| Proposal {
        principal: tandem_state::Principal::Token("ops".into()),
        ..node_proposal(1, seq, command)
    };
    commands.into_iter().zip(900..).map(by_operator).collect()
}

/// A SIP proxy, a firmware, and an extension's allowed networks and former forward.
fn phones() -> Vec<Proposal> {
    use serde_json::{from_value, json};
    use tandem_state::config::{ConfigChange, Extension, Forward, SipProxy};
    let proxy: SipProxy = from_value(json!({"name": "edge", "networks": ["192.0.2.0/28"]})).unwrap();
    let firmware: tandem_state::phones::Firmware = from_value(
        json!({"name": "t54w", "vendor": "yealink", "model": "T54W", "url": "https://example.com/a.rom"}),
    )
    .unwrap();
    let extension = Extension {
        quiet_hours: serde_json::from_str(
            r#"{"hours": {"open": ["Mon 09:00-12:00"]}, "except_internal": true}"#,
        )
        .unwrap(),
        former_forward: Some(Box::new(Forward { no_answer: "101".into(), ..Forward::default() })),
        allowed_networks: from_value(json!(["198.51.100.0/24"])).unwrap(),
        ..crate::sample_log::extension("177")
    };
    let changes =
        [ConfigChange::put("", proxy), ConfigChange::put("", firmware), ConfigChange::put("acme", extension)];
    let by_operator = |(change, seq): (ConfigChange, u64)| Proposal {
        principal: tandem_state::Principal::Token("ops".into()),
        ..node_proposal(1, seq, Command::Configure { changes: vec![change] })
    };
    changes.into_iter().zip(950..).map(by_operator).collect()
}

/// A statement's lines enter the books of a named account, and staff classify one of them again.
fn bank() -> Vec<Proposal> {
    use tandem_state::TenantId;
    use tandem_state::billing::Day;
    use tandem_state::billing::money::Money;
    use tandem_state::commerce::Action;
    use tandem_state::commerce::bank::*;
    let (name, currency, date) = (|| "main".to_owned(), || "GBP".to_owned(), || "1970-01-01".to_owned());
    let credit = BankCredit {
        date: date(),
        value_date: date(),
        amount: Money(5_000_000),
        currency: currency(),
        ..Default::default()
    };
    let line = NewTransfer { number: 1, credit, may_be_duplicate: true, ..NewTransfer::default() };
    let part = StatementPart {
        account: AccountChoice { name: name(), currency: currency(), ..AccountChoice::default() },
        lines: vec![NewTransfer { is_outgoing: true, purpose: Some(Purpose::Fee), ..line.clone() }, line],
        unbooked: Vec::new(),
        balances: vec![(Day(0), Some(Money(9_000_000)))],
    };
    let account = BankAccount { name: name(), currency: currency(), ..BankAccount::default() };
    let named = Command::Configure { changes: vec![tandem_state::config::ConfigChange::put("", account)] };
    let actions = [
        BankAction::Statement(Box::new(part)),
        BankAction::Classify(date(), 1, Purpose::Duplicate, Decider::Ignored),
        BankAction::Unassign(date(), 1),
        BankAction::MarkReversed(date(), 1),
    ];
    let commands =
        [named].into_iter().chain(actions.map(|action| Action::Bank(TenantId::PROVIDER, action).into()));
    commands.zip(970..).map(|(command, seq)| node_proposal(1, seq, command)).collect()
}

/// A plan with all contract terms, a tax rule, and an account with terms of its own, which gives notice.
fn contracts() -> Vec<Proposal> {
    use serde_json::{from_value, json};
    use tandem_state::billing::{Day, Notice, NoticeGiver};
    use tandem_state::commerce::{Action, TenantAction};
    use tandem_state::config::{ConfigChange, Plan, RateDeck, TaxRule, Tenant};
    let deck: RateDeck = from_value(json!({"name": "terms", "currency": "GBP",
        "price_changes": [{"from": "1970-03-01T00:00:00Z", "percent": "5"}]}))
    .unwrap();
    let plan: Plan =
        from_value(json!({"name": "quarter", "currency": "GBP", "monthly": "20", "charged": "in_advance",
        "period_months": 3, "prices": [{"from": "1970-03-01", "monthly": "22"}], "minimum_months": 12,
        "notice_days": 30, "minute_bundles": [{"name": "eu", "minutes": 100, "per": "extension", "prefixes": ["+49"],
        "classes": ["mobile"]}]}))
        .unwrap();
    let tenant: Tenant =
        from_value(json!({"name": "bound", "domain": "bound.example", "currency": "GBP", "account": {
        "rate_deck": "terms", "plans": ["quarter"], "prices": [{"plan": "quarter", "per_extension": "2"}],
        "discounts": [{"percent": "10", "on": ["plan"], "from": "1970-01-01", "until": "1970-12-31"}],
        "minimum_terms": [{"plan": "quarter", "until": "1970-06-30"}]}}))
        .unwrap();
    let swiss: tandem_state::config::CountryNumbers =
        from_value(json!({"country": "41", "emergency": ["1414"], "free": ["140"]})).unwrap();
    let rule: TaxRule =
        from_value(json!({"name": "texas", "title": "Sales", "place": "US-TX", "postcodes": ["78"],
        "rates": [{"from": "1970-01-01", "percent": "5"}], "on": ["calls"], "on_taxes": ["USF"]}))
        .unwrap();
    let recorder: tandem_state::config::Recorder = from_value(json!({"name": "archive", "srtp": true,
        "uri": "sips:srs@recorder.example", "extensions": ["101"], "dids": ["+441134960100"]}))
    .unwrap();
    let changes = vec![
        ConfigChange::put("acme", recorder),
        ConfigChange::put("", deck),
        ConfigChange::put("", plan),
        ConfigChange::put("", rule),
        ConfigChange::put("", swiss),
        ConfigChange::tenant(tenant),
    ];
    let (by, charge, text) = (NoticeGiver::Provider, "5".parse().unwrap(), "Early".to_owned());
    let notice = Notice { by, given: Day(0), last_day: Day(40), charge, text, reason: "moves".into() };
    let give = TenantAction::GiveNotice(Box::new(notice));
    let of_tenant = |action| Action::Tenant(tandem_state::TenantId(3), action).into();
    let commands = [
        Command::Configure { changes },
        of_tenant(give.clone()),
        of_tenant(TenantAction::WithdrawNotice(by)),
        of_tenant(give),
    ];
    commands.into_iter().zip(980..).map(|(command, seq)| node_proposal(1, seq, command)).collect()
}

/// A screening rule with a list, a lookup server, a screened call, and an erasure that a legal hold defers.
fn duties() -> Vec<Proposal> {
    use serde_json::{from_value, json};
    use tandem_state::calls::Provenance;
    use tandem_state::config::{ConfigChange, LegalHold, ScreeningRule, ScreeningVersion, Trunk, User};
    use tandem_state::warrants::{Warrant, WarrantAction};
    let rule = |name: &str, action: &str| -> ScreeningRule {
        from_value(json!({"name": name, "action": action, "numbers": ["+449*"], "except": ["+4490*"], "invalid": true,
            "unassigned": true, "trunks": ["asking"], "redress": "help@example.com"}))
        .unwrap()
    };
    let trunk: Trunk = from_value(json!({"name": "asking", "proxy": "sip:192.0.2.77",
        "lookup": {"inbound": "sip:192.0.2.78", "outbound": "sip:192.0.2.79"}}))
    .unwrap();
    let since = ClusterTime(2_995);
    let id = ScreeningVersion::id_of("dno", since);
    let list =
        ScreeningVersion { id, rule: "dno".into(), since, entries: 2, file: tandem_state::FileHash([9; 32]) };
    let hold: LegalHold = from_value(json!({"name": "case", "number": "+447700900123", "tenant": "acme",
        "minimum_age": "730d", "reference": "Order 1"}))
    .unwrap();
    let officer: User = from_value(json!({"email": "law@example.com", "role": "compliance"})).unwrap();
    let mut changes = vec![ConfigChange::put("", trunk)];
    let rules = [("dno", "block"), ("abroad", "withhold"), ("trial", "report")];
    changes.extend(rules.map(|(name, action)| ConfigChange::put("", rule(name, action))));
    changes.extend([
        ConfigChange::put("", list),
        ConfigChange::put("", hold),
        ConfigChange::put("", officer),
    ]);
    let mut screened = crate::sample_crm::missed_call(7_002);
    if let Command::RefuseCall { refused, .. } = &mut screened {
        refused.cause = tandem_state::Cause::Screened;
        refused.provenance = Some(Box::new(Provenance {
            call_id: "a1".into(),
            withheld_number: "+447700900123".into(),
            network_number: "+447700900124".into(),
            source: "192.0.2.77:5060".parse().ok(),
            did: "+442079460100".into(),
            screened_by: "dno".into(),
            presentation_number: "+447700900123".into(),
        }));
    }
    let warrant = Warrant {
        recorder: from_value(json!({"name": "order", "uri": "sip:192.0.2.80"})).unwrap(),
        number: "+447700900123".into(),
        reference: "Order 2".into(),
        until: ClusterTime(9_000_000),
        ..Warrant::default()
    };
    let commands = [
        Command::Configure { changes },
        screened,
        PrivacyAction::Erase(tandem_state::TenantId(1), "+447700900123".into()).into(),
        PrivacyAction::Settle(vec![99]).into(),
        PrivacyAction::Resume.into(),
        PrivacyAction::ExpireHeldBack(1).into(),
        WarrantAction::Put(warrant.clone()).into(),
        WarrantAction::Remove("order".into()).into(),
        WarrantAction::Put(warrant).into(),
        WarrantAction::Report("order".into(), "no answer".into()).into(),
    ];
    commands.into_iter().zip(1_100..).map(|(command, seq)| node_proposal(1, seq, command)).collect()
}

/// A gateway and an issuer that collect by direct debit, a signed mandate, and a collection with nothing to collect.
fn debits() -> Vec<Proposal> {
    use serde_json::{from_value, json};
    use tandem_state::TenantId;
    use tandem_state::commerce::debit::*;
    use tandem_state::commerce::{Action, TenantAction};
    use tandem_state::config::{ConfigChange, Issuer, PaymentGateway, RateDeck, Tenant};
    let gateway: PaymentGateway = from_value(json!({"name": "debit", "secret_key": "key", "currency": "EUR",
        "direct_debit": {"schemes": ["sepa"], "notice_days": 5}}))
    .unwrap();
    let issuer: Issuer =
        from_value(json!({"name": "gmbh", "address": ["GmbH"], "iban": "DE02120300000000202051",
        "sepa": {"creditor_id": "DE98ZZZ09999999999"}}))
        .unwrap();
    let deck: RateDeck = from_value(json!({"name": "euro", "currency": "EUR"})).unwrap();
    let tenant: Tenant = from_value(json!({"name": "debtor", "domain": "debtor.example", "currency": "EUR",
        "account": {"rate_deck": "euro", "invoices": {"issuer": "gmbh", "address": ["Debtor"]}}}))
    .unwrap();
    let changes = vec![
        ConfigChange::put("", gateway),
        ConfigChange::put("", issuer),
        ConfigChange::put("", deck),
        ConfigChange::tenant(tenant),
    ];
    let account = BankDetails { iban: "DE89370400440532013000".into(), ..BankDetails::default() };
    let signed =
        SignedMandate { reference: "D-1".into(), holder: "Debtor".into(), account, ..Default::default() };
    let commands = [
        Command::Configure { changes },
        Action::Tenant(TenantId(4), TenantAction::Debit(Box::new(DebitAction::EnterMandate(signed)))).into(),
        Action::Collection(TenantId::PROVIDER, CollectionAction::Create(CollectionRequest::default())).into(),
    ];
    commands.into_iter().zip(990..).map(|(command, seq)| node_proposal(1, seq, command)).collect()
}

/// A rota, an emergency paging group, a bell, notices of missed calls and a note on a call.
fn calendar() -> Vec<Proposal> {
    use serde_json::{from_value, json};
    use tandem_state::TenantId;
    use tandem_state::calls::repeats::Occurrence;
    use tandem_state::config::{Conference, ConfigChange, Number, Rota, ScheduledCall};
    use tandem_state::queues::QueueAction;
    use tandem_state::queues::log::{CallNote, QueueEntry, QueueRecord};
    let shift = json!({"to": "101", "hours": {"open": ["Sat-Sun 00:00-24:00"]}, "until": "2027-06-01T00:00"});
    let rota: Rota = from_value(json!({"name": "duty", "members": ["101", "+447700900123"],
        "starts": "2027-01-04T09:00", "shifts": [shift], "backups": 1, "overflow": {"mailbox": "101"}}))
    .unwrap();
    let room: Conference =
        from_value(json!({"name": "alarm", "pages": true, "emergency": true, "calls": ["101"]})).unwrap();
    let page: Number = from_value(json!({"number": "803", "to": {"room": "alarm"}})).unwrap();
    let did: Number = from_value(json!({"number": "+442079460803", "to": {"rota": "duty"},
        "missed_calls": {"emails": ["office@acme.example"]}}))
    .unwrap();
    let bell: ScheduledCall = from_value(
        json!({"id": "bell", "calls": "803", "by": "101", "repeats": {"times": ["Mon-Fri 08:55"]}}),
    )
    .unwrap();
    let changes = vec![
        ConfigChange::put("acme", rota),
        ConfigChange::put("acme", room),
        ConfigChange::put("acme", page),
        ConfigChange::put("acme", did),
        ConfigChange::put("acme", bell),
    ];
    let (tenant, at) = (TenantId(1), ClusterTime(2_996));
    let note = Box::new(CallNote { author: "101".into(), text: "Call again".into(), ..CallNote::default() });
    let commands = [
        Command::Configure { changes },
        IntegrationAction::Repeat(Occurrence { tenant, id: "bell".into(), at }).into(),
        QueueAction::Archive(vec![QueueRecord {
            tenant,
            at,
            agent: "101".into(),
            entry: QueueEntry::Note(note),
        }])
        .of(tenant),
    ];
    commands.into_iter().zip(1_300..).map(|(command, seq)| node_proposal(1, seq, command)).collect()
}

/// A change of many customers that waits for its day, and one that is applied and undone.
fn many_customers() -> Vec<Proposal> {
    use serde_json::{from_value, json};
    use tandem_state::TenantId;
    use tandem_state::billing::Day;
    use tandem_state::commerce::Action;
    use tandem_state::commerce::bulk::ChangeRequest;
    let change = |set, start| {
        let (set, message) = (from_value(set).unwrap(), "Hello".to_owned());
        let request = ChangeRequest { set, replaces: None, start, notify: true, message };
        Command::from(Action::ChangeCustomers(TenantId::PROVIDER, vec![TenantId(3)], Box::new(request)))
    };
    let limits = json!({"plans": [], "limits": {"calls": 5, "storage_mb": null}, "credit_limit": "9",
        "spend_limits": {"daily": "2"}});
    let commands = [
        change(limits, None),
        // An ID follows the clock.
        Action::UndoCustomerChange(TenantId::PROVIDER, 2_997).into(),
        change(json!({"rate_deck": "terms", "limits": {"registrations": 7}}), Some(Day(30))),
    ];
    commands.into_iter().zip(1_200..).map(|(command, seq)| node_proposal(1, seq, command)).collect()
}

/// An announcement, and its e-mail to a tenant.
fn announcement() -> Vec<Proposal> {
    use serde_json::{from_value, json};
    use tandem_state::TenantId;
    use tandem_state::commerce::Action;
    use tandem_state::config::{Announcement, ConfigChange, MailRelay, User, UserRole};
    let relay =
        json!({"name": "notices", "server": "smtp://mail.example:25", "from": "noc@provider.example"});
    let works = json!({"name": "works", "title": "Maintenance", "text": "Brief.", "starts": "2028-04-02T02:00:00Z",
        "ends": "2028-04-02T04:00:00Z", "banner_days": 3, "direct_only": true, "admins_only": true, "mail": true});
    let admin = User { email: "noc@customer.example".into(), role: UserRole::TenantAdmin, ..User::default() };
    let changes = vec![
        ConfigChange::put("bound", admin),
        ConfigChange::put("", from_value::<MailRelay>(relay).unwrap()),
        ConfigChange::put("", from_value::<Announcement>(works).unwrap()),
    ];
    let commands = [Command::Configure { changes }, Action::Review(vec![TenantId(3)]).into()];
    commands.into_iter().zip(1_210..).map(|(command, seq)| node_proposal(1, seq, command)).collect()
}

fn commands() -> Vec<Command> {
    let test = |action| IntegrationAction::TrunkTest("carrier".into(), Box::new(action)).into();
    let order = TestOrder { did: "+442079460199".into(), ..TestOrder::default() };
    let report = TestAction::Report { run: 1, checks: Vec::new(), spent: Default::default(), step: None };
    vec![PrivacyAction::ExpireImports.into(), measured_call(), test(TestAction::Begin(order)), test(report)]
}

pub(crate) fn entries() -> Vec<Batch> {
    let at = |stamp, proposals| Batch { stamp: ClusterTime(stamp), proposals };
    let one = |(command, seq): (Command, u64)| at(2_000 + seq, vec![node_proposal(1, seq, command)]);
    let own = commands().into_iter().zip(7..).map(one).chain([
        at(2_900, call_centre()),
        at(2_950, phones()),
        at(2_970, bank()),
        at(2_980, contracts()),
        at(2_990, debits()),
        at(2_995, duties()),
        at(2_996, calendar()),
        at(2_997, many_customers()),
        at(2_998, announcement()),
    ]);
    [genesis(), at(2_000, raise())].into_iter().chain(own).collect()
}
