//! Runs one node as its systemd unit does: as an unprivileged user, with a config directory that root owns.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::support::demo::{ChildGuard, tandem};
use crate::support::subnet;
use crate::support::{SOON, eventually, is_root};

/// UID of Debian's `nobody`.
const NOBODY: u32 = 65_534;

/// The directories of an installed node: `etc` is read-only for it, `state` and `run` are its own.
struct Machine {
    dir: PathBuf,
    address: String,
}

impl Machine {
    fn new(net: u8) -> Machine {
        // Not in the build directory, whose parents may be inaccessible to other users.
        let dir = std::env::temp_dir().join(format!("tandem-service-{net}-{}", std::process::id()));
        let machine = Machine { dir, address: format!("127.0.{net}.1") };
        for folder in ["etc", "state", "run"] {
            fs::create_dir_all(machine.dir.join(folder)).expect("a folder");
        }
        fs::copy(tandem(), machine.dir.join("tandem")).expect("the program");
        fs::write(machine.config(), machine.config_text()).expect("a config");
        if is_root() {
            for own in ["state", "run"] {
                chown(machine.dir.join(own), Some(NOBODY), Some(NOBODY)).expect("an owner");
            }
        }
        fs::set_permissions(machine.dir.join("etc"), Permissions::from_mode(0o555)).expect("a mode");
        machine
    }

    fn config(&self) -> PathBuf {
        self.dir.join("etc/tandem.toml")
    }

    fn config_text(&self) -> String {
        let Machine { dir, address } = self;
        format!(
            "[node]\nname = \"n1\"\nsite = \"east\"\ndata = \"{}/state/data\"\n[cluster]\nlisten = \"{address}:7400\"\n\
             [sip]\nudp = [\"{address}:5060\"]\ntcp = [\"{address}:5060\"]\nadvertise = \"{address}\"\n\
             [rtp]\nlisten = \"{address}\"\n[api]\nlisten = \"{address}:8080\"\n",
            dir.display()
        )
    }

    /// The command line that runs `tandem` unprivileged, with these arguments and one environment setting.
    fn command_line(&self, arguments: &[&str], setting: &str) -> Vec<String> {
        let nobody = NOBODY.to_string();
        let user = ["setpriv", "--reuid", &nobody, "--regid", &nobody, "--clear-groups"];
        let user: &[&str] = if is_root() { &user } else { &[] };
        let (program, config) = (self.dir.join("tandem"), self.config());
        let program =
            ["env", "-u", "RUNTIME_DIRECTORY", setting, &program.to_string_lossy()].map(str::to_owned);
        let config = ["--config", &config.to_string_lossy()].map(str::to_owned);
        let owned = |argv: &[&str]| argv.iter().map(|argument| (*argument).to_owned()).collect::<Vec<_>>();
        [&owned(user)[..], &program, &owned(arguments), &config].concat()
    }

    fn run_node(&self, setting: &str) -> ChildGuard {
        let argv = self.command_line(&["node", "run"], setting);
        let argv: Vec<&str> = argv.iter().map(String::as_str).collect();
        let log = fs::File::create(self.dir.join("log")).expect("a log");
        ChildGuard::start(Path::new(argv[0]), &argv[1..], Stdio::null(), log.into())
    }

    fn log(&self) -> String {
        fs::read_to_string(self.dir.join("log")).unwrap_or_default()
    }

    #[track_caller]
    fn await_sip_ready(&self) {
        eventually(SOON * 2, "the node serves SIP", || {
            self.log().contains("phones are served").then_some(())
        });
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            let _ = fs::set_permissions(self.dir.join("etc"), Permissions::from_mode(0o755));
            let _ = fs::remove_dir_all(&self.dir);
        }
    }
}

#[test]
fn a_node_runs_unprivileged_with_a_read_only_config_directory() {
    let machine = Machine::new(subnet());
    let init = machine.command_line(&["cluster", "init"], "A=b");
    let init = Command::new(&init[0]).args(&init[1..]).output().expect("tandem runs");
    assert!(init.status.success(), "{}", String::from_utf8_lossy(&init.stderr));

    let run = machine.dir.join("run");
    let mut node = machine.run_node(&format!("RUNTIME_DIRECTORY={}", run.display()));
    machine.await_sip_ready();
    let pid = fs::read_to_string(run.join("tandem.pid")).expect("tandem.pid");
    let line = fs::read_to_string(format!("/proc/{}/cmdline", pid.trim())).expect("a process");
    assert!(line.contains("--guarded-by"), "the pid file names the worker, not the watchdog: {line:?}");
    node.stop();
    assert_eq!(fs::read_dir(&run).expect("a folder").count(), 0, "a clean shutdown removes the pid file");

    // Started manually, without a runtime directory, the node cannot write a pid file but still serves SIP.
    let mut node = machine.run_node("A=b");
    machine.await_sip_ready();
    assert!(machine.log().contains("no pid file"), "{}", machine.log());
    node.stop();
    assert_eq!(fs::read_dir(machine.dir.join("etc")).expect("a folder").count(), 1);
}
