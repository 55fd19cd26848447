//! `tandem import`.

use std::path::Path;

use anyhow::Context;
use tandem_pbx_import::folder::{APPLY, Folder, Manifest, REPORT};
use tandem_pbx_import::load::{Exchange, Loaded};
use tandem_pbx_import::tree::Limits;
use tandem_pbx_import::{Options, System, Tree};

use crate::cli::Remote;
use crate::cli::import::{ConvertArgs, ImportCommand, SingleArgs};
use crate::client::Client;
use crate::failure::refused;
use crate::output::{escape_controls, print, show};

/// How many of a conversion's warnings are printed. The report has all.
const WARNINGS_SHOWN: usize = 20;

pub(super) fn run(command: ImportCommand) -> anyhow::Result<()> {
    let single = |system, SingleArgs { path, tenant, domain, usual }| {
        convert(system, &path, Options { tenant, domain, ..Options::default() }, usual)
    };
    match command {
        ImportCommand::Fusionpbx { dump, domain, tenant, provision_until, usual } => {
            let (tenant, domain) = (tenant.unwrap_or_default(), domain.unwrap_or_default());
            let provision_until = provision_until.map(|day| format!("{day}T23:59:59Z")).unwrap_or_default();
            convert(
                System::FusionPbx,
                &dump,
                Options { tenant, domain, provision_until, ..Options::default() },
                usual,
            )
        }
        ImportCommand::Freepbx(args) => single(System::FreePbx, args),
        ImportCommand::Asterisk(args) => single(System::Asterisk, args),
        ImportCommand::ThreeCx(args) => single(System::ThreeCx, args),
        ImportCommand::Load { folder, dry_run, remote } => load_remotely(&folder, dry_run, &remote),
    }
}

fn convert(system: System, source: &Path, options: Options, args: ConvertArgs) -> anyhow::Result<()> {
    let balances = args.balances.as_deref().map(read_balances).transpose()?;
    let folder = Folder::open(&args.out, &random_text()?)?;
    let skipped = if system == System::FusionPbx { "archive" } else { "" };
    let tree =
        folder.tree(Limits { unpacked: u64::from(args.unpack_limit) << 30, skipped, ..Limits::default() });
    tree.add(source, "")?;
    for path in &args.audio {
        // The names of the folders above a file say what it is, and whose.
        let whole = path.canonicalize().with_context(|| path.display().to_string())?;
        tree.add(path, &whole.to_string_lossy())?;
    }
    let options = Options {
        country: args.country.unwrap_or_default(),
        timezone: args.timezone.unwrap_or_default(),
        currency: args.currency.unwrap_or_default(),
        rate_deck: args.rate_deck.unwrap_or_default(),
        balances,
        seed: folder.seed.clone(),
        ..options
    };
    let conversion = tandem_pbx_import::convert(system, &tree, &options)?;
    folder.write(&conversion, &tree)?;
    let (manifest, out) = (&conversion.manifest, args.out.display());
    let warnings = lines("warning: ", manifest.warnings.get(..WARNINGS_SHOWN).unwrap_or(&manifest.warnings));
    let counts =
        format!("warnings: {}, weak passwords: {}", manifest.warnings.len(), manifest.weak_passwords.len());
    let summary = manifest.summary();
    print(&format!(
        "{warnings}{summary}; {counts}\nread {out}/{REPORT}, then run: tandem import load {out}\n"
    ))
}

fn read_balances(file: &Path) -> anyhow::Result<(String, String)> {
    let name = file.display().to_string();
    let bytes = std::fs::read(file).with_context(|| name.clone())?;
    Ok((name, Tree::of(&[("balances", bytes)]).text("balances")?))
}

/// 128 random bits.
pub(crate) fn random_text() -> anyhow::Result<String> {
    let half = || getrandom::u64().map_err(|error| anyhow::anyhow!("no randomness: {error}"));
    Ok(format!("{:016x}{:016x}", half()?, half()?))
}

fn lines(prefix: &str, lines: &[String]) -> String {
    lines.iter().map(|line| format!("{prefix}{}\n", escape_controls(line))).collect()
}

pub(crate) fn load(
    folder: &Path,
    manifest: &Manifest,
    dry_run: bool,
    exchange: &mut Exchange<'_>,
) -> anyhow::Result<Loaded> {
    let apply = serde_json::to_value(super::config_file::read(&folder.join(APPLY))?)?;
    Ok(tandem_pbx_import::load::load(folder, manifest, apply, dry_run, exchange))
}

fn load_remotely(folder: &Path, dry_run: bool, remote: &Remote) -> anyhow::Result<()> {
    let manifest = Manifest::read(folder)?;
    let client = Client::from_environment(&remote.api)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let loaded = load(folder, &manifest, dry_run, &mut |method, path, media_type, body| {
        runtime
            .block_on(client.exchange(method, path, media_type, body))
            .map_err(|error| format!("{error:#}"))
    })?;
    show(remote.format(), &loaded, |loaded: &Loaded| {
        let count = match loaded.changes.len() {
            0 if loaded.failures.is_empty() => "nothing to change".to_owned(),
            count if dry_run => format!("{count} would change; nothing was changed"),
            count => format!("{count} changed"),
        };
        format!("{}{}{count}\n", lines("", &loaded.changes), lines("warning: ", &loaded.warnings))
    })?;
    if loaded.failures.is_empty() {
        return Ok(());
    }
    Err(refused("not everything was loaded:", lines("  ", &loaded.failures).trim()))
}
