//! Starts the node: through systemd if its unit runs this configuration file, and otherwise in the background.

use std::fs::{File, Metadata, OpenOptions};
use std::io::{Read, Seek, SeekFrom};
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use anyhow::Context;

use crate::commands::owner::spawn_as_owner;
use crate::config::Config;
use crate::failure::{FOR_GOOD, refused};
use crate::output::progress;

const UNIT: &str = "tandem.service";

pub(super) enum Supervisor {
    /// The unit runs the node as this user, or as root if it is empty.
    Systemd {
        user: String,
    },
    Background,
}

impl Supervisor {
    pub(super) fn of(config: &Path) -> Supervisor {
        let config = std::path::absolute(config).unwrap_or_else(|_| config.to_owned());
        match Path::new("/run/systemd/system").exists() && runs_config(&property("ExecStart"), &config) {
            true => Supervisor::Systemd { user: property("User") },
            false => Supervisor::Background,
        }
    }

    /// New data belongs to the owner of its parent directory, so that must be the unit's user.
    pub(super) fn check_owner(&self, config: &Config) -> anyhow::Result<()> {
        let Supervisor::Systemd { user } = self else { return Ok(()) };
        if matches!(user.as_str(), "" | "root") || owner(config).is_some_and(|owner| owner.uid() != 0) {
            return Ok(());
        }
        let folder = config.data.parent().unwrap_or(&config.data).display();
        Err(refused(
            format!("{UNIT} runs as {user}, but {folder} does not belong to that user"),
            format!("run `install -d -o {user} -g {user} -m 700 {folder}`, and then this command again"),
        ))
    }

    pub(super) fn start_command(&self, config: &Config) -> String {
        match self {
            Supervisor::Systemd { .. } => "systemctl enable --now tandem".to_owned(),
            Supervisor::Background => format!("tandem node run --config {}", config.path.display()),
        }
    }

    pub(super) fn log_hint(&self, config: &Config) -> String {
        match self {
            Supervisor::Systemd { .. } => "see `journalctl -u tandem`".to_owned(),
            Supervisor::Background => format!("see {}", log(config).display()),
        }
    }

    /// Returns the node's process, if it is a child of this one.
    pub(super) fn start(&self, config: &Config) -> anyhow::Result<Option<Child>> {
        if matches!(self, Supervisor::Background) {
            return start_in_background(config).map(Some);
        }
        // After failed starts, systemd refuses further ones for a while.
        let _ = Command::new("systemctl").args(["reset-failed", UNIT]).output();
        let status = Command::new("systemctl").args(["enable", "--quiet", "--now", UNIT]).status();
        if !status.context("systemctl")?.success() {
            let failed = || refused(format!("{UNIT} did not start"), self.log_hint(config));
            return Err(removal(config, property("ExecMainStatus").parse().ok()).unwrap_or_else(failed));
        }
        progress(&format!("started {UNIT}, which also starts with the machine"));
        Ok(None)
    }
}

/// The error for a node whose exit code says that the cluster has removed it.
pub(super) fn removal(config: &Config, exit_code: Option<i32>) -> Option<anyhow::Error> {
    (exit_code == Some(i32::from(FOR_GOOD))).then(|| {
        refused(
            format!("the node {} was removed from the cluster", config.name),
            format!(
                "to join as a new node, move {} away, and run `tandem setup --join`",
                config.data.display()
            ),
        )
    })
}

/// The error with which a node in the background has ended its log. A hint may follow it.
pub(super) fn last_error(config: &Config) -> Option<String> {
    const TAIL_BYTES: u64 = 4096;
    let mut file = File::open(log(config)).ok()?;
    let start = file.metadata().ok()?.len().saturating_sub(TAIL_BYTES);
    file.seek(SeekFrom::Start(start)).ok()?;
    let mut tail = Vec::new();
    file.read_to_end(&mut tail).ok()?;
    let tail = String::from_utf8_lossy(&tail);
    tail.lines().rev().take(2).find_map(|line| line.strip_prefix("tandem: ")).map(str::to_owned)
}

fn property(name: &str) -> String {
    let output = Command::new("systemctl").args(["show", "--value", "--property", name, UNIT]).output();
    output.map(|output| String::from_utf8_lossy(&output.stdout).trim().to_owned()).unwrap_or_default()
}

fn runs_config(exec_start: &str, config: &Path) -> bool {
    exec_start.split([' ', '=']).any(|word| Path::new(word) == config)
}

fn owner(config: &Config) -> Option<Metadata> {
    config.data.ancestors().find_map(|folder| folder.metadata().ok())
}

fn log(config: &Config) -> PathBuf {
    config.folder().join("tandem.log")
}

fn start_in_background(config: &Config) -> anyhow::Result<Child> {
    let path = log(config);
    let log = OpenOptions::new().create(true).append(true).open(&path);
    let log = log.with_context(|| path.display().to_string())?;
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["node", "run", "--config"]).arg(&config.path);
    command.env_remove("TANDEM_TOKEN").env_remove(super::JOIN_TOKEN_VARIABLE);
    // In its own process group, the node gets no signal from the terminal.
    command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).process_group(0);
    let child = spawn_as_owner(&config.data, &mut command)?;
    progress(&format!(
        "started the node as process {}, with its log in {}\n\
         warning: no systemd unit runs this file, so nothing restarts the node after a failure or a reboot",
        child.id(),
        path.display()
    ));
    Ok(child)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Scratch;

    #[test]
    fn only_an_error_at_the_end_of_the_log_is_the_last_one() {
        let scratch = Scratch::new();
        let config = Config::parse("[node]\nname = \"n1\"\n", scratch.path().join("t.toml")).unwrap();
        let after = |text: &str| {
            std::fs::write(log(&config), text).unwrap();
            last_error(&config)
        };
        assert_eq!(after("stopped\ntandem: disk full\n  free some space\n").as_deref(), Some("disk full"));
        assert_eq!(after("tandem: disk full\nstarting\nrunning\n"), None);
    }

    #[test]
    fn only_the_exit_code_of_a_removed_node_is_explained() {
        let config = Config::parse("[node]\nname = \"n1\"\n", "/t.toml".into()).unwrap();
        assert_eq!(
            removal(&config, Some(78)).unwrap().to_string(),
            "the node n1 was removed from the cluster"
        );
        assert!(removal(&config, Some(1)).is_none() && removal(&config, None).is_none());
    }

    #[test]
    fn the_unit_is_used_only_for_its_own_configuration_file() {
        let unit =
            "{ path=/usr/bin/tandem ; argv[]=/usr/bin/tandem node run --config /etc/tandem/tandem.toml ; }";
        assert!(runs_config(unit, Path::new("/etc/tandem/tandem.toml")));
        assert!(!runs_config(unit, Path::new("/tandem/tandem.toml")));
        assert!(!runs_config("", Path::new("/etc/tandem/tandem.toml")));
    }
}
