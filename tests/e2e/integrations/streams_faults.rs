//! Streams when their node or their bot fails, over TLS, and with Pipecat as the bot.

use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::json;

use crate::integrations::streams::{
    SECRET, await_last_error, configure, expect_at_desk, hang_up_as_twilio_bot,
};
use crate::support::bot::{Bot, FlowCall};
use crate::support::demo::{ChildGuard, Demo};
use crate::support::phone::Phone;
use crate::support::{SOON, eventually, scratch, subnet, timing};

#[test]
fn a_bot_and_a_listener_resume_within_two_seconds_of_their_nodes_death() {
    let demo = Demo::start();
    let (bot, listener) = (Bot::start(&demo), Bot::start(&demo));
    configure(&demo, &bot.url, &demo.account().number);
    let (mut caller, before) = (FlowCall::begin(&demo, "700"), bot.next_session());
    let start = before.first("start");
    let id = start["callSid"].as_str().expect("an ID");
    let (path, body) = (format!("/v1/tenants/acme/calls/{id}/streams"), json!({"url": listener.url}));
    assert_eq!(demo.request(1, "POST", &path, &body.to_string()).expect("the node answers").0, 201);
    let _listening = listener.next_session();

    let killed = Instant::now();
    demo.kill(1);
    caller.phone.set_server(demo.sip(2));
    caller.voice.redirect(&caller.phone.accept_takeover_reinvite(&caller.call));
    let (after, listening) = (bot.next_session(), listener.next_session());
    for session in [&after, &listening] {
        assert!(session.connected - killed < timing::limit(Duration::from_secs(2)));
        let resumed = session.first("start");
        assert_eq!(
            (&resumed["callSid"], &resumed["customParameters"]["resumed"]),
            (&start["callSid"], &json!("true"))
        );
        session.await_audio("inbound", |frame| frame == [FlowCall::OCTET; 160]);
    }
    assert_eq!(hang_up_as_twilio_bot(&demo, id, SECRET), 409, "the broken session's hang-up ends nothing");
    after.say(0x31, 25);
    caller.voice.await_hearing(0x31);
    listening.await_audio("outbound", |frame| frame == [0x31; 160]);
    after.close();
    caller.await_bye();
    eventually(SOON, "one CDR for each stream", || {
        (demo.cdrs(2, &caller.phone.account, "stream").len() == 2).then_some(())
    });
}

#[test]
fn a_bot_that_dies_hangs_or_is_down_sends_the_caller_to_the_fallback() {
    let demo = Demo::start();
    let (bot, mut desk) = (Bot::start(&demo), Phone::registered(&demo, &demo.account(), 1));
    configure(&demo, &bot.url, &desk.account.number);
    let mut caller = FlowCall::begin(&demo, "700");
    drop(bot.next_session());
    expect_at_desk(&mut caller, &mut desk);
    await_last_error(&demo, "was lost");

    let mute = TcpListener::bind((demo.host(), 0)).expect("an address");
    configure(&demo, &format!("ws://{}", mute.local_addr().expect("an address")), &desk.account.number);
    expect_at_desk(&mut FlowCall::begin(&demo, "700"), &mut desk);
    await_last_error(&demo, "did not answer within 5 s");

    let url = format!("ws://{}/frozen", mute.local_addr().expect("an address"));
    drop(mute.accept());
    configure(&demo, &url, &desk.account.number);
    let mut caller = FlowCall::begin(&demo, "700");
    let _frozen = tungstenite::accept(mute.accept().expect("a connection").0).expect("a handshake");
    let mut taken = desk.incoming_within(2 * SOON).expect("the desk rings");
    desk.answer(&mut taken, 486, "Busy Here");
    caller.await_bye();
    await_last_error(&demo, "stopped responding");
}

#[test]
fn a_wss_bot_needs_a_certificate_that_the_node_trusts() {
    let (net, trusted) = (subnet(), scratch("stream-ca").join("ca.pem"));
    let hosts: Vec<String> = (1..=254).map(|host| format!("127.0.{net}.{host}")).collect();
    let [known, untrusted] =
        [(); 2].map(|()| rcgen::generate_simple_self_signed(hosts.clone()).expect("a certificate"));
    std::fs::write(&trusted, known.cert.pem()).expect("the CA file");
    let demo = Demo::start_new_with_env(net, &vec![format!("SSL_CERT_FILE={}", trusted.display())]);
    let mut desk = Phone::registered(&demo, &demo.account(), 1);
    let [known, untrusted] = [known, untrusted].map(|made| {
        let key = PrivatePkcs8KeyDer::from(made.signing_key.serialize_der()).into();
        let config = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
        let config = config.with_safe_default_protocol_versions().expect("versions").with_no_client_auth();
        let config = Arc::new(config.with_single_cert(vec![made.cert.der().clone()], key).expect("a key"));
        Bot::start_with(&demo, "wss", move |tcp| {
            StreamOwned::new(ServerConnection::new(Arc::clone(&config)).expect("a session"), tcp)
        })
    });
    configure(&demo, &untrusted.url, &desk.account.number);
    expect_at_desk(&mut FlowCall::begin(&demo, "700"), &mut desk);
    await_last_error(&demo, "TLS failed");

    configure(&demo, &known.url, &desk.account.number);
    let (caller, session) = (FlowCall::begin(&demo, "700"), known.next_session());
    session.await_audio("inbound", |frame| frame == [FlowCall::OCTET; 160]);
    session.say(0x31, 25);
    caller.voice.await_hearing(0x31);
}

/// Installs Pipecat unless it is there, and returns its Python.
fn install_pipecat(folder: &Path) -> PathBuf {
    let environment = Path::new(env!("CARGO_TARGET_TMPDIR")).join("../pipecat");
    let script = r#"cmp -s "$1" "$2/requirements.txt" || { python3 -m venv --clear "$2" &&
        "$2/bin/pip" install --quiet --no-compile --disable-pip-version-check -r "$1" && cp "$1" "$2/"; }"#;
    let status = Command::new("sh")
        .args(["-c", script, "sh"])
        .arg(folder.join("requirements.txt"))
        .arg(&environment)
        .status();
    assert!(status.expect("a shell").success(), "cannot install Pipecat");
    environment.join("bin/python")
}

#[test]
fn pipecat_echoes_the_caller_transfers_and_hangs_up() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/e2e/integrations/pipecat");
    let (python, demo) = (install_pipecat(&folder), Demo::start());
    let (host, mut desk) = (demo.host(), Phone::registered(&demo, &demo.account(), 1));
    let log = std::fs::File::create(scratch("pipecat").join("log")).expect("a log");
    let (script, api) =
        (folder.join("bot.py").display().to_string(), format!("http://{}:8080", demo.sip(2).ip()));
    let arguments = [script.as_str(), &host.to_string(), &api, SECRET, &desk.account.number];
    let _bot = ChildGuard::start(&python, &arguments, log.try_clone().expect("a log").into(), log.into());
    eventually(12 * SOON, "Pipecat listens", || TcpStream::connect((host, 8765)).ok());
    configure(&demo, &format!("ws://{host}:8765/ws"), &demo.account().number);

    let mut caller = FlowCall::begin(&demo, "700");
    caller.voice.await_hearing(FlowCall::OCTET);
    caller.phone.send_dtmf(&mut caller.call, '0');
    expect_at_desk(&mut caller, &mut desk);

    let (events, mut caller) = (demo.all_events(1), FlowCall::begin(&demo, "700"));
    caller.voice.await_hearing(FlowCall::OCTET);
    caller.phone.send_dtmf(&mut caller.call, '#');
    caller.await_bye();
    eventually(SOON, "Pipecat has hung up through Twilio's route", || {
        events
            .received()
            .into_iter()
            .find(|event| event["event"] == "stream.stopped" && event["cause"] == "hangup")
    });
}
