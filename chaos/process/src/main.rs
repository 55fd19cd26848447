//! `tandem-chaos` runs fault scripts against a cluster of real processes. It starts three nodes, runs a workload of
//! phones and API clients, injects the script's faults, and checks invariants on what it observed. It is a black-box
//! test: it depends on none of Tandem's own crates except the test phones, and never trusts a node's report where
//! packets, clients or the operating system give the answer. Start at `script.rs`, then `run.rs`. The checks are in
//! `invariants/`.

mod api;
mod demo_kill;
mod faults;
mod history;
mod invariants;
mod network;
mod observe;
mod report;
mod run;
mod script;
mod workload;
mod world;

use anyhow::{Context, bail};
use clap::{Args, Parser, Subcommand};
use network::NetworkMode;
use script::Script;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

#[derive(Parser)]
#[command(version, about = "Run fault scripts against a cluster of real processes")]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Run fault scripts and check their invariants
    #[command(after_help = "Example: tandem-chaos run chaos/scripts/kill-worker.yaml --report chaos-report")]
    Run(RunArgs),
    /// Kill a node during ten calls, and report what happened to each call
    #[command(after_help = "Example: tandem-chaos demo-kill")]
    DemoKill(WorldArgs),
}

#[derive(Args)]
struct WorldArgs {
    /// The tandem binary; must be a test build (--features faults)
    #[arg(long, env = "TANDEM_BIN", default_value = "target/debug/tandem")]
    program: PathBuf,
    /// Directory for the report and the nodes' files; earlier results are overwritten
    #[arg(long, value_name = "DIR", default_value = "chaos-report")]
    report: PathBuf,
}

#[derive(Args)]
struct RunArgs {
    #[command(flatten)]
    world: WorldArgs,
    /// The fault scripts to run
    #[arg(required = true)]
    scripts: Vec<PathBuf>,
    /// Seed for random faults
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Run each node in its own network namespace; auto does so where that is possible
    #[arg(long, value_enum, default_value_t = Namespaces::No)]
    namespaces: Namespaces,
    /// Name prefix of the namespaces, if this process already runs in them
    #[arg(long, hide = true)]
    inside: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Namespaces {
    Yes,
    No,
    Auto,
}

fn main() -> ExitCode {
    let done = match Cli::parse().command {
        Command::Run(args) => run_all(&args),
        Command::DemoKill(args) => demo_kill::run(&args.program, &args.report.join("demo-kill")),
    };
    match done {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            let _ = writeln!(std::io::stderr(), "tandem-chaos: {error:#}");
            ExitCode::from(2)
        }
    }
}

/// Prints one line, ignoring a closed stdout.
pub(crate) fn print_line(line: &str) {
    let _ = writeln!(std::io::stdout(), "{line}");
}

fn run_all(args: &RunArgs) -> anyhow::Result<bool> {
    let scripts: Vec<Script> =
        args.scripts.iter().map(|path| Script::read(path, args.seed)).collect::<anyhow::Result<_>>()?;
    ensure_unique_names(&scripts, &args.scripts)?;
    if args.inside.is_none() && wants_namespaces(args)? {
        let own: Vec<OsString> = std::env::args_os().skip(1).collect();
        let status = network::inside(&std::env::current_exe()?, &own).status().context("bash")?;
        return Ok(status.success());
    }
    let network_mode = match &args.inside {
        Some(prefix) => NetworkMode::Namespaces { prefix: prefix.clone() },
        None => NetworkMode::Loopback,
    };
    let began = Instant::now();
    let report = &args.world.report;
    std::fs::create_dir_all(report).with_context(|| report.display().to_string())?;
    let (mut ran, mut repeat_commands) = (Vec::new(), Vec::new());
    for (script, path) in scripts.iter().zip(&args.scripts) {
        let one = run::run(script, args.seed, &network_mode, &args.world.program, &report.join(&script.name));
        print_line(&report::line(&one));
        if one.passed() {
            run::remove_data(&report.join(&script.name));
        } else {
            report::failures(&one).iter().for_each(|line| print_line(line));
            repeat_commands.push(format!("to repeat: {}", command(args, path)));
        }
        ran.push(one);
        std::fs::write(report.join("index.html"), report::page(&ran))?;
    }
    repeat_commands.iter().for_each(|line| print_line(line));
    let (good, bad) =
        (ran.iter().filter(|one| one.passed()).count(), ran.iter().filter(|one| !one.passed()).count());
    let seconds = began.elapsed().as_secs();
    print_line(&format!(
        "chaos: {} scripts in {seconds} s, {good} passed, {bad} failed; report: {}",
        ran.len(),
        report.join("index.html").display()
    ));
    Ok(bad == 0)
}

/// Rejects scripts with the same name, because each report directory is named after its script.
fn ensure_unique_names(scripts: &[Script], paths: &[PathBuf]) -> anyhow::Result<()> {
    let mut named: BTreeMap<&str, &Path> = BTreeMap::new();
    for (script, path) in scripts.iter().zip(paths) {
        if let Some(other) = named.insert(&script.name, path) {
            let (one, two, name) = (other.display(), path.display(), &script.name);
            bail!(
                "{one} and {two} would both report to {name}/: rename one, or run them one after the other"
            );
        }
    }
    Ok(())
}

fn wants_namespaces(args: &RunArgs) -> anyhow::Result<bool> {
    match args.namespaces {
        Namespaces::No => Ok(false),
        Namespaces::Auto => Ok(network::namespaces_work()),
        Namespaces::Yes if network::namespaces_work() => Ok(true),
        Namespaces::Yes => {
            bail!("network namespaces with a packet filter need root, iproute2, and nftables or iptables")
        }
    }
}

/// The command line that repeats one script.
fn command(args: &RunArgs, path: &Path) -> String {
    let program = std::env::current_exe().unwrap_or_else(|_| "tandem-chaos".into());
    let namespaces_flag = if args.inside.is_some() { " --namespaces yes" } else { "" };
    format!(
        "{} run {} --seed {}{namespaces_flag} --program {} --report {}",
        program.display(),
        path.display(),
        args.seed,
        args.world.program.display(),
        args.world.report.display()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_scripts_of_one_name_do_not_share_a_report() {
        let text = "workload: {for_s: 5}\nsteps: []\ninvariants: [all]\n";
        let script = |name: &str| Script::parse(name, text, 1).unwrap();
        let paths = ["a/pause.yaml", "b/pause.yaml"].map(PathBuf::from);
        let refused =
            ensure_unique_names(&[script("pause"), script("pause")], &paths).unwrap_err().to_string();
        assert!(
            refused.starts_with("a/pause.yaml and b/pause.yaml would both report to pause/"),
            "{refused}"
        );
        assert!(ensure_unique_names(&[script("pause"), script("other")], &paths).is_ok());
    }
}
