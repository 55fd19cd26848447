//! Measures what the age of a cluster costs. Prints one JSON line.
//!
//! `tandem-bench age DIRECTORY MONTHS [CALLS_PER_MONTH] [TENANTS]`
//!
//! One node gets a history of free calls through the Raft log. Every second call leaves a recording, and every
//! twentieth a message, each with tiny audio. Each tenant gets and pays an invoice for each month, with tiny files.
//! The history stays in `DIRECTORY`. The first run only writes it, and may do so under `eatmydata`. Each further one
//! resets the history, adds one day, and measures.

mod billing;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde_json::json;
use tandem_cluster::archive::{CdrFilter, CdrQuery};
use tandem_cluster::{Cluster, PieceName, Pieces, set_wall_clock_offset};
use tandem_state::archive::Stream;
use tandem_state::bundles::{BundleRow, plan};
use tandem_state::config::{ConfigChange, Recording, Retention, VoicemailMessage};
use tandem_state::privacy::PrivacyAction;
use tandem_state::{
    Attempt, CallChange, CallEpoch, CallId, Command, FileHash, NewCall, Principal, Role, TenantId,
};

use crate::support::calls::{attempt, new_call, party};
use crate::support::{Failed, bytes_in, memory_kb, start};

const DAY_MS: i64 = 86_400_000;
const MONTH_DAYS: i64 = 30;
/// Concurrent calls.
const LINES: u64 = 256;
/// The outside numbers that are called in turn.
const NUMBERS: u64 = 50_021;
const PASSPHRASE: &str = "a benchmark's passphrase";
/// The file with the time of the history's end. It exists once the history is complete.
const END: &str = "end-ms";

#[derive(Clone, Copy)]
struct Size {
    months: i64,
    calls: u64,
    tenants: u32,
}

#[tokio::main]
pub(crate) async fn main() -> Result<(), Failed> {
    let args: Vec<String> = crate::arguments().collect();
    let number = |at: usize, default: u64| args.get(at).map_or(Ok(default), |text| text.parse::<u64>());
    let size = Size {
        months: number(1, 6)?.try_into()?,
        calls: number(2, 100_000)?,
        tenants: number(3, 10_000)?.try_into()?,
    };
    let folder = PathBuf::from(args.first().ok_or("name a directory")?);
    let folder = folder.join(format!("{}-{}-{}", size.months, size.calls, size.tenants));
    if folder.join(END).exists() { measure(&folder, size).await } else { generate(&folder, size).await }
}

fn wall_ms() -> Result<i64, Failed> {
    Ok(std::time::UNIX_EPOCH.elapsed()?.as_millis().try_into()?)
}

/// Starts the node at this time. Cluster time steps over the time for which it was down.
async fn start_at(data: &Path, at_ms: i64) -> Result<Cluster, Failed> {
    set_wall_clock_offset(at_ms - wall_ms()?);
    let node = start("n1", data).await?;
    commit(&node, Command::Tick).await?;
    if node.now().0.abs_diff(at_ms.try_into()?) > 3_600_000 {
        return Err("cluster time has not followed the clock".into());
    }
    Ok(node)
}

async fn commit(node: &Cluster, command: Command) -> Result<(), Failed> {
    node.propose(Principal::Node(node.node_id()), None, command).await?.outcome?;
    Ok(())
}

async fn generate(folder: &Path, size: Size) -> Result<(), Failed> {
    if folder.exists() {
        std::fs::remove_dir_all(folder)?;
    }
    // TLS checks certificates by the real clock, so the history ends yesterday, and the first one is of today.
    let (data, end_ms) = (folder.join("data"), wall_ms()? - DAY_MS);
    tandem_cluster::init(&data)?;
    for months_left in (0..size.months).rev() {
        let node = start_at(&data, end_ms - months_left * MONTH_DAYS * DAY_MS).await?;
        for tenant in node.view().config().tenants.len()..size.tenants.try_into()? {
            commit(&node, billing::customer(&format!("t{tenant}"))?).await?;
        }
        billing::end_month(&node).await?;
        close_periods(&node).await?;
        place_calls(&node, size.calls, size).await?;
        bundle_audio(&node, &data, size, 1).await?;
        if months_left == 0 {
            close_periods(&node).await?;
        }
        node.purge_log(node.applied()).await?;
        node.shutdown().await;
    }
    Ok(std::fs::write(folder.join(END), end_ms.to_string())?)
}

/// Does the work of the node's jobs.
async fn close_periods(node: &Cluster) -> Result<(), Failed> {
    blocking(node, |node| {
        while node.archive().cdr_span().is_err() {
            std::thread::sleep(Duration::from_millis(50));
        }
        while node.archive().close_period(&node.view())? {}
        while node.archive().update_catalog()? > 0 {}
        Ok(())
    })
    .await
    .map(drop)
}

async fn place_calls(node: &Cluster, count: u64, size: Size) -> Result<(), Failed> {
    let first = node.view().archive.count(Stream::Cdrs);
    let line = |line: u64| {
        let node = node.clone();
        tokio::spawn(async move {
            for nth in (first + line..first + count).step_by(LINES.try_into()?) {
                place_call(&node, nth, size).await?;
            }
            Ok::<(), Failed>(())
        })
    };
    for task in Vec::from_iter((0..LINES).map(line)) {
        task.await??;
    }
    Ok(())
}

fn number(nth: u64) -> String {
    format!("+4420794{:05}", nth % NUMBERS)
}

async fn place_call(node: &Cluster, nth: u64, size: Size) -> Result<(), Failed> {
    // The IDs of real calls are not in order.
    let (id, now) =
        (CallId(u128::from(nth + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835)), node.now());
    let (tenant, to) = (TenantId(u32::try_from(nth % u64::from(size.tenants))? + 1), party(&number(nth)));
    let change = |answer| CallChange {
        attempts: vec![Attempt { to: to.clone(), ..attempt(now, answer) }],
        ..CallChange::default()
    };
    let call = NewCall { tenant, to: to.clone(), change: change(None), ..new_call(node.node_id(), id, now) };
    commit(node, Command::CreateCall { node_epoch: node.node_epoch(), call, invite: None }).await?;
    commit(node, Command::EndCall { call: id, epoch: CallEpoch(1), change: change(Some(now)) }).await?;
    leave_audio(node, (tenant, id), nth, size).await
}

async fn leave_audio(
    node: &Cluster,
    (tenant, call): (TenantId, CallId),
    nth: u64,
    size: Size,
) -> Result<(), Failed> {
    let round = nth / u64::from(size.tenants) + u64::from(tenant.0);
    if !round.is_multiple_of(2) && round % 20 != 1 {
        return Ok(());
    }
    let (name, now) = (node.view().tenant_name(tenant), node.now());
    let (id, sound) =
        (VoicemailMessage::id_of(now, call, 0), node.store_file(nth.to_le_bytes().to_vec()).await?);
    let change = if round.is_multiple_of(2) {
        let parties = vec![party("100"), party(&number(nth))];
        ConfigChange::put(
            name,
            Recording { id, call, start: now, seconds: 60, sound, parties, ..Default::default() },
        )
    } else {
        let (extension, from) = ((100 + round / 20 % 10).to_string(), number(nth));
        let message =
            VoicemailMessage { id, extension, from, time: now, seconds: 20, sound, ..Default::default() };
        ConfigChange::put(name, message)
    };
    commit(node, Command::Configure { changes: vec![change] }).await
}

/// Does the work of the job for every `step`th tenant, and deletes the files that would go within an hour.
async fn bundle_audio(node: &Cluster, data: &Path, size: Size, step: u32) -> Result<(), Failed> {
    let line = |line: u32| {
        let node = node.clone();
        tokio::spawn(async move {
            for tenant in (line * step + 1..=size.tenants).step_by((32 * step).try_into()?).map(TenantId) {
                let view = node.view();
                for addition in plan::additions(&view, tenant) {
                    let rows = addition.rows.iter().filter_map(|key| BundleRow::of(&view, key)).collect();
                    commit(&node, node.edit_bundle(&view, addition.bundle).await?.add(rows).await?).await?;
                }
                let view = node.view();
                if let Some((bundle, rows)) = plan::due_invoices(&view, tenant) {
                    commit(&node, node.edit_bundle(&view, bundle).await?.add(rows).await?).await?;
                }
            }
            Ok::<(), Failed>(())
        })
    };
    for task in Vec::from_iter((0..32).map(line)) {
        task.await??;
    }
    let names = std::fs::read_dir(data.join("files"))?.flatten();
    let all = names.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect();
    blocking(node, move |node| Ok(node.delete_unreferenced_files(all)?)).await.map(drop)
}

/// Returns the result and the seconds of work that blocks.
async fn blocking<T: Send + 'static>(
    node: &Cluster,
    work: impl FnOnce(Cluster) -> Result<T, Failed> + Send + 'static,
) -> Result<(T, f64), Failed> {
    let (node, began) = (node.clone(), Instant::now());
    Ok((tokio::task::spawn_blocking(move || work(node)).await??, began.elapsed().as_secs_f64()))
}

#[expect(clippy::print_stdout, reason = "the result")]
async fn measure(folder: &Path, size: Size) -> Result<(), Failed> {
    let (scratch, end_ms) =
        (folder.join("scratch"), std::fs::read_to_string(folder.join(END))?.parse::<i64>()?);
    let data = working_copy(folder, &scratch)?;
    let began = Instant::now();
    let node = start_at(&data, end_ms + DAY_MS).await?;
    let mut result = BTreeMap::from([("restart_s", began.elapsed().as_secs_f64())]);
    tokio::time::sleep(Duration::from_secs(10)).await;
    result.insert("memory_mb", memory_kb("RssAnon:")? as f64 / 1e3);
    result.insert("snapshot_mb", node.view().encode_snapshot().len() as f64 / 1e6);
    result.insert("invoices_in_state", node.view().config().invoices.len() as f64);
    result.insert("payments_in_state", node.view().commerce.payments().len() as f64);
    result.insert("bundles", node.view().bundles.all().len() as f64);
    result.insert("disk_mb", bytes_in(&data.join("archive"))? as f64 / 1e6);
    result.extend(blocking(&node, move |node| queries(&node, size)).await?.0);

    let (known, _) = blocking(&node, |node| back_up(&node, Pieces::default())).await?;
    place_calls(&node, size.calls / MONTH_DAYS as u64, size).await?;
    bundle_audio(&node, &data, size, MONTH_DAYS as u32).await?;
    let ((_, bytes), seconds) = blocking(&node, |node| back_up(&node, known.0)).await?;
    result.extend([("backup_mb", bytes as f64 / 1e6), ("backup_s", seconds)]);
    result.insert("retention_s", expire_a_day(&node, size).await?);

    let token = node.invite(Role::Full, Duration::from_secs(600)).await?;
    node.purge_log(node.applied()).await?;
    let began = Instant::now();
    tandem_cluster::join(&scratch.join("new"), &token, "").await?;
    let new = start("n2", &scratch.join("new")).await?;
    place_call(&new, u64::MAX / 2, size).await?;
    result.insert("first_call_s", began.elapsed().as_secs_f64());
    while new.archive().missing_records() > 0 {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    result.insert("history_s", began.elapsed().as_secs_f64());
    new.shutdown().await;
    node.shutdown().await;
    println!("{}", json!(result));
    Ok(())
}

/// Resets the directory to the end of its history.
fn working_copy(folder: &Path, scratch: &Path) -> Result<PathBuf, Failed> {
    let (data, pristine) = (folder.join("data"), folder.join("pristine"));
    if scratch.exists() {
        std::fs::remove_dir_all(scratch)?;
    }
    std::fs::create_dir(scratch)?;
    if pristine.exists() {
        mirror(&pristine, &data)?
    } else {
        mirror(&data, &pristine)?
    }
    std::process::Command::new("sync").status()?;
    Ok(data)
}

/// Makes `to` like `from`. A file with a hash as its name never changes, so a link does for it. A node refuses a copy
/// of `identity.json`, so that file stays in place.
fn mirror(from: &Path, to: &Path) -> Result<(), Failed> {
    std::fs::create_dir_all(to)?;
    let names = |folder: &Path| -> Result<BTreeSet<OsString>, Failed> {
        let all = std::fs::read_dir(folder)?.map(|entry| entry.map(|entry| entry.file_name()));
        Ok(all
            .filter(|name| !name.as_ref().is_ok_and(|name| name == "identity.json"))
            .collect::<Result<_, _>>()?)
    };
    let (wanted, present) = (names(from)?, names(to)?);
    for path in present.difference(&wanted).map(|name| to.join(name)) {
        if path.is_dir() { std::fs::remove_dir_all(path)? } else { std::fs::remove_file(path)? }
    }
    for name in &wanted {
        let (from, to) = (from.join(name), to.join(name));
        match name.to_str().is_some_and(|name| name.parse::<FileHash>().is_ok()) {
            true if present.contains(name) => {}
            true => std::fs::hard_link(from, to)?,
            false if from.is_dir() => mirror(&from, &to)?,
            false => drop(std::fs::copy(from, to)?),
        }
    }
    Ok(())
}

/// The medians of nine queries, each for another tenant or number.
fn queries(node: &Cluster, size: Size) -> Result<[(&'static str, f64); 2], Failed> {
    let median_ms = |query: &dyn Fn(u64) -> Result<usize, Failed>| {
        let mut times = Vec::new();
        for nth in 1..=9 {
            let began = Instant::now();
            (query(nth)? > 0).then_some(()).ok_or("a query has found nothing")?;
            times.push(began.elapsed());
        }
        times.sort();
        Ok::<_, Failed>(times.get(4).map_or(0.0, |time| time.as_secs_f64() * 1e3))
    };
    let page = median_ms(&|nth| {
        let tenant = Some(TenantId(u32::try_from(nth * 97)? % size.tenants + 1));
        Ok(node.archive().cdrs(&CdrQuery { tenant, limit: 50, ..CdrQuery::default() })?.items.len())
    })?;
    let of_number = median_ms(&|nth| {
        let filter = CdrFilter { number: Some(number(nth * 997)), ..CdrFilter::default() };
        let found = node.archive().search_cdrs(&CdrQuery { limit: 1_000, ..CdrQuery::default() }, &filter)?;
        found
            .next_cursor
            .is_none()
            .then_some(found.items.len())
            .ok_or("the number has more than a page".into())
    })?;
    Ok([("page_ms", page), ("number_ms", of_number)])
}

/// Returns the backup's pieces, and the bytes that it has written.
fn back_up(node: &Cluster, mut known: Pieces) -> Result<(Pieces, usize), Failed> {
    let (mut bytes, mut own) = (0, Vec::new());
    let mut sink = |_: &PieceName, piece: Vec<u8>| {
        bytes += piece.len();
        Ok(())
    };
    let pieces = node.incremental_backup(PASSPHRASE, &mut known, &mut sink, &mut own)?;
    Ok((pieces, bytes + own.len()))
}

/// Expires the oldest day's worth of CDRs and events. Returns the seconds that their removal from the disk takes.
async fn expire_a_day(node: &Cluster, size: Size) -> Result<f64, Failed> {
    for (name, stream) in [("cdrs", Stream::Cdrs), ("events", Stream::Events)] {
        // Every record has this age, so `end` decides what expires.
        let rule = Retention { name: name.into(), keep: "1s".parse()?, allow_short: true };
        commit(node, Command::Configure { changes: vec![ConfigChange::put("", rule)] }).await?;
        let end = size.calls / MONTH_DAYS as u64;
        let (expiry, _) =
            blocking(node, move |node| Ok(node.archive().next_expiry(&node.view(), stream, end)?)).await?;
        commit(node, PrivacyAction::Expire(expiry.ok_or("nothing expires")?).into()).await?;
    }
    Ok(blocking(node, |node| Ok(node.archive().remove_expired(&node.view())?)).await?.1)
}
