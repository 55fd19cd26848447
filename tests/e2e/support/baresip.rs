//! baresip as a softphone with real audio: it plays a tone from a file and records what it receives. It runs headless,
//! controlled over TCP by JSON in netstrings.

use super::demo::Account;
use super::wan_link::Site;
use super::{SOON, eventually, scratch, tone};
use std::io::{Read as _, Write as _};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

const SIP_PORT: u16 = 5060;

pub struct Baresip {
    child: Child,
    dir: PathBuf,
    control: SocketAddr,
}

impl Baresip {
    /// Starts a phone at `host` that registers at `server` over UDP, answers automatically and plays the tone.
    pub fn start(account: &Account, host: Ipv4Addr, server: SocketAddrV4, hertz: f64) -> Baresip {
        Baresip::start_over("udp", account, host, server, hertz)
    }

    /// Like `start`, with only this codec, in baresip's notation.
    pub fn start_with_codec(
        codec: &str,
        account: &Account,
        host: Ipv4Addr,
        server: SocketAddrV4,
        hertz: f64,
    ) -> Baresip {
        Baresip::start_with((SocketAddr::from((host, SIP_PORT)), "udp", codec), account, server.into(), hertz)
    }

    /// Like `start`, over this transport.
    pub fn start_over(
        transport: &str,
        account: &Account,
        host: Ipv4Addr,
        server: SocketAddrV4,
        hertz: f64,
    ) -> Baresip {
        Baresip::start_at(SocketAddr::from((host, SIP_PORT)), transport, account, server.into(), hertz)
    }

    /// Like `start_over`, on the socket address `at`. Phones on one host must be ten ports apart.
    pub fn start_at(
        at: SocketAddr,
        transport: &str,
        account: &Account,
        server: SocketAddr,
        hertz: f64,
    ) -> Baresip {
        Baresip::start_with((at, transport, "PCMU/8000/1"), account, server, hertz)
    }

    /// Like `start`, in any address family, and run by the command line `launcher`, such as one that makes a namespace.
    pub fn start_by(
        launcher: &[&str],
        account: &Account,
        (host, server): (IpAddr, IpAddr),
        hertz: f64,
    ) -> Baresip {
        let line =
            registered_account(account, SocketAddr::new(server, SIP_PORT), ("udp", "PCMU/8000/1"), "auto");
        Baresip::run_by(launcher, SocketAddr::new(host, SIP_PORT), (8000, 1), &line, "", hertz)
    }

    /// Like `start`, for a phone that finds its server by the account's domain, and registers every 30 seconds.
    pub fn start_by_dns(account: &Account, host: Ipv4Addr, name_server: Ipv4Addr, hertz: f64) -> Baresip {
        let Account { number, domain, password, .. } = account;
        let line = format!(
            "<sip:{number}@{domain}>;auth_pass={password};regint=30;answermode=auto;audio_codecs=PCMA/8000/1\n"
        );
        let dns = format!("dns_server\t\t{name_server}:53\n");
        Baresip::run(SocketAddr::from((host, SIP_PORT)), (8000, 1), &line, &dns, hertz)
    }

    /// Starts an unregistered PSTN party with this number and codec. Given a file with a certificate and key, it
    /// listens for TLS one port above `at` and requires SRTP.
    pub fn start_pstn(
        at: SocketAddr,
        (number, codec): (&str, &str),
        certificate: Option<&Path>,
        hertz: f64,
    ) -> Baresip {
        let (srtp, extra_config) = match certificate {
            None => ("", String::new()),
            Some(file) => (
                ";mediaenc=srtp-mand",
                format!("module\t\t\tsrtp.so\nsip_certificate\t\t{}\n", file.display()),
            ),
        };
        let transport = if certificate.is_some() { "tls" } else { "udp" };
        let account_line = format!(
            "<sip:{number}@{};transport={transport}>;regint=0;answermode=auto{srtp};audio_codecs={codec}/8000/1\n",
            at.ip()
        );
        Baresip::run(at, (8000, 1), &account_line, &extra_config, hertz)
    }

    fn start_with(
        (at, transport, codec): (SocketAddr, &str, &str),
        account: &Account,
        server: SocketAddr,
        hertz: f64,
    ) -> Baresip {
        // The source file must match the codec's sample rate and channel count.
        let first = codec.split(',').next().unwrap_or(codec);
        let mut audio_format = first.split('/').skip(1).map(|part| part.parse().expect("a number"));
        let audio_format = (
            audio_format.next().unwrap_or(8000),
            audio_format.next().and_then(|channels| channels.try_into().ok()).unwrap_or(1),
        );
        let account_line = registered_account(account, server, (transport, codec), "auto");
        Baresip::run(at, audio_format, &account_line, "", hertz)
    }

    /// Starts baresip with `account_line` as its `accounts` file, and `extra_config` appended to its `config`.
    fn run(
        at: SocketAddr,
        audio_format: (u32, u16),
        account_line: &str,
        extra_config: &str,
        hertz: f64,
    ) -> Baresip {
        Baresip::run_by(&[], at, audio_format, account_line, extra_config, hertz)
    }

    fn run_by(
        launcher: &[&str],
        at: SocketAddr,
        audio_format: (u32, u16),
        account_line: &str,
        extra_config: &str,
        hertz: f64,
    ) -> Baresip {
        let dir = scratch(&format!("baresip-{}", at.to_string().replace(['.', ':', '[', ']'], "-")));
        tone::write_with_format(&dir.join("tone.wav"), hertz, 60, audio_format);
        let control = SocketAddr::new(at.ip(), at.port() - 600);
        std::fs::write(dir.join("config"), config(at, control, &dir) + extra_config)
            .expect("baresip's config");
        std::fs::write(dir.join("accounts"), account_line).expect("baresip's account");
        std::fs::write(dir.join("contacts"), "").expect("baresip's contacts");
        let log = std::fs::File::create(dir.join("baresip.log")).expect("a log");
        let mut words = launcher.iter().chain(&["baresip"]);
        let child = Command::new(words.next().expect("a program"))
            .args(words)
            .arg("-f")
            .arg(&dir)
            .current_dir(&dir)
            .stdin(Stdio::null())
            .stdout(log.try_clone().expect("a log"))
            .stderr(log)
            .spawn()
            .expect("baresip is installed: tests/tools/phones.sh");
        let phone = Baresip { child, dir, control };
        eventually(SOON, "baresip's control port", || phone.connect());
        phone
    }

    fn connect(&self) -> Option<TcpStream> {
        TcpStream::connect_timeout(&self.control, Duration::from_millis(200)).ok()
    }

    /// Sends a control command. The reply is discarded, but appears in the log.
    pub fn command(&self, command: &str, parameters: &str) {
        let mut stream = self.connect().expect("baresip's control port");
        let json = serde_json::json!({ "command": command, "params": parameters, "token": "t" }).to_string();
        write!(stream, "{}:{json},", json.len()).expect("baresip takes a command");
        stream.set_read_timeout(Some(Duration::from_secs(2))).expect("a timeout");
        let mut reply = [0_u8; 4096];
        let _ = stream.read(&mut reply);
    }

    /// Calls an extension.
    pub fn dial(&self, to: &Account) {
        self.command("dial", &format!("sip:{}@{}", to.number, to.domain));
    }

    /// Sends a signal, such as `-STOP`, to the process.
    pub fn signal(&self, name: &str) {
        let status = Command::new("kill").arg(name).arg(self.child.id().to_string()).status().expect("kill");
        assert!(status.success(), "kill {name}");
    }

    /// Sends a MESSAGE. baresip writes only to its current contact, which it reads when it loads the module.
    pub fn send_message(&self, to: &Account, text: &str) {
        let contact = format!("<sip:{}@{}>\n", to.number, to.domain);
        std::fs::write(self.dir.join("contacts"), contact).expect("baresip's contacts");
        self.command("insmod", "contact.so");
        self.command("message", text);
    }

    pub fn hang_up(&self) {
        self.command("hangup", "");
    }

    /// Replaces the tone with a WAV file of the same format, from the next call on.
    pub fn replace_audio(&self, wav: &[u8]) {
        std::fs::write(self.dir.join("tone.wav"), wav).expect("baresip's audio");
    }

    /// Replaces the tone of the next G.711 calls. baresip hangs up at the end of its tone, which lasts a minute.
    pub fn lengthen_tone(&self, hertz: f64, seconds: usize) {
        tone::write(&self.dir.join("tone.wav"), hertz, seconds);
    }

    /// The audio received so far.
    pub fn received_audio(&self) -> Option<tone::Recording> {
        let files = std::fs::read_dir(&self.dir).ok()?.flatten().map(|entry| entry.path());
        let mut recordings: Vec<PathBuf> =
            files.filter(|path| path.to_string_lossy().ends_with("-dec.wav")).collect();
        recordings.sort();
        tone::read(recordings.last()?)
    }

    pub fn log(&self) -> String {
        std::fs::read_to_string(self.dir.join("baresip.log")).unwrap_or_default()
    }
}

impl Drop for Baresip {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Configures a [softphone](super::softphone) that reads commands from its standard input. Returns its command line.
pub(super) fn prepare(site: &Site, account: &Account, server: SocketAddrV4, transport: &str) -> Vec<String> {
    let at = SocketAddr::new(site.host.parse().expect("an address"), SIP_PORT);
    let config = config(at, SocketAddr::new(at.ip(), SIP_PORT - 600), &site.dir) + "module\t\t\tstdio.so\n";
    let account = registered_account(account, server.into(), (transport, "PCMA/8000/1"), "manual");
    for (file, text) in [("config", config), ("accounts", account), ("contacts", String::new())] {
        std::fs::write(site.dir.join(file), text).expect("baresip's files");
    }
    vec!["baresip".into(), "-f".into(), site.dir.display().to_string()]
}

/// The line of the `accounts` file for an extension.
fn registered_account(
    account: &Account,
    server: SocketAddr,
    (transport, codec): (&str, &str),
    answer_mode: &str,
) -> String {
    let Account { number, domain, password, .. } = account;
    format!(
        "<sip:{number}@{domain}>;auth_user={number};auth_pass={password};outbound=\"sip:{server};\
         transport={transport}\";regint=60;answermode={answer_mode};audio_codecs={codec}\n"
    )
}

fn config(at: SocketAddr, control: SocketAddr, dir: &Path) -> String {
    let modules =
        ["/usr/lib/baresip/modules", "/usr/lib64/baresip/modules", "/usr/local/lib/baresip/modules"];
    let modules = modules.iter().find(|path| Path::new(path).is_dir()).unwrap_or(&modules[0]);
    let dir = dir.display();
    let first = 10_000 + (at.port() - SIP_PORT) * 100;
    let (host, last) = (at.ip(), first + 999);
    format!(
        "poll_method\t\tepoll\nsip_listen\t\t{at}\nnet_interface\t\t{host}\n\
         audio_source\t\taufile,{dir}/tone.wav\naudio_player\t\taubridge,unheard\naudio_alert\t\taubridge,unheard\n\
         audio_buffer\t\t20-160\nrtp_ports\t\t{first}-{last}\nrtp_stats\t\tno\njitter_buffer_type\tfixed\n\
         module_path\t\t{modules}\nmodule\t\t\tg711.so\nmodule\t\t\tg722.so\nmodule\t\t\topus.so\n\
         module\t\t\taufile.so\nmodule\t\t\taubridge.so\nmodule\t\t\tsndfile.so\n\
         snd_path\t\t{dir}\nmodule_tmp\t\tuuid.so\nmodule_tmp\t\taccount.so\nmodule_app\t\tmenu.so\n\
         module_app\t\tctrl_tcp.so\n\
         ctrl_tcp_listen\t\t{control}\n"
    )
}
