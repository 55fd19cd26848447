//! `tandem setup`: writes the configuration file, prepares the data directory, starts the node and checks the cluster.
//!
//! Each step is skipped if its result exists, so that a second run continues an interrupted one.

mod config_text;
mod finish;
mod joining;
mod machine;
mod plan;
mod questions;
mod supervisor;
mod warnings;

use std::fs::{self, OpenOptions};
use std::io::{self, BufRead, ErrorKind, Write};
use std::net::{TcpListener, UdpSocket};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use anyhow::Context;
use tandem_state::Role;

use self::finish::Access;
use self::machine::Machine;
use self::plan::Plan;
use self::questions::Questions;
use self::supervisor::Supervisor;
use super::owner::switch_to_owner;
use super::{cluster, storage_key, wait};
use crate::cli::setup::{NodeFlags, SetupArgs};
use crate::client;
use crate::config::Config;
use crate::failure::{refused, usage};
use crate::node::first_token;
use crate::output::{print, progress};

/// The file that the Debian package installs. It holds nothing of the operator's.
const PACKAGED: &str = include_str!("../../deploy/debian/tandem.toml");
const JOIN_TOKEN_VARIABLE: &str = "TANDEM_JOIN_TOKEN";
const SURVIVAL_QUESTION: &str =
    "Should a node that has lost the others keep connecting national calls (survival mode)?";

pub(super) fn run(args: &SetupArgs) -> anyhow::Result<()> {
    let mut questions = Questions::new(io::stdin().lock(), !args.yes);
    let supervisor = Supervisor::of(&args.config);
    let existing = existing_node(&args.config)?;
    let is_new = existing.is_none();
    let (config, access, email) = match existing {
        Some(config) => {
            check_existing_node(args, &config, &mut questions)?;
            (config, Access::of_user(), plan::given_email(args)?)
        }
        None => new_node(args, &supervisor, &mut questions)?,
    };
    if args.no_start {
        return print(&format!("{} is prepared; next: {}\n", config.name, supervisor.start_command(&config)));
    }
    // The input of an older script ends before this question.
    let is_offered = is_new && matches!(access, Access::Operator(_));
    let survival =
        args.survival || (is_offered && questions.confirm(SURVIVAL_QUESTION, false).unwrap_or(false));
    wait(finish::run(&config, &supervisor, access, (email.as_deref(), survival), args))
}

/// The configuration of the node that this machine holds already, if it does.
fn existing_node(path: &Path) -> anyhow::Result<Option<Config>> {
    let config = match Config::load(path) {
        Ok(config) => config,
        // A new file could hide a node whose file has a typo.
        Err(error) if path.exists() => return Err(error.context("correct this file, or move it away")),
        Err(_) => return Ok(None),
    };
    let holds_node = config.data.join("identity.json").try_exists();
    let holds_node = holds_node.map_err(|error| file_error(&config.data, &error))?;
    Ok(holds_node.then_some(config))
}

/// Refuses the flags that would need another configuration or another cluster.
fn check_existing_node(
    args: &SetupArgs,
    config: &Config,
    questions: &mut Questions<impl BufRead>,
) -> anyhow::Result<()> {
    let (path, data) = (config.path.display(), config.data.display());
    if args.overwrite || contradicts_flags(args, &fs::read_to_string(&config.path)?)? {
        return Err(refused(
            format!("{data} holds the node {}, so {path} is not replaced", config.name),
            "edit that file and restart the node; `tandem setup` without flags checks the result",
        ));
    }
    if args.join
        && tandem_cluster::inviting_cluster(&join_token(questions)?)
            != tandem_cluster::cluster_of(&config.data)
    {
        return Err(refused(
            format!("{data} holds a node of another cluster; nothing was changed"),
            "to give that node up, stop it, move the directory away, and run this command again",
        ));
    }
    progress(&format!("keeping {path}, and the node {} in {data}", config.name));
    Ok(())
}

/// Whether there are flags for the configuration file, and they would give another text.
fn contradicts_flags(args: &SetupArgs, text: &str) -> anyhow::Result<bool> {
    if args.node == NodeFlags::default() {
        return Ok(false);
    }
    let plan = Plan::ask(&args.node, &Machine::detect(), &mut Questions::new(io::empty(), false));
    let email = plan::given_email(args)?;
    let given = plan.ok().map(|plan| config_text::render(&plan, &args.config, email.as_deref()));
    Ok(given.as_deref() != Some(text))
}

/// Asks all questions, and then writes the configuration file and the data directory.
fn new_node(
    args: &SetupArgs,
    supervisor: &Supervisor,
    questions: &mut Questions<impl BufRead>,
) -> anyhow::Result<(Config, Access, Option<String>)> {
    let token = if joins(args, questions)? { Some(join_token(questions)?) } else { None };
    joining::check_role(args.node.witness, token.as_deref().and_then(tandem_cluster::invited_role))?;
    let machine = Machine::detect().named(token.as_deref().and_then(tandem_cluster::invited_node));
    let plan = match keeps_file(args, questions)? {
        true => None,
        false => Some(Plan::ask(&args.node, &machine, questions)?),
    };
    let email = match token {
        Some(_) => plan::given_email(args)?,
        None => plan::ask_email(args, questions)?,
    };
    let Some(plan) = plan else {
        progress(&format!("keeping {}", args.config.display()));
        let (config, access, role) = prepare(args, supervisor, token.as_deref())?;
        if let Some(warning) = config.role_warning(role) {
            progress(warning);
        }
        return Ok((config, access, email));
    };
    for warning in warnings::of(&plan, &machine) {
        progress(&warning);
    }
    let previous = fs::read(&args.config).ok();
    write_config(&args.config, &config_text::render(&plan, &args.config, email.as_deref()))?;
    let prepared = prepare(args, supervisor, token.as_deref());
    let (config, access, role) = prepared.inspect_err(|_| take_back_config(&args.config, previous))?;
    if role == Role::Full || plan.addresses.is_empty() {
        return Ok((config, access, email));
    }
    progress("the join token is for a witness, so this node gets no SIP and RTP");
    let witness = Plan { addresses: Vec::new(), public_address: None, ..plan };
    let text = config_text::render(&witness, &args.config, email.as_deref());
    fs::write(&args.config, text).map_err(|error| file_error(&args.config, &error))?;
    Ok((Config::load(&args.config)?, access, email))
}

/// Prepares the data directory of the configuration file: for a new cluster, or for that of the join token.
fn prepare(
    args: &SetupArgs,
    supervisor: &Supervisor,
    token: Option<&str>,
) -> anyhow::Result<(Config, Access, Role)> {
    let config = Config::load(&args.config)?;
    supervisor.check_owner(&config)?;
    if let Some(token) = token {
        joining::check_address(config.cluster.ip(), &tandem_cluster::inviting_addresses(token))?;
    }
    check_ports(&config, args.node.witness)?;
    storage_key::create_and_announce(&config)?;
    let (access, role) = match token {
        Some(token) => as_owner(&config, || joining::join(&config, token, args))?,
        None => (create_cluster(&config)?, Role::Full),
    };
    Ok((config, access, role))
}

/// Undoes `write_config` unless a node has come of it, so that the file does not block a corrected command.
fn take_back_config(path: &Path, previous: Option<Vec<u8>>) {
    if !matches!(existing_node(path), Ok(None)) {
        return;
    }
    let undone = match previous {
        Some(bytes) => fs::write(path, bytes).map(|()| "restored the previous"),
        None => fs::remove_file(path).map(|()| "removed"),
    };
    if let Ok(action) = undone {
        progress(&format!("{action} {}", path.display()));
    }
}

fn joins(args: &SetupArgs, questions: &mut Questions<impl BufRead>) -> anyhow::Result<bool> {
    if args.new || args.join || args.node.witness {
        return Ok(!args.new);
    }
    if args.yes {
        return Err(usage("--yes needs --new or --join", "use --new on the first machine only"));
    }
    questions.ask("Start a new cluster, or join one? (new, join)", "", |answer| match answer {
        "new" => Ok(false),
        "join" => Ok(true),
        _ => Err("answer `new` on the first machine, and `join` on the others".to_owned()),
    })
}

/// The token is never an argument, which every user of the machine could read.
fn join_token(questions: &mut Questions<impl BufRead>) -> anyhow::Result<String> {
    let parse = |text: &str| match tandem_cluster::inviting_cluster(text) {
        Some(_) => Ok(text.trim().to_owned()),
        None if text.contains("tandem-join-") => {
            Err("this join token is incomplete or mistyped; copy all of it, and nothing else".to_owned())
        }
        None => Err("this is not a join token; `tandem cluster invite` prints one".to_owned()),
    };
    match std::env::var(JOIN_TOKEN_VARIABLE) {
        Ok(text) => parse(&text).map_err(|why| usage(format!("{JOIN_TOKEN_VARIABLE}: {why}"), "")),
        Err(_) => questions.read("Join token", parse),
    }
}

/// Whether there is a configuration file of the operator's, which stays.
fn keeps_file(args: &SetupArgs, questions: &mut Questions<impl BufRead>) -> anyhow::Result<bool> {
    let path = args.config.display();
    let edited = fs::read_to_string(&args.config).ok().filter(|text| text != PACKAGED && !args.overwrite);
    let Some(text) = edited else { return Ok(false) };
    let differs = contradicts_flags(args, &text)?;
    if differs && args.yes {
        let hint = "leave those flags out to use the file, or add --overwrite to replace it";
        return Err(refused(format!("{path} exists, and differs from what the flags give"), hint));
    }
    questions.confirm(&format!("{path} exists. Use it as it is?"), !differs)
}

/// Replaces the file in one step, and only with a valid text.
fn write_config(path: &Path, text: &str) -> anyhow::Result<()> {
    let draft = with_suffix(path, "new");
    let written = create_folder_of(path, 0o755)
        .and_then(|()| fs::write(&draft, text))
        // The node's user must be able to read it, whatever the umask. It holds no secret.
        .and_then(|()| fs::set_permissions(&draft, fs::Permissions::from_mode(0o644)));
    written.map_err(|error| file_error(path, &error))?;
    if let Err(error) = Config::load(&draft) {
        let _ = fs::remove_file(&draft);
        return Err(error);
    }
    if fs::read_to_string(path).is_ok_and(|old| old != PACKAGED && old != text) {
        move_aside(path)?;
    }
    fs::rename(&draft, path).map_err(|error| file_error(path, &error))?;
    progress(&format!("wrote {}", path.display()));
    Ok(())
}

fn create_folder_of(file: &Path, mode: u32) -> io::Result<()> {
    let Some(folder) = file.parent().filter(|folder| !folder.as_os_str().is_empty() && !folder.exists())
    else {
        return Ok(());
    };
    fs::create_dir_all(folder)?;
    fs::set_permissions(folder, fs::Permissions::from_mode(mode))
}

/// Renames a file to the first free name of `FILE.old-1`, `FILE.old-2` and so on.
fn move_aside(path: &Path) -> anyhow::Result<()> {
    let mut names = (1..=u16::MAX).map(|number| with_suffix(path, &format!("old-{number}")));
    let copy = names.find(|name| !name.exists()).context("too many old copies")?;
    fs::rename(path, &copy).map_err(|error| file_error(path, &error))?;
    progress(&format!("kept the previous {} as {}", path.display(), copy.display()));
    Ok(())
}

fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".{suffix}"));
    name.into()
}

fn file_error(path: &Path, error: &io::Error) -> anyhow::Error {
    let hint = if error.kind() == ErrorKind::PermissionDenied { "run this command as root" } else { "" };
    refused(format!("{}: {error}", path.display()), hint)
}

/// Finds a wrong address or another SIP server before a join token is spent.
fn check_ports(config: &Config, is_witness: bool) -> anyhow::Result<()> {
    let sip = config.sip_tcp.iter().chain(&config.sip_tls).filter(|_| !is_witness);
    let tcp = [&config.cluster, &config.api].into_iter().chain(sip);
    let tcp = tcp.map(|address| (address, TcpListener::bind(address).err()));
    let udp = config.sip_udp.iter().filter(|_| !is_witness);
    let udp = udp.map(|address| (address, UdpSocket::bind(address).err()));
    let mut errors = tcp.chain(udp).filter_map(|(address, error)| Some((address, error?)));
    match errors.find(|(_, error)| error.kind() != ErrorKind::PermissionDenied) {
        Some((address, error)) => Err(refused(
            format!("the node cannot listen on {address}: {error}"),
            format!(
                "stop the other program, or choose another address for {}, and run this command again",
                config.path.display()
            ),
        )),
        None => Ok(()),
    }
}

/// Runs `work` on a thread of its own as the owner of the data directory. The calling thread stays root.
fn as_owner<T: Send>(config: &Config, work: impl FnOnce() -> anyhow::Result<T> + Send) -> anyhow::Result<T> {
    let done = std::thread::scope(|scope| {
        scope.spawn(|| switch_to_owner(&config.data).and_then(|()| work())).join()
    });
    done.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

fn create_cluster(config: &Config) -> anyhow::Result<Access> {
    let (token, hash) = first_token::generate()?;
    let cluster_id = as_owner(config, || cluster::prepare(config, hash))?;
    progress(&format!("created the cluster {cluster_id}"));
    let saved = client::token_file().context("no home directory").and_then(|file| save_token(&file, &token));
    if let Err(error) = saved {
        progress(&format!("cannot save the operator token ({error:#}); it is not shown again:"));
        print(&format!("{token}\n"))?;
    }
    Ok(Access::Operator(token))
}

fn save_token(file: &Path, token: &str) -> anyhow::Result<()> {
    create_folder_of(file, 0o700)?;
    if file.exists() {
        move_aside(file)?;
    }
    let mut out = OpenOptions::new().write(true).create_new(true).mode(0o600).open(file)?;
    writeln!(out, "{token}")?;
    out.sync_all()?;
    progress(&format!("saved the operator token in {}: keep a copy", file.display()));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Scratch;

    const EDITED: &str = "[node]\nname = \"mine\"\n";
    const WRITTEN: &str = "[node]\nname = \"n1\"\n";

    fn read(path: &Path) -> String {
        fs::read_to_string(path).unwrap()
    }

    #[test]
    fn an_edited_file_is_kept_as_a_copy_and_the_packaged_one_is_not() {
        let scratch = Scratch::new();
        let path = scratch.path().join("tandem.toml");
        for (old, files) in [(PACKAGED, 1), (EDITED, 2), (WRITTEN, 2), (EDITED, 3)] {
            fs::write(&path, old).unwrap();
            write_config(&path, WRITTEN).unwrap();
            assert_eq!(
                (read(&path).as_str(), fs::read_dir(scratch.path()).unwrap().count()),
                (WRITTEN, files)
            );
        }
        assert_eq!(read(&with_suffix(&path, "old-2")), EDITED);
    }

    #[test]
    fn an_invalid_text_replaces_nothing() {
        let scratch = Scratch::new();
        let path = scratch.path().join("tandem.toml");
        fs::write(&path, EDITED).unwrap();
        assert!(write_config(&path, "[node]\nname = \"No\"\n").is_err());
        assert_eq!((read(&path).as_str(), fs::read_dir(scratch.path()).unwrap().count()), (EDITED, 1));
    }

    #[test]
    fn a_file_is_taken_back_unless_it_has_a_node() {
        let scratch = Scratch::new();
        let path = scratch.path().join("tandem.toml");
        let text = format!("{WRITTEN}data = \"data\"\n");
        let after = |previous: Option<&str>| {
            fs::write(&path, &text).unwrap();
            take_back_config(&path, previous.map(|old| old.as_bytes().to_vec()));
            fs::read_to_string(&path).ok()
        };
        assert_eq!([after(None), after(Some(EDITED))], [None, Some(EDITED.to_owned())]);
        tandem_cluster::init(&scratch.path().join("data")).unwrap();
        assert_eq!(after(None), Some(text.clone()));
    }

    #[test]
    fn only_an_edited_file_is_kept_and_only_without_overwrite() {
        let scratch = Scratch::new();
        let config = scratch.path().join("tandem.toml");
        let keeps = |overwrite: bool, typed: &str| {
            let args = SetupArgs { config: config.clone(), overwrite, ..SetupArgs::default() };
            keeps_file(&args, &mut Questions::new(typed.as_bytes(), true)).unwrap()
        };
        assert!(!keeps(false, ""));
        fs::write(&config, PACKAGED).unwrap();
        assert!(!keeps(false, ""));
        fs::write(&config, EDITED).unwrap();
        assert_eq!([keeps(false, "\n"), keeps(false, "no\n"), keeps(true, "")], [true, false, false]);
    }

    #[test]
    fn the_token_file_is_private_and_an_earlier_one_is_kept() {
        let scratch = Scratch::new();
        let file = scratch.path().join("tandem/token");
        save_token(&file, "first").unwrap();
        save_token(&file, "second").unwrap();
        assert_eq!([read(&file), read(&with_suffix(&file, "old-1"))], ["second\n", "first\n"]);
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }
}
