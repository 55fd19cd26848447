//! Line tests: links, their results, and the messages of a running test.

use serde::{Deserialize, Serialize};
use tandem_media::line_test::{Load, SETTLE_MS};
use tandem_media::quality::{Impairment, quality};
use tandem_media::stream::Received;
use tandem_state::State;
use tandem_state::config::Brand;
use tandem_state::line_test::{Direction, LineTest, Run, Sample};
use utoipa::ToSchema;

use super::ice_server::IceServerView;
use crate::time::rfc3339;

/// A run without a sample for this long has been abandoned.
const ABANDONED_MS: u64 = 60_000;
/// The interval of a long probe's samples.
const STEADY_SAMPLE_MS: u64 = 10_000;

/// A line test's link and its results.
#[derive(Debug, Serialize, ToSchema)]
pub struct LineTestView {
    /// ID. Identifies the link. Example: `"9c1f0e5a7b3d4c2e"`.
    id: String,
    /// Prospect. The company or site whose line is tested. Example: `"Baker Street Bakery"`.
    name: String,
    /// Reseller. The reseller that owns the link. `null` for the provider's links. Example: `"partner"`.
    reseller: Option<String>,
    /// Calls. The most simultaneous calls that a run tries. Example: `20`.
    calls: u32,
    /// Creator. The user or token that created the link. Example: `"ann@example.com"`.
    created_by: String,
    /// Creation time. When the link was created. Example: `"2026-11-25T09:00:00.000Z"`.
    created_at: String,
    /// Expiry time. When the link stops working. Example: `"2026-12-02T09:00:00.000Z"`.
    expires_at: String,
    /// Runs. The results, newest first. A list of links has only the newest result, without steps and periods.
    runs: Vec<LineRunView>,
    /// URL. The link for the prospect. It appears only in the response that creates it.
    /// Example: `"https://n1.example.com:8080/line-test/5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

/// A line test, as its prospect sees it.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LineLinkView {
    /// Prospect. The company or site whose line is tested. Example: `"Baker Street Bakery"`.
    pub name: String,
    /// Calls. The most simultaneous calls that a run may try. Example: `20`.
    pub calls: u32,
    /// Expiry time. When the link stops working. Example: `"2026-12-02T09:00:00.000Z"`.
    pub expires_at: String,
    /// Brand. The brand of the reseller that owns the link, if it has one.
    pub brand: Option<Brand>,
    /// Nodes. The API URLs of the nodes that answer line tests. Empty behind a reverse proxy.
    /// Example: `["https://n1.example.com:8080"]`.
    pub nodes: Vec<String>,
    /// TURN. A browser without UDP can open a session with `relayed`.
    #[serde(default)]
    pub turn: bool,
}

/// The result of one use of a link.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LineRunView {
    /// ID. Identifies the run. Example: `"7b3d4c2e9c1f0e5a"`.
    pub id: String,
    /// Kind. `browser`, or `probe` for a run that goes on after the ramp. Example: `"browser"`.
    pub kind: String,
    /// Status. `running`, `finished` or `abandoned`. Example: `"finished"`.
    pub status: String,
    /// Start time. When the run started. Example: `"2026-11-25T09:10:00.000Z"`.
    pub started_at: String,
    /// Node. The node at which the run started. Example: `"n1"`.
    pub node: String,
    /// Relayed. The line carried no UDP, so the run went through a TURN server. Its result holds only for browser
    /// phones.
    #[serde(default)]
    pub relayed: bool,
    /// Calls that fit. The most simultaneous G.711 calls that had good quality. `null` until the ramp is complete.
    /// Example: `12`.
    pub calls_fit: Option<u32>,
    /// Calls tried. The most calls that the ramp may try. If all of them fit, the line may carry more. Example: `20`.
    pub calls_max: u32,
    /// Quality. The whole long probe, or else the ramp's single call. `null` before the first sample.
    pub quality: Option<LineSampleView>,
    /// Interruptions. How often a probe lost its session, with the line or with the node. Example: `0`.
    pub interruptions: u32,
    /// Unmeasured time. The seconds that those interruptions lasted. Example: `0`.
    pub interrupted_s: u64,
    /// Steps. The samples of the ramp, in order.
    pub steps: Vec<LineSampleView>,
    /// Periods. The timeline of a long probe. It has at most 48 periods, which grow with the probe.
    pub periods: Vec<LineSampleView>,
}

/// The measurements of one interval.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LineSampleView {
    /// End time. The end of the interval. Example: `"2026-11-25T09:10:11.000Z"`.
    pub at: String,
    /// Duration. The measured seconds. Example: `10`.
    pub duration_s: u64,
    /// Calls. The simultaneous calls on the line. Example: `1`.
    pub calls: u32,
    /// Good quality. Both directions had at most 2 % loss and 30 ms of jitter, and always a MOS of 4.0 or more.
    pub good: bool,
    /// Round-trip time. In milliseconds. Example: `24.5`.
    pub rtt_ms: f64,
    /// Upstream. From the prospect to the node.
    pub upstream: LineDirectionView,
    /// Downstream. From the node to the prospect.
    pub downstream: LineDirectionView,
}

/// The measurements of one direction.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LineDirectionView {
    /// Packets. The packets that arrived. Example: `498`.
    pub packets: u64,
    /// Packet loss. In percent. Example: `0.4`.
    pub loss_percent: f64,
    /// Jitter. The mean interarrival jitter in milliseconds. Example: `2.1`.
    pub jitter_ms: f64,
    /// MOS. The mean opinion score of a G.711 call by the E-model, from 1 to 4.5. Example: `4.35`.
    pub mos: f64,
    /// Lowest MOS. The score of the worst sample within the interval. Example: `4.35`.
    pub mos_min: f64,
}

/// A session at one node, to which the client connects with ICE and DTLS-SRTP.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LineSessionView {
    /// ID. Identifies the session, and is the node's ICE username fragment. Example: `"4c2e9c1f0e5a7b3d"`.
    pub id: String,
    /// Run. The ID of the session's run. Example: `"7b3d4c2e9c1f0e5a"`.
    pub run: String,
    /// Address. The node's IP address for media. Example: `"192.0.2.11"`.
    pub address: String,
    /// Port. The session's UDP port. Example: `20412`.
    pub port: u16,
    /// ICE password. Authenticates connectivity checks. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    pub ice_password: String,
    /// Fingerprint. The SHA-256 of the node's DTLS certificate in hexadecimal. The example is shortened.
    /// Example: `"2b540d53171d1b27"`.
    pub fingerprint: String,
    /// Load. The first interval, which begins with the end of the handshake.
    pub load: LineLoadView,
    /// ICE servers. The TURN servers of a relayed run. Absent otherwise.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ice_servers: Vec<IceServerView>,
}

/// The interval that a client measures next. The node's streams have the SSRCs 1, 2, and so on.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
pub struct LineLoadView {
    /// Calls. The number of G.711 streams in each direction. Example: `4`.
    pub calls: u32,
    /// Settling time. The milliseconds to wait under a new load before measuring. Example: `1000`.
    pub settle_ms: u64,
    /// Duration. The milliseconds to measure. Example: `4000`.
    pub duration_ms: u64,
    /// Steady. The ramp is complete, and the load stays for all further intervals.
    pub steady: bool,
}

/// The state of a run after a sample.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LineProgressView {
    /// Run. The results so far.
    pub run: LineRunView,
    /// Load. The next interval. `null` if the run is finished.
    pub load: Option<LineLoadView>,
}

impl LineTestView {
    pub fn of(view: &State, id: &str, link: &LineTest, is_listed: bool) -> LineTestView {
        let runs = link.runs.iter().rev().filter(|run| !is_listed || !run.steps.is_empty());
        let shown = |run| match is_listed {
            true => LineRunView::summary(view, run),
            false => LineRunView::of(view, run),
        };
        LineTestView {
            id: id.to_owned(),
            name: link.name.clone(),
            reseller: view.tenant(link.owner).map(|tenant| tenant.name.clone()),
            calls: link.calls,
            created_by: link.created_by.clone(),
            created_at: rfc3339(link.created),
            expires_at: rfc3339(link.expires),
            runs: runs.take(if is_listed { 1 } else { usize::MAX }).map(shown).collect(),
            url: None,
        }
    }
}

impl LineRunView {
    pub fn of(view: &State, run: &Run) -> LineRunView {
        let shown = |samples: &[Sample]| samples.iter().map(LineSampleView::of).collect();
        LineRunView {
            steps: shown(&run.steps),
            periods: shown(&run.periods),
            ..LineRunView::summary(view, run)
        }
    }

    fn summary(view: &State, run: &Run) -> LineRunView {
        let status = match run.is_finished {
            true => "finished",
            false if view.time.since_ms(run.updated) > ABANDONED_MS => "abandoned",
            false => "running",
        };
        LineRunView {
            id: run.id.clone(),
            kind: if run.steady_calls == 0 { "browser" } else { "probe" }.to_owned(),
            status: status.to_owned(),
            started_at: rfc3339(run.started),
            node: run.node.clone(),
            relayed: run.is_relayed,
            calls_fit: run.next_step().is_none().then(|| run.calls_fit()),
            calls_max: run.calls_max,
            quality: run.total().as_ref().map(LineSampleView::of),
            interruptions: run.interruptions,
            interrupted_s: run.interrupted_ms.div_ceil(1_000),
            steps: Vec::new(),
            periods: Vec::new(),
        }
    }
}

impl LineSampleView {
    fn of(sample: &Sample) -> LineSampleView {
        let shown = |direction: Direction| LineDirectionView {
            packets: direction.packets,
            loss_percent: (direction.loss_ppm() / 100) as f64 / 100.0,
            jitter_ms: (direction.jitter_us / 100) as f64 / 10.0,
            mos: f64::from(scored(direction, sample.rtt_us).mos_x100) / 100.0,
            mos_min: f64::from(direction.mos_x100) / 100.0,
        };
        LineSampleView {
            at: rfc3339(sample.at),
            duration_s: (sample.duration_ms + 500) / 1_000,
            calls: sample.calls,
            good: sample.fits(),
            rtt_ms: (sample.rtt_us / 100) as f64 / 10.0,
            upstream: shown(sample.up),
            downstream: shown(sample.down),
        }
    }
}

impl LineLoadView {
    pub fn of(load: Load) -> LineLoadView {
        let duration_ms = load.duration_ms.unwrap_or(STEADY_SAMPLE_MS);
        LineLoadView {
            calls: load.calls,
            settle_ms: SETTLE_MS,
            duration_ms,
            steady: load.duration_ms.is_none(),
        }
    }

    /// The load that the client's end applies.
    pub fn load(self) -> Load {
        Load { calls: self.calls, duration_ms: (!self.steady).then_some(self.duration_ms) }
    }
}

/// The direction with the MOS of its loss, jitter and delay. Without any packet, that is 1.
pub fn scored(direction: Direction, rtt_us: u64) -> Direction {
    let Direction { packets, lost, jitter_us, .. } = direction;
    let received = Received { packets, lost, jitter_us, ..Received::default() };
    let mos_x100 = quality(&received, rtt_us, Impairment::G711).map_or(100, |quality| quality.mos_x100);
    Direction { mos_x100, ..direction }
}
