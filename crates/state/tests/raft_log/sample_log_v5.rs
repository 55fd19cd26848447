//! A sample log for state machine version 5.

use serde_json::json;
use tandem_state::IntegrationAction;
use tandem_state::calls::{CallChange, Decision, DecisionKind, Timeline};
use tandem_state::config::conditional::{ConditionalChanges, StoredVersion};
use tandem_state::config::{
    Callflow, CdrFeed, ConfigChange, Crm, DefaultShare, Extension, Kind, Location, MailRelay, Number,
    NumberTarget, RateDeck, Tenant, Token, Trunk, Webhook,
};
use tandem_state::cursors::{Advance, Progress, Reached};
use tandem_state::emergency::EmergencyCall;
use tandem_state::emergency::registration::{AddressRegistration, RegistrationStage};
use tandem_state::nodes::clock::TimeStep;
use tandem_state::outbox::{Skipped, SkippedAction, SkippedItem, Task, TaskReport, TaskResult};
use tandem_state::outcome::StoredResponse;
use tandem_state::trash::TrashAction;
use tandem_state::{
    Batch, CallId, Cause, ClusterTime, Command, Counterpart, NodeRecord, Principal, Proposal, State, TenantId,
};

use crate::sample_crm::missed_call;
use crate::sample_log::{create, genesis, node, node_proposal, renew};
use crate::sample_log_v4::put;

fn raise() -> Vec<Proposal> {
    let upgraded = |id| Command::NodeStarted { node: NodeRecord { apply_version: 5, ..node(id) } };
    let started = (1..=3).map(|id| node_proposal(id, 5, upgraded(id)));
    started.chain([node_proposal(1, 6, Command::RaiseApplyVersion { to: 5 }), renew(1, 2)]).collect()
}

fn location() -> Location {
    let address = json!({"name": "Acme Ltd", "street": "4 Park Row", "city": "Leeds", "country": "GB"});
    let location = json!({"name": "leeds", "callback": "+441134960700", "address": address,
        "networks": ["203.0.113.0/24"], "notify": ["security@acme.example"]});
    serde_json::from_value(location).unwrap()
}

fn callback() -> Number {
    Number { number: location().callback, to: NumberTarget::Extension("101".into()), ..Number::default() }
}

/// Refused if the location exists.
fn create_location(name: &str) -> Command {
    let expected = StoredVersion::of(&State::default(), Kind::Location, "acme", name);
    let location = Location { name: name.into(), networks: Vec::new(), ..location() };
    let changes = vec![ConfigChange::put("acme", location)];
    Command::ConfigureIf(Box::new(ConditionalChanges::new(expected, changes)))
}

fn commands() -> Vec<Command> {
    vec![
        Command::Time(TimeStep::Downtime(ClusterTime(900_000))),
        create(51, None),
        Command::Time(TimeStep::Set(ClusterTime(500_000))),
        Command::Configure { changes: vec![ConfigChange::put("acme", location())] },
        Command::Emergency(Box::new(EmergencyCall {
            tenant: TenantId(1),
            id: CallId(52),
            dialled: "999".into(),
            location: "leeds".into(),
            address: Some(location().address),
            failure: Some(Cause::Unreachable),
            ..EmergencyCall::default()
        })),
        Command::Configure { changes: vec![ConfigChange::put("acme", callback())] },
        Command::RegisterAddress(Box::new(AddressRegistration {
            tenant: TenantId(1),
            number: location().callback,
            address: location().address,
            stage: RegistrationStage::Registered,
            reference: "AD1".into(),
            ..AddressRegistration::default()
        })),
        put::<Tenant>(
            "acme",
            json!({"name": "acme", "domain": "acme.example", "currency": "GBP", "main_number": "+441134960700",
                "default_location": "leeds", "feature_codes": {"preset": "3cx", "codes": {"monitor": ""}},
                "blocklist": ["+44870*"], "caller_ids": {"1": "+441134960700"},
                "account_codes": {"required": true, "allowed": ["4711"]}}),
        ),
        put::<Extension>(
            "acme",
            json!({"number": "101", "location": "leeds", "dtmf_fallback": "inband",
                "password_digest": {"md5": "0".repeat(32), "sha256": "0".repeat(64)}}),
        ),
        put::<Trunk>(
            "",
            json!({"name": "psap", "proxy": "sip:psap.example", "emergency_location": "pidf_lo",
                "emergency_preferred": true, "follow_redirects": false, "dtmf_fallback": "inband"}),
        ),
        put::<MailRelay>(
            "",
            json!({"name": "main", "server": "smtp+tls://mail.example", "from": "a@provider.example", "oauth": {
                "username": "a@provider.example", "token_url": "https://login.example/token", "client_id": "tandem",
                "client_secret": "0123456789abcdef", "scope": "mail"}}),
        ),
        put::<Callflow>(
            "acme",
            json!({"name": "door", "start": "pin", "steps": {"bye": {"hangup": {}},
                "pin": {"menu": {"prompt": "welcome", "secret": true}, "then": {"4711": "bye"}}}}),
        ),
        put::<tandem_state::config::SharedMailbox>(
            "acme",
            json!({"number": "290", "pin": "258046", "members": ["101"], "emails": ["desk@acme.example"],
                "reception": "101", "remote_access": true}),
        ),
        put::<Number>("acme", json!({"number": "291", "to": {"mailbox": "290"}})),
        IntegrationAction::TryMailboxPin(Box::new(tandem_state::messaging::PinAttempt {
            tenant: TenantId(1),
            mailbox: "290".into(),
            is_external: true,
            is_correct: false,
        }))
        .into(),
        put::<tandem_state::config::InnerNetwork>(
            "",
            json!({"network": "10.20.0.0/16", "purpose": "tenants", "tenants": ["partner"]}),
        ),
        put::<tandem_state::config::ObjectStore>(
            "",
            json!({"name": "locked", "url": "https://s3.example", "bucket": "locked", "access_key_id": "id",
                "secret_access_key": "key", "files": "keep", "checksum": "crc64nvme"}),
        ),
        IntegrationAction::NoteRecovery.into(),
        create_location("york"),
        create_location("york"),
        Command::StoreResponse(StoredResponse { status: 201, body: r#"{"key_id":"7"}"#.into() }),
        Command::LockKey { is_held: true },
        put::<Tenant>(
            "acme",
            json!({"name": "acme", "domain": "acme.example", "currency": "GBP", "limits": {"customers_calls": 50},
                "shares": {"locations": 2, "tokens": 1}}),
        ),
        create_location("hull"),
        put::<Token>("acme", json!({"id": "displaced", "until": 90_000_000})),
        put::<Token>("acme", json!({"id": "expired", "until": 1})),
        Command::Tick,
        Command::OfferCalls { tenant: TenantId(1) },
    ]
}

/// The snapshot has a cursor of each kind.
fn deliveries() -> Vec<Command> {
    let advance = |of, to| Command::Advance(Box::new(Advance { of, to }));
    let cdr = |next| Reached::Cdr { next, call: Some(CallId(53)) };
    let secret = "0123456789abcdef01234567";
    vec![
        put::<CdrFeed>("", json!({"name": "billing", "url": "https://billing.example/in", "secret": secret})),
        put::<Webhook>("acme", json!({"name": "crm", "url": "https://crm.example/in", "secret": secret})),
        put::<Crm>("acme", json!({"name": "sales", "template": "odoo"})),
        missed_call(53),
        missed_call(54),
        advance(Counterpart::of::<CdrFeed>(TenantId::PROVIDER, "billing"), cdr(1)),
        advance(Counterpart::of::<CdrFeed>(TenantId::PROVIDER, "billing"), cdr(99)),
        advance(Counterpart::of::<Crm>(TenantId(1), "sales"), cdr(1)),
        advance(Counterpart::of::<Webhook>(TenantId(1), "crm"), Reached::Event(Progress::default())),
    ]
}

/// Two calls with a timeline. One ends, and the snapshot has the other.
fn timelines() -> Vec<Command> {
    let mut timeline = Timeline::of_dialled("+441134960700");
    timeline.note(3, Decision::at(DecisionKind::Schedule, "hours").with_result("open"));
    timeline.note(9, Decision::by(DecisionKind::Forward, "102").with_target("101").with_result("busy"));
    let forwarder = tandem_state::calls::Diversion {
        tenant: TenantId(1),
        extension: "102".into(),
        number: "+441134960700".into(),
        reason: tandem_state::calls::DiversionReason::Busy,
        is_private: true,
    };
    let trail =
        Some(Box::new(tandem_state::calls::Trail { diversions: vec![forwarder], ..Default::default() }));
    let (audio, xr) = (Some(tandem_state::StreamQuality { mos_x100: 439, loss_ppm: 1, jitter_us: 2 }), None);
    let media = vec![tandem_state::phones::PartyMedia { party: 811, audio, xr, has_fault: true }];
    let change = CallChange { timeline: timeline.for_change(), trail, media, ..CallChange::default() };
    let epoch = tandem_state::CallEpoch(1);
    vec![
        create(81, None),
        Command::EndCall { call: CallId(81), epoch, change: change.clone() },
        create(82, None),
        Command::Checkpoint { call: CallId(82), epoch, change },
    ]
}

/// The snapshot has a mail, a skipped item and its retry.
fn tasks() -> Vec<Command> {
    let report = |task, result| {
        Command::from(IntegrationAction::Task(Box::new(TaskReport { task, version: 0, result })))
    };
    let skip = |first| {
        let (receiver, item) =
            (Counterpart::of::<Crm>(TenantId(1), "sales"), SkippedItem::Cdrs { first, count: 1 });
        let skipped = Skipped { receiver, item, label: "35".into(), at: ClusterTime(0), error: "422".into() };
        Command::from(SkippedAction::Add(Box::new(skipped)))
    };
    vec![
        put::<tandem_state::config::VoicemailMessage>("acme", json!({"id": "mailed", "extension": "101"})),
        put::<tandem_state::config::Mail>("acme", json!({"message": "mailed", "to": "ann@acme.example"})),
        report(Task::Mail(TenantId(1), "mailed".into()), TaskResult::Pending("451".into())),
        skip(0),
        skip(1),
        SkippedAction::Retry(vec![1, 2]).into(),
        report(Task::Redelivery(TenantId(1), 1), TaskResult::GivenUp("400".into())),
        SkippedAction::Dismiss(vec![1]).into(),
    ]
}

/// A subscription with its source address, and a CDR that names a refused RTP source.
fn sources() -> Vec<Command> {
    let mut call = missed_call(83);
    if let Command::RefuseCall { refused, .. } = &mut call {
        refused.faults =
            vec![tandem_state::MediaFault::new(tandem_state::FaultFinding::UnsignalledSource, 3_220, 0)];
    }
    let subscription =
        json!({"id": "w1", "by": "101", "of": "101", "until": 90_000_000, "source": "198.51.100.7"});
    vec![put::<tandem_state::config::Subscription>("acme", subscription), call]
}

fn phones() -> Vec<Command> {
    use tandem_state::config::{Device, KeyProfile, PhoneOverride, Subscription};
    let keys = json!([{"type": "parking", "value": "1", "label": "Park", "module": 1}, {"type": "blank"}]);
    let device = json!({"mac": "001565000005", "vendor": "yealink", "model": "t54w", "secret": "0123456789abcdef",
        "lines": ["101"], "function_keys": keys, "key_profile": "desk", "expansion_modules": ["exp50"]});
    let settings = json!({"name": "ntp", "vendor": "yealink", "model": "t54w", "device": "001565000005",
        "settings": {"local_time.ntp_server1": "ntp.example"}});
    let keys_in_step =
        json!({"id": "w5", "by": "101", "of": "101", "until": 90_000_000, "package": "features"});
    vec![
        put::<KeyProfile>("acme", json!({"name": "desk", "display_name": "Desk", "keys": keys})),
        put::<Device>("acme", device),
        put::<PhoneOverride>("acme", settings),
        put::<Subscription>("acme", keys_in_step),
    ]
}

/// An operator's commands. The snapshot has the last entry, a tenant with an account, so later releases must read it.
fn deletions() -> Vec<Command> {
    let delete = |change| Command::Configure { changes: vec![change] };
    vec![
        put::<DefaultShare>(
            "",
            json!({"name": "trash_mb", "standard": 128, "probation": 8, "cluster": 1_024, "keep": "30d"}),
        ),
        delete(ConfigChange::remove::<Location>("acme", "york")),
        TrashAction::Restore(1).into(),
        delete(ConfigChange::remove::<Location>("acme", "york")),
        create_location("york"),
        TrashAction::Restore(2).into(),
        TrashAction::Purge(2).into(),
        put::<RateDeck>("", json!({"name": "trial", "currency": "GBP"})),
        put::<tandem_state::config::AreaCode>("", json!({"npa": "465", "state": "NY"})),
        put::<RateDeck>(
            "",
            json!({"name": "by-origin", "currency": "GBP", "rates": [{"prefix": "+1", "barred": true},
                {"prefix": "+1", "per_minute": "0.01", "name": "US", "origins": ["+1"],
                    "jurisdiction": "interstate"}]}),
        ),
        put::<Tenant>(
            "initech",
            json!({"name": "initech", "domain": "initech.example", "currency": "GBP",
                "account": {"rate_deck": "trial"}}),
        ),
        delete(ConfigChange::remove::<Tenant>("initech", "initech")),
        TrashAction::Restore(3).into(),
        delete(ConfigChange::remove::<Tenant>("initech", "initech")),
    ]
}

/// The snapshot has an invoice that covers ledger entries and is written off, and a period with an unbilled charge.
fn ledger() -> Vec<Command> {
    use tandem_state::billing::money::Money;
    use tandem_state::billing::{
        ChargeKind, InvoiceBackfill, InvoiceFiles, LedgerAction, MonthBill, PeriodBounds, TaxCategory, TaxSum,
    };
    use tandem_state::commerce::Action;
    use tandem_state::commerce::bank::{BankAction, BankCredit, NewTransfer, TransferPart};

    let (tenant, until) = (TenantId(3), ClusterTime(86_400_000));
    let invoiced_by = |issuer: &str| {
        let invoices = json!({"issuer": issuer, "pricing": "net", "taxes": [{"name": "State", "percent": "10",
            "on": ["one_time"]}], "surcharges": [{"name": "E911", "monthly": "1", "per": "number"}]});
        put::<Tenant>(
            "hooli",
            json!({"name": "hooli", "domain": "hooli.example", "currency": "GBP",
                "account": {"rate_deck": "ledger", "invoices": invoices}}),
        )
    };
    let issuer = |name: &str| {
        let issuer = json!({"name": name, "address": [name], "currency": "GBP", "series": {"prefix": name}});
        put::<tandem_state::config::Issuer>("", issuer)
    };
    let (booked, tax) = (Money(10_000_000), Money(1_000_000));
    let charge = || {
        let charge =
            LedgerAction::Charge { amount: booked, text: "Visit".into(), product: ChargeKind::OneTime };
        Command::from(Action::Ledger(tenant, charge))
    };
    let (name, category) = ("State".into(), TaxCategory::Standard);
    let taxes =
        vec![TaxSum { name, percent: Money(10_000_000), category, net: booked, tax, ..TaxSum::default() }];
    let files =
        Some(InvoiceFiles { number: "east00000001".into(), due: until, taxes, ..InvoiceFiles::default() });
    let bill =
        MonthBill { tenant, until, booked, added_tax: tax, total: Some(booked.plus(tax)), files, nth: 1 };
    let periods = vec![PeriodBounds {
        tenant,
        day_ends: until,
        month_ends: until,
        month_begins: ClusterTime(1),
        days: None,
    }];
    let write_off =
        LedgerAction::WriteOff { invoice: String::new(), amount: None, reason: "insolvent".into() };
    let bank = |action| Command::from(Action::Bank(TenantId::PROVIDER, action));
    let (date, currency) = (|| "1970-01-01".to_owned(), "GBP".to_owned());
    let credit =
        BankCredit { date: date(), value_date: date(), amount: tax, currency, ..BankCredit::default() };
    vec![
        put::<RateDeck>("", json!({"name": "ledger", "currency": "GBP"})),
        issuer("east"),
        issuer("west"),
        invoiced_by("east"),
        Command::OpenPeriods { periods },
        charge(),
        invoiced_by("west"),
        Action::BillMonths(vec![bill]).into(),
        Action::Ledger(tenant, write_off).into(),
        charge(),
        Action::BackfillInvoices(vec![InvoiceBackfill {
            invoice: "east00000001".into(),
            ..InvoiceBackfill::default()
        }])
        .into(),
        Action::AcknowledgeInvoiceFault("east00000001".into()).into(),
        bank(BankAction::Import(vec![NewTransfer { number: 1, credit, ..NewTransfer::default() }])),
        bank(BankAction::Ignore(date(), 1)),
        bank(BankAction::Assign(
            date(),
            1,
            vec![TransferPart { tenant, invoice: String::new(), amount: tax }],
        )),
    ]
}

fn names() -> Vec<Command> {
    use tandem_state::config::{Secret, User};

    let (language, recovery_codes) = (Some("de".into()), vec![Secret("0".repeat(64))]);
    let user = User { email: "jorg@names.example".into(), language, recovery_codes, ..User::default() };
    vec![
        put::<Tenant>(
            "names",
            json!({"name": "names", "domain": "names.example", "display_name": "Müller & Söhne"}),
        ),
        put::<tandem_state::config::Queue>("names", json!({"name": "desk", "display_name": "Front Desk"})),
        Command::Configure { changes: vec![ConfigChange::put("names", user)] },
    ]
}

fn ring_groups() -> Vec<Command> {
    use tandem_state::ring_groups::RingGroupAction::{Rotate, SetLogin};
    let members = json!([{"to": "101", "ring": "10s"}, {"to": "+447700900123", "confirm": true}]);
    let group = json!({"name": "front", "strategy": "rotating", "members": members, "timeout": "1m",
        "overflow": {"mailbox": "101"}, "caller_name_prefix": "Front: ", "alert_info": "Bellcore-dr2"});
    let logout = SetLogin { groups: vec!["front".into()], member: "101".into(), is_logged_in: false };
    vec![
        put::<tandem_state::config::RingGroup>("acme", group),
        put::<Number>(
            "acme",
            json!({"number": "640", "to": {"ring_group": "front"}, "caller_name_prefix": "A: "}),
        ),
        Command::RingGroup(TenantId(1), logout),
        Command::RingGroup(TenantId(1), Rotate { group: "front".into(), to: 1 }),
    ]
}

fn hours() -> Vec<Command> {
    use tandem_state::config::{HolidayList, NightMode};

    let mode = json!({"name": "main", "display_name": "Close early", "code": "*281", "auto_off": "07:00",
        "active": true, "until": "2027-01-04T07:00:00Z"});
    let list = json!({"name": "uk", "country": "GB", "region": "ENG", "except": ["Good Friday"],
        "days": [{"name": "Winter break", "date": "12-24", "until": "01-02"}]});
    let steps = json!({
        "who": {"caller": {"groups": {"staff": ["1*"]}}, "then": {"staff": "toggle", "other": "night"}},
        "toggle": {"set": {"night_mode": "main"}},
        "night": {"night_mode": {"name": "main"}, "then": {"inactive": "hours"}},
        "hours": {"schedule": {"open": ["Mon-Fri 09:00-17:00"], "holiday_lists": ["uk"]}},
    });
    vec![
        put::<Tenant>("hours", json!({"name": "hours", "domain": "hours.example"})),
        put::<NightMode>("hours", mode),
        put::<NightMode>("hours", json!({"name": "main", "code": "*282", "auto_off": "07:00"})),
        put::<HolidayList>("hours", list),
        put::<Callflow>("hours", json!({"name": "main", "start": "who", "steps": steps})),
    ]
}

fn ivr() -> Vec<Command> {
    let menu = json!({"menu": {"prompt": "welcome", "direct_dial": true}, "then": {"9": "names"}});
    let flow = json!({"name": "ivr", "start": "menu", "steps": {"menu": menu, "names": {"directory": {}}}});
    let changes = vec![
        ConfigChange::tenant(Tenant {
            name: "ivr".into(),
            domain: "ivr.example".into(),
            hold_music: Some("jazz".into()),
            ..Tenant::default()
        }),
        ConfigChange::put("ivr", serde_json::from_value::<Callflow>(flow).unwrap()),
        ConfigChange::put(
            "ivr",
            tandem_state::config::SmsOptOut { number: "+447700900123".into(), ..Default::default() },
        ),
    ];
    vec![Command::Configure { changes }]
}

fn cutover() -> Vec<Command> {
    use tandem_state::commerce::{Action, CutoverAction, TenantAction};

    let act = |action| Command::from(Action::Tenant(TenantId(3), TenantAction::Cutover(action)));
    let balance = CutoverAction::SetBalance(tandem_state::billing::money::Money(12_500_000));
    let report = CutoverAction::SetReport(tandem_state::FileHash([9; 32]));
    [CutoverAction::Stage, report, balance, CutoverAction::Activate].map(act).into()
}

fn logins() -> Vec<Command> {
    let tenant = json!({"name": "moved", "domain": "moved.example", "domain_aliases": ["198.51.100.7"],
        "shared_hosts": ["sip.provider.example"], "old_provisioning": {"username": "phones", "password": "old",
            "until": "2027-03-31T00:00:00Z", "hand_over": true}});
    let extension = json!({"number": "101",
        "logins": [{"username": "T2_101", "realm": "asterisk", "password_digest": {"md5": "1".repeat(32)}}]});
    vec![put::<Tenant>("moved", tenant), put::<Extension>("moved", extension)]
}

fn dialling() -> Vec<Command> {
    let tenant = json!({"name": "stark", "domain": "stark.example", "dial_rules": {"country": "44"},
        "outside_prefix": "9", "local_dialing": {"area_code": "20", "lengths": [8]}, "fallback_trunk": "stark-old",
        "outbound_rules": [{"match": "7XXX", "strip": 1, "prepend": "+442079460", "trunks": ["stark-old"]}]});
    let pbx = json!({"number": "700", "password_digest": {"md5": "0".repeat(32)},
        "pbx": {"networks": ["198.18.7.0/24"]}});
    vec![
        put::<Tenant>("stark", tenant),
        put::<Trunk>("", json!({"name": "stark-old", "proxy": "198.18.8.1", "tenant": "stark"})),
        put::<Extension>("stark", pbx),
    ]
}

fn import() -> Vec<Command> {
    use tandem_state::tenant_archive::{
        ArchiveHead, ArchiveId, ArchivedTenant, Birth, ImportAction, ImportStep, Section,
    };
    use tandem_state::trash::DeletedResource;
    use tandem_state::{ClusterId, FileHash};

    let (cluster, tenant, name) = (ClusterId(1), TenantId(7), "far".to_owned());
    let config = Tenant { name: name.clone(), domain: "far.example".into(), ..Tenant::default() };
    let row = tandem_encoding::encode(&(tenant, DeletedResource::Tenant(config.into())));
    let of = ArchiveId { cluster, tenant, position: 9 };
    let head = ArchiveHead {
        id: of,
        apply_version: 5,
        time: ClusterTime(1_000),
        tenants: vec![ArchivedTenant { id: tenant, name, birth: Birth { cluster, tenant } }],
        reseller: None,
        last_tenant: tenant,
        since: None,
    };
    let actions = [
        ImportAction::Begin { head, here: ClusterId(2), replaces: false },
        ImportAction::Rows(vec![(Section::RESOURCES, row)]),
        ImportAction::File(FileHash([8; 32])),
        ImportAction::Complete(1),
        ImportAction::Install,
    ];
    actions.map(|action| Command::from(ImportStep { of, action })).into()
}

/// A move that is frozen and undone, and one into this cluster that is withdrawn.
fn moves() -> Vec<Command> {
    use tandem_state::config::Secret;
    use tandem_state::moves::{ArrivalStep, DepartureStep, Destination, MoveAction, SipAddress};

    let (transport, address) = (tandem_state::Transport::Tls, "192.0.2.9:5061".parse().unwrap());
    let sip = vec![SipAddress { transport, address, host: "b.example".into() }];
    let [token, key] = ["token", "key"].map(|text| Secret(text.into()));
    let to = Destination { id: 7, url: "https://b.example".into(), token, key, sip };
    let step = |next| Command::from(MoveAction::Depart("leaver".into(), 7, next));
    vec![
        put::<Tenant>("leaver", json!({"name": "leaver", "domain": "leaver.example"})),
        MoveAction::Start("leaver".into(), to).into(),
        step(DepartureStep::Freeze),
        step(DepartureStep::NoteError("timeout".into())),
        step(DepartureStep::Cancel("timeout".into())),
        MoveAction::Arrive(8, ArrivalStep::Withdraw("comer".into())).into(),
    ]
}

/// A node's name and a tenant's, whose first order fails.
fn certificates() -> Vec<Command> {
    use tandem_state::certificates::{AcmeAccount, AcmeSettings, CertificateAction, IssuedCertificate};

    let (directory, owner, name) = ("https://ca.example", TenantId(1), "acme.example");
    let names = vec!["n1.example".to_owned()];
    let settings = AcmeSettings { directory: directory.into(), names, ..AcmeSettings::default() };
    let account = AcmeAccount { thumbprint: "thumb".into(), ..AcmeAccount::default() };
    let issued = IssuedCertificate { not_after: ClusterTime(9_000_000), ..IssuedCertificate::default() };
    let actions = [
        CertificateAction::Announce(tandem_state::NodeId(1), Some(settings)),
        CertificateAction::SetAccount(directory.into(), account),
        CertificateAction::Request(owner, name.into()),
        CertificateAction::Fail(owner, name.into(), "no address".into(), 60),
        CertificateAction::Renew(owner, name.into()),
        CertificateAction::Begin(owner, name.into()),
        CertificateAction::Store(owner, name.into(), issued),
    ];
    actions.map(Command::from).into()
}

fn repeated_drain() -> Command {
    Command::Drain { node: tandem_state::NodeId(1), on: true, reason: String::new(), is_repeat: true }
}

pub(crate) fn entries() -> Vec<Batch> {
    let at = |stamp, proposals| Batch { stamp: ClusterTime(stamp), proposals };
    let one = |(command, seq): (Command, u64)| at(2_000 + seq, vec![node_proposal(1, seq, command)]);
    let by_operator = |(command, seq): (Command, u64)| {
        at(
            2_000 + seq,
            vec![Proposal { principal: Principal::Token("ops".into()), ..node_proposal(1, seq, command) }],
        )
    };
    let by_node = commands()
        .into_iter()
        .chain(deliveries())
        .chain(tasks())
        .chain(timelines())
        .chain(sources())
        .chain(ring_groups())
        .chain(ledger())
        .chain(phones())
        .chain(names())
        .chain(hours())
        .chain(ivr())
        .chain(logins())
        .chain(cutover())
        .chain(import())
        .chain(moves())
        .zip(7..)
        .map(one);
    let commands = by_node.chain(deletions().into_iter().zip(200..).map(by_operator));
    [genesis(), at(2_000, raise())]
        .into_iter()
        .chain(commands)
        .chain(dialling().into_iter().zip(320..).map(one))
        .chain(certificates().into_iter().zip(930..).map(one))
        .chain([one((repeated_drain(), 950))])
        .collect()
}
