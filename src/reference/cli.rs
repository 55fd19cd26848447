//! The reference of the command line.

use clap::{Arg, Command, CommandFactory};

use super::{Page, code_list};
use crate::cli::Cli;

/// The options of every command that talks to a node. The page lists them once.
const REMOTE_OPTIONS: [&str; 2] = ["api", "output"];

const INTRODUCTION: &str = "\
`tandem COMMAND --help` prints the same text. The exit code is 0 for success, 1 for a refusal or failure, and 2 for \
wrong usage. If the outcome of a ledger entry, credit note, order or SMS is unknown, the error shows a value for \
`TANDEM_IDEMPOTENCY_KEY`. With it, the same command takes effect only once.

Commands that talk to a node read their token from `TANDEM_TOKEN` or `~/.config/tandem/token`, and have \
these *remote options*:";

pub(super) fn page() -> Page {
    let mut root = Cli::command();
    root.build();
    let mut page = Page::new("Command line", "the clap definitions in src/cli.rs");
    page.text(INTRODUCTION);
    let calls = root.find_subcommand("calls").expect("a command that talks to a node");
    page.table(["Option", "Meaning"], calls.get_arguments().filter(|arg| is_remote_option(arg)).map(row));
    let summary = |command: &Command| {
        let name = command.get_name();
        [
            format!("[`{name}`](#tandem-{name})"),
            command.get_about().map(ToString::to_string).unwrap_or_default(),
        ]
    };
    page.table(["Command", "Purpose"], subcommands(&root).map(summary));
    subcommands(&root).for_each(|command| describe(&mut page, command, "tandem", 2));
    page
}

fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|command| !command.is_hide_set() && command.get_name() != "help")
}

fn is_remote_option(arg: &Arg) -> bool {
    arg.get_long().is_some_and(|long| REMOTE_OPTIONS.contains(&long))
}

fn describe(page: &mut Page, command: &Command, parent: &str, level: usize) {
    let name = format!("{parent} {}", command.get_name());
    page.heading(level, &name);
    let about = command.get_long_about().or(command.get_about()).expect("every command has a help text");
    let is_remote =
        command.get_arguments().filter(|arg| is_remote_option(arg)).count() == REMOTE_OPTIONS.len();
    let remote = if is_remote { " Takes the remote options." } else { "" };
    page.text(&format!("{}.{remote}", about.to_string().trim_end_matches('.')));
    let is_listed =
        |arg: &&Arg| !(arg.is_hide_set() || arg.get_id() == "help" || (is_remote && is_remote_option(arg)));
    page.table(["Argument", "Meaning"], command.get_arguments().filter(is_listed).map(row));
    if let Some(examples) = command.get_after_help().filter(|_| !command.has_subcommands()) {
        let examples = examples.to_string();
        page.code("text", &examples);
    }
    subcommands(command).for_each(|inner| describe(page, inner, &name, level + 1));
}

fn row(arg: &Arg) -> [String; 2] {
    let help = arg.get_long_help().or(arg.get_help()).map(ToString::to_string).unwrap_or_default();
    assert!(!help.is_empty(), "the argument {arg} has no help text");
    let mut meaning = format!("{}.", help.trim_end_matches('.'));
    let values = arg.get_possible_values();
    let defaults: Vec<_> = arg.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
    if arg.get_action().takes_values() && !values.is_empty() {
        meaning += &format!(" Values: {}.", code_list(values.iter().map(|value| value.get_name())));
    }
    if arg.get_action().takes_values() && !defaults.is_empty() {
        meaning += &format!(" Default: {}.", code_list(defaults));
    }
    if let Some(variable) = arg.get_env() {
        meaning += &format!(" Environment: `{}`.", variable.to_string_lossy());
    }
    if arg.is_required_set() && !arg.is_positional() {
        meaning += " Required.";
    }
    let short = arg.get_short().map(|short| format!("`-{short}`, ")).unwrap_or_default();
    [format!("{short}`{arg}`"), meaning]
}
