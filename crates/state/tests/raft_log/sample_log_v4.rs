//! The sample log of state machine version 4. It fills every table and resource type of the integrations.

use serde_json::{Value, json};
use tandem_state::config::*;
use tandem_state::messaging::chat::{ChatAction, ConversationKey, SendChat};
use tandem_state::speech;
use tandem_state::{Batch, ClusterTime, Command, NodeRecord, Proposal, TenantId};
use tandem_state::{Counterpart, IntegrationAction};

use crate::sample_log::{genesis, node, node_proposal, renew};

const ACME: TenantId = TenantId(1);

pub(crate) fn put<T: ResourceTable>(tenant: &str, resource: Value) -> Command {
    let change = ConfigChange::put(tenant, serde_json::from_value::<T>(resource).unwrap());
    Command::Configure { changes: vec![change] }
}

fn raise() -> Vec<Proposal> {
    let upgraded = |id| Command::NodeStarted { node: NodeRecord { apply_version: 4, ..node(id) } };
    let started = (1..=3).map(|id| node_proposal(id, 5, upgraded(id)));
    started.chain([node_proposal(1, 6, Command::RaiseApplyVersion { to: 4 }), renew(1, 2)]).collect()
}

/// A call whose caller is muted, hears a prompt, and has failed to move to a mobile.
fn controlled_call() -> Command {
    use tandem_state::calls::{LegControl, MoveKind, MoveOutcome, PartyMove, Playback};
    let (kind, outcome) = (MoveKind::Handover, MoveOutcome::Failed(tandem_state::Cause::Busy));
    let control = LegControl {
        is_muted: true,
        playback: Some(Playback { prompt: "welcome".into(), repeats: true }),
        last_move: Some(PartyMove { count: 1, kind, to: "+447700900101".into(), outcome }),
        ..LegControl::default()
    };
    let mut command = crate::sample_log::create(42, None);
    if let Command::CreateCall { call, .. } = &mut command {
        call.change.legs = vec![tandem_state::LegRecord {
            control: Some(Box::new(control)),
            ..crate::sample_log::leg(421, 42)
        }];
    }
    command
}

fn push_registration() -> Command {
    use tandem_state::push::{PushAction, PushAddress};
    use tandem_state::{BindingKey, Flow, NewBinding, NodeId, Transport};
    let (local, remote) = ("192.0.2.1:443".parse().unwrap(), "192.0.2.9:50000".parse().unwrap());
    let binding = NewBinding {
        tenant: ACME,
        number: "101".into(),
        key: BindingKey::Instance("urn:uuid:1".into(), 1),
        contact: "sip:a@phone.invalid;transport=ws".into(),
        flow: Flow { node: NodeId(1), transport: Transport::Wss, local, remote, connection: 7 },
        path: Vec::new(),
        call_id: "push".into(),
        cseq: 1,
        q_milli: 1_000,
        user_agent: "Tandem console".into(),
        expires: ClusterTime(90_000),
        device: String::new(),
        uses_sha256: false,
        granted_s: 0,
        session: String::new(),
        login: String::new(),
        behind: None,
    };
    let address =
        PushAddress { service: "web".into(), token: "https://push.example/1".into(), keys: "a.b".into() };
    PushAction::Register(Box::new(binding), address).into()
}

fn sms_gateway() -> Command {
    put::<SmsGateway>(
        "",
        json!({"name": "smsc", "url": "smpp://smsc.example:2775", "account": "a", "secret": "b"}),
    )
}

fn sms_did() -> Command {
    let sms = json!({"extensions": ["101"]});
    put::<Number>("acme", json!({"number": "+447700900001", "to": {"extension": "101"}, "sms": sms}))
}

/// An outbound message, the first part of an inbound one, and a receipt without a message.
fn sms_traffic(which: usize) -> Command {
    use tandem_state::sms::*;
    let [gateway, did, remote, word] = ["smsc", "+447700900001", "+447700900002", "hello"].map(str::to_owned);
    let concatenation = Some(Concatenation { reference: 7, total: 2, number: 1 });
    match which {
        0 => SmsAction::Send(NewSms { tenant: ACME, did, remote, text: word, extension: "101".into() }),
        1 => {
            let text = word.encode_utf16().collect();
            SmsAction::Receive(InboundSms {
                gateway,
                did,
                remote,
                text,
                concatenation,
                fingerprint: word,
                session: 1,
            })
        }
        _ => SmsAction::Receipt(Receipt {
            gateway,
            reference: word,
            message: None,
            result: ReceiptResult::Delivered,
        }),
    }
    .into()
}

fn commands() -> Vec<Command> {
    vec![
        put::<Callflow>("acme", json!({"name": "bye", "start": "bye", "steps": {"bye": {"hangup": {}}}})),
        IntegrationAction::NoteError(Counterpart::of::<Callflow>(ACME, "bye"), "no answer".into()).into(),
        put::<ChatGroup>("acme", json!({"name": "sales", "title": "Sales", "members": ["101", "102"]})),
        ChatAction::Send(SendChat {
            tenant: ACME,
            from: "101".into(),
            conversation: ConversationKey::Group("sales".into()),
            text: "Hello".into(),
            original: None,
        })
        .into(),
        put::<Webhook>(
            "acme",
            json!({"name": "crm", "url": "https://crm.example/in", "secret": "0123456789abcdef"}),
        ),
        put::<Callflow>("acme", json!({"name": "hooked", "start": "bye", "steps": {"bye": {"hangup": {}}}})),
        IntegrationAction::Webhook(tandem_state::webhook::WebhookAction {
            owner: ACME,
            name: "crm".into(),
            change: tandem_state::webhook::WebhookChange::Tested(Default::default()),
        })
        .into(),
        put::<IdentityProvider>(
            "acme",
            json!({"name": "sso", "issuer": "https://id.example", "client_id": "tandem", "domains": ["acme.example"],
                "default_role": "user"}),
        ),
        IntegrationAction::Identity(tandem_state::identity::IdentityAction {
            owner: ACME,
            provider: "sso".into(),
            email: "sso@acme.example".into(),
            subject: Some("4711".into()),
            name: "Sam".into(),
        })
        .into(),
        controlled_call(),
        tandem_state::streams::StreamAction::Fork(
            tandem_state::CallId(42),
            serde_json::from_value(json!({"url": "wss://listener.example", "format": "pcm16"})).unwrap(),
        )
        .into(),
        put::<PushService>("", json!({"name": "web", "private_key": "key"})),
        push_registration(),
        put::<MicrosoftApp>(
            "acme",
            json!({"name": "m", "directory_id": "d", "client_id": "c", "client_secret": "s"}),
        ),
        put::<Trunk>(
            "",
            json!({"name": "teams", "proxy": "sips:teams.example", "preset": "teams",
            "teams": {"fqdn": "sbc.example", "tenant": "acme"}}),
        ),
        put::<SpeechService>(
            "",
            json!({"name": "local", "url": "http://speech.example/v1", "api_key": "sk-1"}),
        ),
        put::<SystemPrompt>("", json!({"name": "es.welcome", "hash": "07".repeat(32)})),
        put::<Tenant>(
            "",
            json!({"name": "globex", "domain": "globex.example", "currency": "GBP", "language": "es",
            "speech": {"service": "local", "recordings": true}}),
        ),
        put::<Callflow>(
            "globex",
            json!({"name": "hi", "start": "a", "steps": {"a": {"say": {"speak": "Hola."}}}}),
        ),
        put::<Recording>("globex", json!({"id": "done"})),
        put::<Recording>("globex", json!({"id": "waits"})),
        IntegrationAction::Speech(speech::SpeechAction::Finish(
            speech::AudioKey::new(TenantId(2), speech::AudioKind::Recording, "done"),
            speech::Transcript { file: Some(tandem_state::FileHash([8; 32])), ..Default::default() },
        ))
        .into(),
        sms_gateway(),
        sms_did(),
        sms_traffic(0),
        sms_traffic(1),
        sms_traffic(2),
        put::<StreamToken>("acme", json!({"name": "bot", "secret": "0123456789abcdef"})),
        put::<Callflow>(
            "acme",
            json!({"name": "bot", "start": "bot", "steps": {"bot": {"stream": {"url": "wss://bot.example", "token": "bot"}}}}),
        ),
        put::<CrmTemplate>(
            "",
            json!({"name": "desk", "log": [{"method": "POST", "json": {"id": "{{call_id}}"}}]}),
        ),
        put::<Crm>("acme", json!({"name": "sales", "template": "desk", "secrets": {"key": "k"}})),
        put::<Contact>("acme", json!({"id": "dana", "name": "Dana", "numbers": [{"number": "+4930123"}]})),
        crate::sample_crm::missed_call(4_201),
        crate::sample_crm::missed_call(4_202),
        crate::sample_crm::announced(4_202),
        crate::sample_crm::logged(4_201),
        crate::sample_crm::named(4_202),
        put::<tandem_state::config::VoicemailMessage>("acme", json!({"id": "new", "extension": "101"})),
        put::<ObjectStore>(
            "",
            json!({"name": "s3", "url": "https://s3.example", "bucket": "audio", "access_key_id": "id",
                "secret_access_key": "key", "backup_interval": "1d", "backup_passphrase": "a long passphrase"}),
        ),
        IntegrationAction::ObjectStore(
            "s3".into(),
            tandem_state::object_store::ObjectStoreAction::Upload(vec![Default::default()]),
        )
        .into(),
        line_test(0),
        line_test(1),
        line_test(2),
        put::<tandem_state::config::StirShaken>(
            "",
            json!({"name": "us", "sign_trunks": ["teams"], "certificate": "certificate", "private_key": "key",
            "public_url": "https://voice.example", "verify_trunks": ["teams"], "trusted_roots": "roots"}),
        ),
        put::<tandem_state::config::DeniedPhone>(
            "",
            json!({"name": "old", "model": "Yealink T46S", "firmware_max": "66.85", "reason": "Echo"}),
        ),
        tandem_state::IntegrationAction::QualityReport(
            ACME,
            Box::new(tandem_state::phones::PhoneReport {
                extension: "101".into(),
                sip_call_id: "a@192.0.2.9".into(),
                codec: "PCMA".into(),
                metrics: tandem_state::phones::PhoneMetrics { mos_lq_x100: Some(410), ..Default::default() },
            }),
        )
        .into(),
        put::<Retention>("", json!({"name": "cdrs", "keep": "1s", "allow_short": true})),
        crate::sample_privacy::erase(),
        crate::sample_privacy::report(),
        crate::sample_privacy::expire(),
        put::<tandem_state::config::HepCollector>(
            "",
            json!({"name": "homer", "address": "homer.example", "transport": "tcp", "password": "key", "agent_id": 7}),
        ),
        put::<CdrFeed>(
            "",
            json!({"name": "warehouse", "url": "postgres://tandem@db.example", "table": "cdrs"}),
        ),
        crate::sample_faults::call_with_fault(7_201),
        // more commands
    ]
}

/// The commands that create a line test, start a run and store its first sample.
fn line_test(nth: usize) -> Command {
    use tandem_state::line_test::{Direction, LineTest, LineTestAction, Run, Sample};
    let (id, run) = ("link".to_owned(), "run".to_owned());
    let link =
        LineTest { name: "Bakery".into(), calls: 5, expires: ClusterTime(u64::MAX), ..LineTest::default() };
    let up = Direction { packets: 490, lost: 10, jitter_us: 2_000, mos_x100: 420 };
    let sample = Sample { calls: 1, duration_ms: 10_000, up, down: up, ..Sample::default() };
    Command::from(match nth {
        0 => LineTestAction::Create(id, LineTest { owner: TenantId::PROVIDER, ..link }),
        1 => LineTestAction::Start(id, Run { id: run, calls_max: 5, ..Run::default() }),
        _ => LineTestAction::Measure { id, run, sample, interrupted_ms: 0, is_last: false },
    })
}

pub(crate) fn entries() -> Vec<Batch> {
    let at = |stamp, proposals| Batch { stamp: ClusterTime(stamp), proposals };
    let one = |(command, seq): (Command, u64)| at(2_000 + seq, vec![node_proposal(1, seq, command)]);
    [genesis(), at(2_000, raise())].into_iter().chain(commands().into_iter().zip(7..).map(one)).collect()
}
