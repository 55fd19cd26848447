//! `tandem line-test`: a ramp and a long probe from the prospect's machine. The node decides each load and stores each
//! sample. When a session is lost, the run continues at the next node.

mod report;

use std::time::Duration;

use serde_json::json;
use tandem_api::views::phones::line_test::{
    LineLinkView, LineLoadView, LineProgressView, LineRunView, LineSessionView,
};
use tandem_media::ice::Credentials;
use tandem_media::line_test::Session;
use tandem_transport::rtp::line_test::Probe;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::cli::line_test::LineTestArgs;
use crate::client::{Client, segment};
use crate::failure::{refused, usage};
use crate::output::{progress, show};

/// The shortest interval that the node accepts, with a margin.
const INTERVAL_MIN: Duration = Duration::from_millis(1_500);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// The ramp fails after this time without a sample. The long probe tries until its end.
const RAMP_PATIENCE: Duration = Duration::from_secs(120);

struct Test<'a> {
    args: &'a LineTestArgs,
    /// The link's path in the API.
    path: String,
    /// The run's ID, once a node has started it.
    run: Option<String>,
    result: Option<LineRunView>,
    /// The time of the last stored sample, or of the start.
    measured: Instant,
    /// The end of the long probe, once it has begun.
    end: Option<Instant>,
    /// Becomes true with SIGINT or SIGTERM.
    stop: watch::Receiver<bool>,
}

pub(super) async fn run(args: &LineTestArgs) -> anyhow::Result<()> {
    let (origin, secret) =
        args.link.trim().trim_end_matches('/').split_once("/line-test/").ok_or_else(|| {
            usage(
                "this is not the link of a line test",
                "give the whole link, such as https://HOST/line-test/SECRET",
            )
        })?;
    let path = format!("/v1/line-test-links/{}", segment(secret));
    let client = Client::new(origin, String::new())?;
    let link: LineLinkView = client.get_status(&path).await?;
    check_limits(args, &link)?;
    let others = link.nodes.iter().filter(|node| *node != origin).filter_map(|node| client.at(node).ok());
    let nodes: Vec<Client> = std::iter::once(client.clone()).chain(others).collect();
    let (measured, stop) = (Instant::now(), watch_signals()?);
    let mut test = Test { args, path, run: None, result: None, measured, end: None, stop };
    let outcome = test.run_at(&nodes).await;
    if let Some(result) = &test.result {
        show(args.output, result, report::text)?;
    }
    outcome
}

fn check_limits(args: &LineTestArgs, link: &LineLinkView) -> anyhow::Result<()> {
    let calls_max = args.max_calls.unwrap_or(link.calls);
    if calls_max > link.calls || args.calls > calls_max {
        let hint = "lower --calls or --max-calls, or ask for a link with more calls";
        return Err(usage(format!("the call limit of this test is {}", calls_max.min(link.calls)), hint));
    }
    let left = link.expires_at.parse::<jiff::Timestamp>()?.duration_since(jiff::Timestamp::now());
    if left.is_negative() || left.unsigned_abs() < args.duration {
        let hint = "give a shorter --duration, or ask for a link that is valid for longer";
        return Err(usage(
            format!("the link expires at {}, before the test would end", link.expires_at),
            hint,
        ));
    }
    Ok(())
}

fn watch_signals() -> anyhow::Result<watch::Receiver<bool>> {
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    let (sender, stop) = watch::channel(false);
    tokio::spawn(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
        sender.send_replace(true);
    });
    Ok(stop)
}

impl Test<'_> {
    /// Runs sessions at the nodes in turn, until the run is finished or cannot go on.
    async fn run_at(&mut self, nodes: &[Client]) -> anyhow::Result<()> {
        let mut first_error = None;
        for (node, tries) in nodes.iter().cycle().zip(1..) {
            let Err(error) = self.session(node).await else { break };
            if self.result.is_none() {
                let error = first_error.take().unwrap_or(error);
                if tries >= nodes.len() || self.is_stopped() {
                    return Err(error);
                }
                first_error = Some(error);
                continue;
            }
            let end = self.end.unwrap_or(self.measured + RAMP_PATIENCE);
            if self.is_stopped() || Instant::now() >= end || self.is_link_gone(node).await {
                return Err(error.context("the test ended early"));
            }
            progress(&format!("interrupted ({error}); trying the next node"));
            sleep(RETRY_DELAY).await;
        }
        Ok(())
    }

    /// Whether a node that is up says that the link has expired or was removed.
    async fn is_link_gone(&self, node: &Client) -> bool {
        let link = node.get_status::<LineLinkView>(&self.path).await;
        link.is_err_and(|error| error.to_string().contains("this link has expired"))
    }

    /// Measures at one node until the run is finished.
    async fn session(&mut self, node: &Client) -> anyhow::Result<()> {
        let body = json!({"calls": self.args.max_calls, "steady_calls": self.args.calls, "run": self.run});
        let session: LineSessionView = self.post(node, "sessions", &body).await?;
        self.run = Some(session.run.clone());
        let probe = self.connect(&session).await?;
        let mut interrupted_ms =
            if self.result.is_some() { millis(self.measured.elapsed()).max(1) } else { 0 };
        let (mut load, mut is_settled) = (session.load, false);
        loop {
            let is_last = self.wait(load, is_settled).await;
            let reading = probe.read().ok_or_else(|| refused("the node stopped answering over UDP", ""))?;
            let body = json!({
                "session": session.id, "packets": reading.packets, "lost": reading.lost,
                "jitter_us": reading.jitter_us, "rtt_us": probe.rtt_us(),
                "interrupted_ms": std::mem::take(&mut interrupted_ms), "last": is_last,
            });
            let LineProgressView { run, load: next } = self.post(node, "samples", &body).await?;
            report::show_progress(&run, self.end.map(|end| end.saturating_duration_since(Instant::now())));
            (self.result, self.measured) = (Some(run), Instant::now());
            let Some(next) = next else { return Ok(()) };
            probe.set_load(next.load());
            (is_settled, load) = (load.steady, next);
        }
    }

    async fn connect(&self, session: &LineSessionView) -> anyhow::Result<Probe> {
        let address = (session.address.parse::<std::net::IpAddr>()?, session.port).into();
        let credentials = Credentials { ufrag: session.id.clone(), password: session.ice_password.clone() };
        // The streams are silence, so the probe does not check the node's certificate.
        let probe =
            Probe::start(&Session { address, credentials, fingerprint: [0; 32] }, session.load.load())?;
        while !probe.is_connected() {
            if probe.is_over() || self.is_stopped() {
                let hint = "calls need UDP; allow it to the provider's RTP ports in the firewall";
                return Err(refused(format!("no answer over UDP from {address}"), hint));
            }
            sleep(Duration::from_millis(10)).await;
        }
        Ok(probe)
    }

    /// Waits for the end of an interval. Returns whether it is the run's last.
    async fn wait(&mut self, load: LineLoadView, is_settled: bool) -> bool {
        let start = Instant::now() + Duration::from_millis(if is_settled { 0 } else { load.settle_ms });
        let mut until = start + Duration::from_millis(load.duration_ms);
        if load.steady {
            until = until.min(*self.end.get_or_insert(start + self.args.duration));
        }
        sleep_until(start + INTERVAL_MIN).await;
        tokio::select! {
            () = sleep_until(until) => {}
            _ = self.stop.wait_for(|stop| *stop) => {}
        }
        self.is_stopped() || self.end.is_some_and(|end| Instant::now() + INTERVAL_MIN > end)
    }

    fn is_stopped(&self) -> bool {
        *self.stop.borrow()
    }

    async fn post<T: serde::de::DeserializeOwned>(
        &self,
        node: &Client,
        list: &str,
        body: &serde_json::Value,
    ) -> anyhow::Result<T> {
        let response = timeout(REQUEST_TIMEOUT, node.post(&format!("{}/{list}", self.path), &[], body)).await;
        response.unwrap_or_else(|_| Err(refused("the node did not answer in time", "")))
    }
}

fn millis(duration: Duration) -> u32 {
    u32::try_from(duration.as_millis()).unwrap_or(u32::MAX)
}
