//! A speech server for tests: see `tests/e2e/integrations/speech_server/server.py`.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};

use super::baresip::Baresip;
use super::demo::{Account, ChildGuard, Demo};
use super::mails::MailServer;
use super::{SOON, eventually, scratch};

pub struct SpeechServer {
    url: String,
    folder: PathBuf,
    _process: ChildGuard,
}

fn sources() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/e2e/integrations/speech_server")
}

impl SpeechServer {
    /// A server that speaks and transcribes tones. `name` names its scratch directory.
    pub fn with_tones(name: &str) -> SpeechServer {
        SpeechServer::start(name, Path::new("/usr/bin/python3"), "", SOON * 2)
    }

    /// A server with Whisper and Piper. The first start installs and downloads them.
    pub fn with_models(name: &str) -> SpeechServer {
        let environment = Path::new(env!("CARGO_TARGET_TMPDIR")).join("../speech");
        let script = r#"cmp -s "$1" "$2/requirements.txt" || { python3 -m venv --clear "$2" &&
            "$2/bin/pip" install --quiet --no-compile --disable-pip-version-check -r "$1" && cp "$1" "$2/"; }"#;
        let mut install = Command::new("sh");
        install.args(["-c", script, "sh"]).arg(sources().join("requirements.txt")).arg(&environment);
        assert!(install.status().expect("a shell").success(), "cannot install faster-whisper and Piper");
        let models = environment.join("whisper").display().to_string();
        SpeechServer::start(name, &environment.join("bin/python"), &models, Duration::from_secs(600))
    }

    fn start(name: &str, python: &Path, models: &str, patience: Duration) -> SpeechServer {
        let folder = scratch(name);
        let [script, output] = [&sources().join("server.py"), &folder].map(|path| path.display().to_string());
        let process =
            ChildGuard::start(python, &["-B", &script, &output, models], Stdio::null(), Stdio::inherit());
        let port: u16 = eventually(patience, "the speech server listens", || {
            std::fs::read_to_string(folder.join("port")).ok()?.strip_suffix('\n')?.parse().ok()
        });
        SpeechServer { url: format!("http://127.0.0.1:{port}/v1"), folder, _process: process }
    }

    /// Makes this server acme's service `local`, and sends the voicemail of `mailbox` to `mails`. The number 600 leads
    /// to a flow with these steps, which starts at `start`.
    pub fn serve(&self, demo: &Demo, (mailbox, mails): (&Account, &MailServer), steps: &Value) {
        demo.apply(&json!({
            "speech_services": [self.resource("30s", "5m")],
            "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", mails.port),
                "from": "voicemail@provider.example"}],
            "tenants": [{"name": "acme", "speech": {"service": "local", "voicemail": true, "recordings": true},
                "extensions": [{"number": mailbox.number, "email": "ann@acme.example"}],
                "numbers": [{"number": "600", "to": {"flow": "speech"}}],
                "flows": [{"name": "speech", "start": "start", "steps": steps}]}],
        }));
        demo.await_applied();
    }

    pub fn resource(&self, say_timeout: &str, mail_wait: &str) -> Value {
        json!({"name": "local", "url": self.url, "api_key": "sk-test", "say_timeout": say_timeout,
            "mail_wait": mail_wait})
    }

    /// The fields of the requests to `speech` or to `transcriptions`, in order.
    pub fn requests(&self, operation: &str) -> Vec<Value> {
        let log = std::fs::read_to_string(self.folder.join("requests")).unwrap_or_default();
        let requests = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        requests.filter(|one| one.get("path") == Some(&format!("/v1/audio/{operation}").into())).collect()
    }

    /// Turns the fault `hang` or `garbage` on or off.
    pub fn set_fault(&self, fault: &str, is_on: bool) {
        let file = self.folder.join(fault);
        if is_on { std::fs::write(file, "") } else { std::fs::remove_file(file) }.expect("the fault's file");
    }
}

/// Hangs up once the caller has been connected for this long. Tandem accepts baresip's audio after three seconds.
pub fn hang_up_after(caller: &Baresip, seconds: f64) {
    eventually(SOON * 6, "the call's length", || {
        caller.received_audio().filter(|heard| heard.seconds() >= seconds)
    });
    caller.hang_up();
}

/// Waits for the first item of acme's `messages` or `recordings` to have a transcript in this state.
#[track_caller]
pub fn await_transcript(demo: &Demo, node: u8, list: &str, status: &str) -> Value {
    eventually(Duration::from_secs(120), &format!("a transcript that is {status}"), || {
        let first = demo.items(node, &format!("/v1/tenants/acme/{list}")).into_iter().next();
        first.filter(|one| one.pointer("/transcript/status") == Some(&status.into()))
    })
}

/// The decoded text of the first mail that arrives.
#[track_caller]
pub fn await_mail_text(server: &MailServer) -> String {
    eventually(Duration::from_secs(60), "the mail", || {
        server.mails().into_iter().find(|mail| mail.trim_end().ends_with("--"))
    });
    let script = "import email, email.policy, sys; \
        print(email.message_from_file(open(sys.argv[1]), policy=email.policy.default).get_body().get_content())";
    let output =
        Command::new("/usr/bin/python3").args(["-c", script]).arg(server.folder.join("1.eml")).output();
    String::from_utf8_lossy(&output.expect("Python").stdout).into_owned()
}
