//! Dispatches each command to its implementation.

mod account;
mod accounting;
mod backup;
mod backup_source;
mod bans;
mod bucket_backup;
mod bulk;
mod call_control;
mod calls;
mod cdrs;
mod certificates;
mod changes;
mod cluster;
mod commerce;
mod completion;
mod compliance;
pub(crate) mod config_file;
mod confirmation;
mod contracts;
mod cutover;
mod debits;
mod devices;
mod doctor;
mod drain;
mod erase;
mod force_quorum;
mod history;
mod impact;
pub(crate) mod import;
mod invoices;
mod line_test;
mod local;
mod manual;
mod move_data;
mod move_tenant;
mod number_import;
mod objects;
mod owner;
mod people;
mod quality;
mod rates;
mod reconcile;
mod refuse_entry;
mod registrations;
mod resources;
mod restore;
mod runbook;
mod salvage;
mod setup;
mod sms;
pub(crate) mod storage_key;
mod table_import;
mod tenant;
mod tenant_archive;
mod token;
mod trace;
mod trash;
mod trunk_test;

use std::future::Future;
use std::time::Duration;

pub(crate) use cluster::prepare;

use crate::cli::{
    AccountCommand, BansCommand, BlocksCommand, CallCommand, Cli, ClusterCommand, Command, DevicesCommand,
    ExplainCommand, InvoiceCommand, NodeCommand, ObjectsCommand, PeopleCommand, RatesCommand, Remote,
    SipCommand, TokenCommand, TrashCommand,
};
use crate::client::{Client, segment};
use crate::{demo, node};

/// Runs a command.
pub(crate) fn run(cli: Cli) -> anyhow::Result<()> {
    match cli.command {
        Command::Demo(args) if args.write_sample_history => demo::write_history(&args),
        Command::Demo(args) => wait(demo::run(args)),
        Command::Setup(args) => setup::run(&args),
        Command::Node(NodeCommand::Run { config, log_json, guarded_by }) => {
            node::run(&config, log_json, guarded_by)
        }
        Command::Node(NodeCommand::RtpLoader) => node::rtp_kernel::run_loader(),
        Command::Node(NodeCommand::Drain { node, reason, wait: seconds, remote }) => {
            let wait = Duration::from_secs(seconds);
            with_client(&remote, |client| drain::drain(client, node, &reason, wait, remote.format()))
        }
        Command::Node(NodeCommand::Undrain { node, remote }) => {
            with_client(&remote, |client| drain::undrain(client, node, remote.format()))
        }
        Command::Node(NodeCommand::Token { config }) => local::token(&config),
        Command::Node(NodeCommand::Peers { addresses, config }) => local::peers(&config, addresses),
        Command::Node(NodeCommand::MoveData { from, to }) => move_data::run(&from, &to),
        Command::Node(NodeCommand::RefuseEntry { position, config }) => {
            wait(refuse_entry::run(&config, position))
        }
        Command::Import(command) => import::run(command),
        Command::Cluster(command) => run_cluster(command),
        Command::Apply { file, dry_run, impact, at, prune, remote } => {
            let options = config_file::ApplyOptions { dry_run, impact, at, prune };
            with_client(&remote, |client| config_file::apply(client, &file, options, remote.format()))
        }
        Command::Export { with_secrets, remote } => {
            with_client(&remote, |client| config_file::export(client, with_secrets, remote.output))
        }
        Command::Calls { tenant, remote } => {
            with_client(&remote, |client| calls::list(client, tenant, remote.format()))
        }
        Command::Call(CallCommand::Show { id, remote }) => {
            with_client(&remote, |client| calls::show(client, id, remote.format()))
        }
        Command::Call(CallCommand::Control(command)) => call_control::run(command),
        Command::Call(CallCommand::Hangup { id, remote }) => {
            with_client(&remote, |client| calls::hangup(client, id))
        }
        Command::List { list, tenant, remote } => {
            with_client(&remote, |client| resources::list(client, list, tenant, remote.format()))
        }
        Command::Delete(args) => with_client(&args.remote, |client| resources::delete(client, &args)),
        Command::Registrations { tenant, refused: true, remote } => {
            with_client(&remote, |client| bans::failed_registrations(client, tenant, remote.format()))
        }
        Command::Registrations { tenant, refused: false, remote } => {
            with_client(&remote, |client| registrations::list(client, tenant, remote.format()))
        }
        Command::Trunks { action: Some(crate::cli::trunks::TrunksCommand::Reconcile(args)), .. } => {
            with_client(&args.remote, |client| reconcile::run(client, &args))
        }
        Command::Trunks { action: Some(crate::cli::trunks::TrunksCommand::Test(args)), .. } => {
            with_client(&args.remote, |client| trunk_test::run(client, &args))
        }
        Command::Trunks { action: None, remote } => {
            with_client(&remote, |client| resources::list(client, "trunks".to_owned(), None, remote.format()))
        }
        Command::Certificates(args) => certificates::run(args),
        Command::Changes(args) => with_client(&args.remote, |client| changes::list(client, &args)),
        Command::Undo(args) => with_client(&args.remote, |client| changes::undo(client, &args)),
        Command::Trash(TrashCommand::List { tenant, remote }) => {
            with_client(&remote, |client| trash::list(client, tenant, remote.format()))
        }
        Command::Trash(TrashCommand::Restore { entries: args, skip_conflicts }) => {
            with_client(&args.remote, |client| {
                trash::restore(client, args.tenant.as_deref(), &args.ids, skip_conflicts)
            })
        }
        Command::Trash(TrashCommand::Purge(args)) => {
            with_client(&args.remote, |client| trash::purge(client, args.tenant.as_deref(), &args.ids))
        }
        Command::Bans(BansCommand::List { remote }) => {
            with_client(&remote, |client| bans::bans(client, remote.format()))
        }
        Command::Bans(BansCommand::Lift { address, remote }) => {
            with_client(&remote, |client| bans::lift(client, address))
        }
        Command::Balance { tenant, remote } => {
            with_client(&remote, |client| account::balance(client, tenant, remote.format()))
        }
        Command::Account(command) => run_account(command),
        Command::Blocks(BlocksCommand::List { tenant, remote }) => {
            with_client(&remote, |client| account::blocks(client, tenant, remote.format()))
        }
        Command::Blocks(BlocksCommand::Lift { tenant, extension, remote }) => {
            with_client(&remote, |client| account::lift_block(client, tenant, extension))
        }
        Command::Rates(RatesCommand::Import(args)) => {
            with_client(&args.remote, |client| rates::import(client, &args))
        }
        Command::Rates(RatesCommand::Versions { deck, remote }) => {
            with_client(&remote, |client| rates::versions(client, deck, remote.format()))
        }
        Command::Rates(RatesCommand::Rollback { deck, version, force, remote }) => {
            with_client(&remote, |client| rates::rollback(client, deck, version, force))
        }
        Command::Tenant(command) => tenant::run(command),
        Command::Commerce(command) => commerce::run(command),
        Command::Sms(command) => sms::run(command),
        Command::Person(command) => erase::run(command),
        Command::Compliance(command) => compliance::run(command),
        Command::Invoices { filter, remote } => {
            with_client(&remote, |client| invoices::list(client, filter, remote.format()))
        }
        Command::Invoice(InvoiceCommand::Show { number, pdf, ubl, calls, remote }) => {
            with_client(&remote, |client| invoices::one(client, number, [pdf, ubl, calls], remote.format()))
        }
        Command::Invoice(InvoiceCommand::Credit { number, amount, line, reason, remote }) => {
            let body = tandem_api::views::CreditNoteBody { amount, lines: line, reason };
            with_client(&remote, |client| invoices::credit(client, number, body, remote.format()))
        }
        Command::Invoice(InvoiceCommand::Issue { tenant, remote }) => {
            with_client(&remote, |client| invoices::issue(client, tenant, remote.format()))
        }
        Command::Invoice(InvoiceCommand::Reissue { number, reason, dry_run, remote }) => {
            with_client(&remote, |client| {
                invoices::reissue(client, number, (reason, dry_run), remote.format())
            })
        }
        Command::Invoice(InvoiceCommand::Acknowledge { number, remote }) => {
            with_client(&remote, |client| invoices::acknowledge(client, number))
        }
        Command::Invoice(InvoiceCommand::Preview { tenant, pdf, remote }) => {
            with_client(&remote, |client| invoices::preview(client, tenant, pdf, remote.format()))
        }
        Command::Explain(ExplainCommand::Call { tenant, from, to, remote }) => {
            with_client(&remote, async |client| {
                rates::explain(client, &tenant, &from, &to, remote.format()).await
            })
        }
        Command::Cdrs(args) => with_client(&args.remote, |client| cdrs::list(client, &args)),
        Command::History(args) => with_client(&args.remote, |client| history::run(client, &args)),
        Command::Quality(args) => with_client(&args.remote, |client| quality::report(client, &args)),
        Command::Devices(DevicesCommand::Import { file, tenant, usual, remote }) => {
            with_client(&remote, |client| devices::import(client, file, tenant, usual, remote.format()))
        }
        Command::People(PeopleCommand::Import { file, tenant, options, remote }) => {
            with_client(&remote, |client| people::import(client, file, tenant, options, remote.format()))
        }
        Command::Objects(command) => run_objects(command),
        Command::Token(command) => run_token(command),
        Command::Backup { file, config: Some(config), skip_damaged, .. } => {
            backup::backup_stopped(&config, &file, skip_damaged)
        }
        Command::Backup { file, config: None, skip_damaged, remote } => {
            with_client(&remote, |client| backup::backup(client, file, skip_damaged))
        }
        Command::Restore { file, bucket, skip_damaged, drill, config } => {
            let options = tandem_cluster::RestoreOptions { skips_damaged: skip_damaged, is_drill: drill };
            wait(restore::restore(&file, bucket, &config, options))
        }
        Command::Salvage { data: None, accept_lost_writes, remote, .. } => with_client(&remote, |client| {
            salvage::accept_lost_writes(client, accept_lost_writes.unwrap_or_default())
        }),
        Command::Salvage { data: Some(data), storage_key, remote, .. } => {
            with_client(&remote, |client| salvage::run(client, data, storage_key, remote.format()))
        }
        Command::Sip(SipCommand::Trace(args)) => {
            with_client(&args.remote, |client| trace::trace(client, &args))
        }
        Command::Runbook { name } => runbook::show(name.as_deref()),
        Command::Manual { name, url, out } => manual::write(&name, url.as_deref(), &out),
        Command::Completion { shell } => completion::show(shell),
        Command::LineTest(args) => wait(line_test::run(&args)),
        Command::Doctor { remote } => with_client(&remote, |client| doctor::run(client, remote.format())),
    }
}

fn run_cluster(command: ClusterCommand) -> anyhow::Result<()> {
    match command {
        ClusterCommand::Init { config, output } => cluster::init(&config, output),
        ClusterCommand::Join { token, config, output } => wait(cluster::join(&token, &config, output)),
        ClusterCommand::Invite { role, non_voting, remote } => {
            with_client(&remote, |client| cluster::invite(client, None, role, non_voting, remote.format()))
        }
        ClusterCommand::Add { node, role, non_voting, remote } => with_client(&remote, |client| {
            cluster::invite(client, Some(node), role, non_voting, remote.format())
        }),
        ClusterCommand::Status { watch, remote } => {
            with_client(&remote, |client| cluster::status(client, watch, remote.format()))
        }
        ClusterCommand::Promote { node, remote } => {
            with_client(&remote, |client| cluster::promote(client, node, remote.format()))
        }
        ClusterCommand::Remove { node, remote } => {
            with_client(&remote, |client| cluster::remove(client, node, remote.format()))
        }
        ClusterCommand::TransferLeader { node, remote } => {
            with_client(&remote, |client| cluster::transfer_leader(client, node, remote.format()))
        }
        ClusterCommand::ForceQuorum { config, lost, history_from, bucket, accept_missing_history } => {
            wait(force_quorum::force_quorum(
                &config,
                &lost,
                history_from.map(|file| (file, bucket)),
                accept_missing_history,
            ))
        }
        ClusterCommand::Dns { domain, remote } => {
            with_client(&remote, |client| cluster::dns::dns(client, domain, remote.format()))
        }
        ClusterCommand::RotateKey { remote } => {
            with_client(&remote, |client| cluster::rotate_key(client, remote.format()))
        }
        ClusterCommand::Time { set, remote } => {
            with_client(&remote, |client| cluster::time::time(client, set, remote.format()))
        }
        ClusterCommand::Version { hold, raise, remote } => with_client(&remote, |client| {
            cluster::version::version(client, (hold || raise).then_some(hold), remote.format())
        }),
        ClusterCommand::Survival { on, off, release, remote } => with_client(&remote, |client| {
            cluster::survival::survival(client, (on || off).then_some(on), release, remote.format())
        }),
        ClusterCommand::Drill { end, remote } => {
            with_client(&remote, |client| cluster::drill::drill(client, end, remote.format()))
        }
        ClusterCommand::RotateCa { remote } => {
            with_client(&remote, |client| cluster::rotate_ca(client, remote.format()))
        }
        ClusterCommand::Hash { remote } => {
            with_client(&remote, |client| cluster::hash(client, remote.format()))
        }
    }
}

fn run_account(command: AccountCommand) -> anyhow::Result<()> {
    let (kind, args) = match command {
        AccountCommand::TopUp(args) => ("top_up", args),
        AccountCommand::Refund(args) => ("refund", args),
        AccountCommand::Adjust(args) => ("adjustment", args),
        AccountCommand::Charge { tenant, amount, text, product, remote } => {
            let body = serde_json::json!({"amount": amount, "text": text, "product": product});
            let done = format!(
                "booked a charge of {amount} for the next invoice, which adds tax if the tenant's prices are net"
            );
            return with_client(&remote, |client| {
                account::post(client, &tenant, ("charges", done.as_str()), &body, remote.format())
            });
        }
        AccountCommand::WriteOff { tenant, invoice, amount, reason, remote } => {
            let body = serde_json::json!({"invoice": invoice, "amount": amount, "reason": reason});
            return with_client(&remote, |client| {
                account::post(client, &tenant, ("write-offs", "booked the write-off"), &body, remote.format())
            });
        }
        AccountCommand::Reverse { tenant, entry, reason, remote } => {
            let (path, body) = (
                format!("ledger/{}/reverse", crate::client::segment(&entry)),
                serde_json::json!({"reason": reason}),
            );
            return with_client(&remote, |client| {
                account::post(client, &tenant, (&path, "booked the reversal"), &body, remote.format())
            });
        }
        AccountCommand::Rerate { tenant, since, until, reason, dry_run, current_prices, remote } => {
            let since = cdrs::parse_time(Some(&since), "--since")?;
            let until = cdrs::parse_time(until.as_deref(), "--until")?;
            let mut body =
                serde_json::json!({"since": since, "until": until, "reason": reason, "dry_run": dry_run});
            // A node of an earlier release refuses the field.
            if current_prices && let Some(fields) = body.as_object_mut() {
                fields.insert("prices".to_owned(), "current".into());
            }
            return with_client(&remote, async |client| {
                account::rerate(client, &tenant, &body, remote.format()).await
            });
        }
        AccountCommand::Ledger { tenant, last, remote } => {
            return with_client(&remote, |client| account::ledger(client, tenant, last, remote.format()));
        }
    };
    with_client(&args.remote, |client| account::add_entry(client, kind, &args))
}

fn run_objects(command: ObjectsCommand) -> anyhow::Result<()> {
    match command {
        ObjectsCommand::Put { tenant, name, file, remote } => with_client(&remote, async |client| {
            objects::put(client, &tenant, &name, &file, remote.format()).await
        }),
        ObjectsCommand::Get { tenant, name, file, remote } => {
            with_client(&remote, async |client| objects::get(client, &tenant, &name, file).await)
        }
        ObjectsCommand::List { tenant, remote } => with_client(&remote, |client| {
            resources::list(client, "objects".to_owned(), Some(tenant), remote.format())
        }),
        ObjectsCommand::Remove { tenant, name, remote } => {
            with_client(&remote, async |client| objects::remove(client, &tenant, &name).await)
        }
    }
}

fn run_token(command: TokenCommand) -> anyhow::Result<()> {
    match command {
        TokenCommand::Create { rights, id, remote } => {
            with_client(&remote, |client| token::create(client, rights, id, remote.format()))
        }
        TokenCommand::List { remote } => with_client(&remote, |client| token::list(client, remote.format())),
        TokenCommand::Revoke { id, remote } => with_client(&remote, |client| token::revoke(client, id)),
    }
}

/// Runs a command that needs an API client.
fn with_client<F: Future<Output = anyhow::Result<()>>>(
    remote: &Remote,
    command: impl FnOnce(Client) -> F,
) -> anyhow::Result<()> {
    let client = Client::from_environment(&remote.api)?;
    wait(command(client))
}

fn wait(work: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(work)
}

/// The API path of a list, for one tenant or for the whole cluster.
fn scoped(tenant: Option<&str>, list: &str) -> String {
    match tenant {
        Some(tenant) => format!("/v1/tenants/{}/{list}", segment(tenant)),
        None => format!("/v1/{list}"),
    }
}
