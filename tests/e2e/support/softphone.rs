//! A real softphone behind a [WAN link](super::wan_link), which a test operates as a user would. Each phone plays its
//! own tone. A test observes the phone's audio, and its SIP messages on the link.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, SystemTime};

use super::demo::{Account, Demo};
use super::tone::{self, Recording};
use super::wan_link::{Site, WanLink, python};
use super::{baresip, eventually, linphone, pjsua};

/// Allows for several retransmissions on a satellite link.
const TIMEOUT: Duration = Duration::from_secs(40);
/// The tones of the phones at the three nodes.
const TONES: [f64; 3] = [500.0, 700.0, 1_100.0];
/// The number of samples that one check of the audio covers: 250 ms.
const WINDOW: usize = 2_000;
const WAV_HEADER_BYTES: usize = 44;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Make {
    /// pjsua2 with PCMA.
    Pjsua,
    /// baresip with PCMA. Debian's version has no command for an attended transfer.
    Baresip,
    /// Linphone with only this codec.
    Linphone(&'static str),
}

pub struct Softphone {
    pub account: Account,
    pub make: Make,
    hertz: f64,
    dir: PathBuf,
    child: Child,
}

impl Softphone {
    /// Starts a phone that registers at `node`.
    pub fn start(demo: &Demo, make: Make, node: u8, link: WanLink) -> Softphone {
        Softphone::start_at(demo, make, node, link.site(demo), |_| {})
    }

    /// Like `start`. `configure` may change the files in the phone's folder first.
    pub fn start_at(demo: &Demo, make: Make, node: u8, site: Site, configure: fn(&Path)) -> Softphone {
        Softphone::start_with(demo, (make, demo.account()), (node, "udp"), site, configure)
    }

    /// Like `start`, over `udp` or `tls`. The link shows no SIP messages of TLS.
    pub fn start_over(demo: &Demo, make: Make, (node, transport): (u8, &str), link: WanLink) -> Softphone {
        Softphone::start_with(demo, (make, demo.account()), (node, transport), link.site(demo), |_| {})
    }

    /// Like `start_at`, with this account.
    pub fn start_as(
        demo: &Demo,
        phone: (Make, Account),
        node: u8,
        site: Site,
        configure: fn(&Path),
    ) -> Softphone {
        Softphone::start_with(demo, phone, (node, "udp"), site, configure)
    }

    fn start_with(
        demo: &Demo,
        (make, account): (Make, Account),
        (node, transport): (u8, &str),
        site: Site,
        configure: fn(&Path),
    ) -> Softphone {
        let mut server = demo.sip(node);
        let mut proxy = server.to_string();
        if transport == "tls" {
            server.set_port(5061);
            proxy = format!("{server};transport=tls");
        }
        let hertz = TONES[usize::from(node) - 1];
        tone::write(&site.dir.join("tone.wav"), hertz, 120);
        let program = match make {
            Make::Pjsua => pjsua::command_line(&site, &account, &proxy),
            Make::Baresip => baresip::prepare(&site, &account, server, transport),
            Make::Linphone(codec) => linphone::prepare(&site.dir, &account, &proxy, codec),
        };
        configure(&site.dir);
        let log = std::fs::File::create(site.dir.join("log")).expect("a log");
        let child = Command::new(python())
            .args(site.arguments)
            .args(program)
            .current_dir(&site.dir)
            .env("HOME", &site.dir)
            .stdin(Stdio::piped())
            .stdout(log.try_clone().expect("a log"))
            .stderr(log)
            .spawn()
            .expect("Python is installed: tests/tools/python.sh");
        let phone = Softphone { account, make, hertz, dir: site.dir, child };
        if matches!(make, Make::Linphone(_)) {
            linphone::USE_FILES.into_iter().for_each(|command| phone.send(command));
        }
        phone
    }

    fn send(&self, command: &str) {
        let mut input = self.child.stdin.as_ref().expect("a pipe");
        input.write_all(format!("{command}\n").as_bytes()).expect("the phone is running");
    }

    /// Sends the command, given in the words of pjsua.py, baresip and Linphone.
    fn command(&self, [pjsua, baresip, linphone]: [&str; 3], number: Option<&str>) {
        let verb = match self.make {
            Make::Pjsua => pjsua,
            Make::Baresip => baresip,
            Make::Linphone(_) => linphone,
        };
        match number {
            Some(number) => self.send(&format!("{verb} sip:{number}@{}", self.account.domain)),
            None => self.send(verb),
        }
    }

    pub fn dial(&self, number: &str) {
        self.command(["dial", "/dial", "call"], Some(number));
    }

    /// Dials, and waits until the phone reports the ringing. baresip has no such report.
    #[track_caller]
    pub fn dial_until_ringing(&self, number: &str) {
        let count = || self.read("log").matches(" ringing.").count();
        let before = count();
        self.dial(number);
        self.wait("reports the ringing", || (count() > before).then_some(()));
    }

    /// Answers the call that rings as a result of `cause`.
    #[track_caller]
    pub fn answer_after(&self, cause: impl FnOnce()) {
        self.rings_after(cause);
        self.answer();
    }

    pub fn answer(&self) {
        self.command(["answer", "/accept", "answer"], None);
    }

    #[track_caller]
    pub fn rings_after(&self, cause: impl FnOnce()) {
        let from = self.messages().len();
        cause();
        self.await_message(from, "sent SIP/2.0 180", "");
    }

    #[track_caller]
    pub fn hold(&self) {
        let from = self.messages().len();
        self.command(["hold", "/hold", "pause"], None);
        let accepted = self.await_message(from, "received SIP/2.0 200", "a=recvonly");
        self.await_message(accepted, "sent ACK", "");
    }

    pub fn resume(&self) {
        self.command(["resume", "/resume", "resume"], None);
    }

    pub fn transfer_to(&self, number: &str) {
        self.command(["transfer", "/transfer", "transfer"], Some(number));
    }

    /// Transfers the held call to the consultation call.
    pub fn join_calls(&self) {
        match self.make {
            Make::Linphone(_) => self.send(&linphone::join_command(&self.read("log"))),
            Make::Pjsua => self.send("join"),
            Make::Baresip => panic!("baresip cannot make an attended transfer"),
        }
    }

    pub fn hang_up(&self) {
        self.command(["hang-up", "/hangup", "terminate"], None);
    }

    /// The SIP messages so far. Each starts with `sent ` or `received `.
    pub fn messages(&self) -> Vec<String> {
        let log = self.read("sip.log");
        log.split("\n== ").filter_map(|entry| Some(entry.split_once(' ')?.1.to_owned())).collect()
    }

    /// Waits for a message at index `from` or later that has this start and contains `text`. Returns its index.
    #[track_caller]
    pub fn await_message(&self, from: usize, start: &str, text: &str) -> usize {
        let is_wanted = |message: &String| message.starts_with(start) && message.contains(text);
        let position = || self.messages().iter().skip(from).position(is_wanted);
        from + self.wait(&format!("{start} {text}"), position)
    }

    /// Waits until each answered call has had its BYE.
    #[track_caller]
    pub fn await_idle(&self) {
        self.wait("has no call", || {
            let messages = self.messages();
            let answered = call_ids(&messages, "SIP/2.0 200 ", " INVITE\r\n");
            let is_over = answered.is_subset(&call_ids(&messages, "BYE ", ""));
            (is_over && !self.reports_a_call()).then_some(())
        });
    }

    /// Linphone refuses to dial until it has handled the BYE, which can be well after the BYE's arrival.
    fn reports_a_call(&self) -> bool {
        let log = self.read("log");
        let ids = |events: &[&str]| -> Vec<&str> {
            let lines = log.lines().filter(|line| events.iter().any(|event| line.contains(event)));
            lines.filter_map(|line| Some(line.rsplit_once("Call ")?.1.split_once(" with ")?.0)).collect()
        };
        let ended = ids(&[" ended (", " error."]);
        matches!(self.make, Make::Linphone(_)) && ids(&[" connected."]).iter().any(|id| !ended.contains(id))
    }

    #[track_caller]
    pub fn await_tone_of(&self, other: &Softphone) {
        let what = format!("hears {}", other.account.number);
        self.await_audio(&what, |audio| audio.energy_share(other.hertz) > 0.5);
    }

    /// Starts to watch for gaps in the tone of `other`. The returned function gives the longest so far, including one
    /// that still lasts. It judges by the packets that reach the phone, and for PJSIP also by what the phone plays.
    pub fn watch_gaps(&self, other: &Softphone) -> impl Fn() -> Duration {
        let now = || SystemTime::UNIX_EPOCH.elapsed().expect("a clock").as_secs_f64();
        let hertz = other.hertz;
        let played = move || match self.make {
            Make::Pjsua => pjsua::frames_with(&self.dir, hertz),
            Make::Baresip | Make::Linphone(_) => Vec::new(),
        };
        let (began, frames_before) = (now(), played().len());
        move || {
            let (until, log) = (now(), self.read("audible.log"));
            let arrivals = log.lines().filter_map(|line| line.parse().ok()).filter(|at| *at > began);
            let times: Vec<f64> = [began].into_iter().chain(arrivals).chain([until]).collect();
            let on_link = times.windows(2).map(|pair| pair[1] - pair[0]).fold(0.0, f64::max);
            Duration::from_secs_f64(on_link).max(pjsua::longest_gap(&played()[frames_before..]))
        }
    }

    /// Waits for audio that is not the tone of `former`.
    #[track_caller]
    pub fn await_music_instead_of(&self, former: &Softphone) {
        let is_music =
            |audio: &Recording| audio.seconds_of_audio() > 0.125 && audio.energy_share(former.hertz) < 0.05;
        self.await_audio("hears music", is_music);
    }

    /// Waits for a matching window of audio that the phone records from now on.
    #[track_caller]
    fn await_audio(&self, what: &str, is_wanted: impl Fn(&Recording) -> bool) {
        let mut start = self.recording().0;
        self.wait(what, || {
            let (length, latest) = self.recording();
            // Linphone may start its file again.
            start = start.min(length);
            (length >= start + WINDOW && is_wanted(&latest)).then_some(())
        });
    }

    /// The number of recorded samples, and the last window of them.
    fn recording(&self) -> (usize, Recording) {
        // baresip stops recording at the first hold, so the link records for it.
        let file = if self.make == Make::Baresip { "link.wav" } else { "heard.wav" };
        let bytes = std::fs::read(self.dir.join(file)).unwrap_or_default();
        let (pairs, _) = bytes.get(WAV_HEADER_BYTES..).unwrap_or_default().as_chunks::<2>();
        let latest = pairs[pairs.len().saturating_sub(WINDOW)..].iter().map(|pair| i16::from_le_bytes(*pair));
        (pairs.len(), Recording { rate: 8_000, samples: latest.collect() })
    }

    fn read(&self, file: &str) -> String {
        String::from_utf8_lossy(&std::fs::read(self.dir.join(file)).unwrap_or_default()).into_owned()
    }

    #[track_caller]
    fn wait<T>(&self, what: &str, check: impl FnMut() -> Option<T>) -> T {
        let what = format!("{:?} {}: {what}; see {}", self.make, self.account.number, self.dir.display());
        eventually(TIMEOUT, &what, check)
    }
}

impl Drop for Softphone {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The Call-IDs of the messages in either direction that have this start and contain `text`.
fn call_ids<'a>(messages: &'a [String], start: &str, text: &str) -> BTreeSet<&'a str> {
    messages
        .iter()
        .filter_map(|message| Some(message.split_once(' ')?.1))
        .filter(|message| message.starts_with(start) && message.contains(text))
        .filter_map(|message| message.lines().find_map(|line| line.strip_prefix("Call-ID: ")))
        .collect()
}
