//! A real PJSIP phone (pjsua2), 30 ms away from the nodes. For tests in [a namespace](super::namespace).

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::demo::{Account, ChildGuard, Demo};
use super::tone;
use super::wan_link::{Site, WanLink, python, script};

/// Samples in 20 ms.
const FRAME: usize = 160;

pub struct Pjsua {
    dir: PathBuf,
    _process: ChildGuard,
}

impl Pjsua {
    /// Registers at a node and plays a tone in each call. It calls `callee` if given, and otherwise answers.
    pub fn start(demo: &Demo, account: &Account, node: u8, hertz: f64, callee: Option<&str>) -> Pjsua {
        let site = WanLink::DIRECT.site(demo);
        tone::write(&site.dir.join("tone.wav"), hertz, 60);
        let dial = callee.map(|number| format!("dial sip:{number}@{}", account.domain));
        let (phone, command) = (
            command_line(&site, account, &demo.sip(node).to_string()),
            dial.as_deref().unwrap_or("auto-answer"),
        );
        let arguments: Vec<&str> =
            site.arguments.iter().chain(&phone).map(String::as_str).chain([command]).collect();
        let dir = site.dir.clone();
        let log = std::fs::File::create(dir.join("log")).expect("a log");
        let out = log.try_clone().expect("a log");
        Pjsua { _process: ChildGuard::start(&python(), &arguments, out.into(), log.into()), dir }
    }

    /// For each 20 ms frame that the phone has played so far, whether it contained this tone.
    pub fn frames_with(&self, hertz: f64) -> Vec<bool> {
        frames_with(&self.dir, hertz)
    }

    pub fn log(&self) -> String {
        std::fs::read_to_string(self.dir.join("log")).unwrap_or_default()
    }
}

/// Like [`Pjsua::frames_with`], for the phone in this folder.
pub fn frames_with(dir: &Path, hertz: f64) -> Vec<bool> {
    // The header's lengths are written only when the recording ends.
    let bytes = std::fs::read(dir.join("heard.wav")).unwrap_or_default();
    let (samples, _) = bytes.get(44..).unwrap_or_default().as_chunks();
    let samples: Vec<f64> = samples.iter().map(|pair| i16::from_le_bytes(*pair).into()).collect();
    let has_tone = |frame: &[f64]| {
        let step = std::f64::consts::TAU * hertz / 8_000.0;
        let part = |wave: fn(f64) -> f64| {
            (0..).zip(frame).map(|(at, x)| x * wave(step * f64::from(at))).sum::<f64>()
        };
        part(f64::sin).hypot(part(f64::cos)) / (FRAME / 2) as f64 > 1_000.0
    };
    samples.chunks_exact(FRAME).map(has_tone).collect()
}

/// The command line of a phone at this site.
pub(super) fn command_line(site: &Site, account: &Account, server: &str) -> Vec<String> {
    vec![
        python().display().to_string(),
        script("pjsua.py"),
        site.host.clone(),
        server.to_owned(),
        format!("{}@{}", account.number, account.domain),
        account.password.clone(),
        site.dir.display().to_string(),
    ]
}

/// The longest run of frames without the tone.
pub fn longest_gap(frames: &[bool]) -> Duration {
    let longest = frames.split(|has_tone| *has_tone).map(<[bool]>::len).max().unwrap_or(0);
    Duration::from_millis(20 * longest as u64)
}
