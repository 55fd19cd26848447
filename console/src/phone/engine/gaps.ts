// Measures interruptions of the received audio, also across a reload.

import type { AudioGap } from "../state";
import { lastPacketAt } from "../storage";
import { StallDetector } from "./stall";

const POLL_MS = 100;
const PACKET_MS = 20;
/** Shorter gaps are jitter. */
const GAP_MIN_MS = 100;
/** Gaps that follow each other within this time belong to one fault, and the longest of them counts. */
const SAME_FAULT_MS = 2_000;
/** An ongoing gap is reported each time that it has lasted this much longer. */
const SILENCE_REPORT_MS = 1_000;

export class GapMeter {
  gap?: AudioGap;
  private connection?: RTCPeerConnection;
  private stalls = new StallDetector();
  private packets = 0;
  private silenceReportedAt = 0;
  private timer?: ReturnType<typeof setInterval>;

  constructor(
    private readonly onGap: () => void,
    private readonly onSilence: () => void,
    private readonly onStall: () => void,
  ) {}

  /** Measures this connection. Without one, as during hold, the meter pauses and the silence does not count. */
  watch(connection?: RTCPeerConnection): void {
    if (connection === this.connection) return;
    if (!connection) lastPacketAt.set("");
    clearInterval(this.timer);
    this.connection = connection;
    this.packets = 0;
    this.stalls.restart();
    if (connection) this.timer = setInterval(() => void this.poll(connection), POLL_MS);
  }

  /** Forgets the previous call. */
  reset(): void {
    this.watch();
    this.gap = undefined;
    this.stalls = new StallDetector();
    lastPacketAt.set("");
  }

  private async poll(connection: RTCPeerConnection): Promise<void> {
    const report = await connection.getStats().catch(() => undefined);
    if (connection !== this.connection) return;
    report?.forEach((stats: RTCInboundRtpStreamStats) => {
      if (stats.type === "inbound-rtp" && stats.lastPacketReceivedTimestamp) {
        this.measure(stats.lastPacketReceivedTimestamp, stats.packetsReceived ?? 0);
      }
    });
    if (report && this.stalls.isStalled(report)) this.onStall();
  }

  private measure(latest: number, packets: number): void {
    const previous = Number(lastPacketAt.get()) || latest;
    if (latest < previous) return;
    // The audio that arrived between two polls is no gap, however late this poll is.
    const ms = Math.round(latest - previous - Math.max(0, packets - this.packets - 1) * PACKET_MS);
    this.packets = packets;
    lastPacketAt.set(String(latest));
    if (ms >= GAP_MIN_MS) this.record({ ms, endedAt: latest });
    if (Date.now() - Math.max(latest, this.silenceReportedAt) < SILENCE_REPORT_MS) return;
    this.silenceReportedAt = Date.now();
    this.onSilence();
  }

  private record(next: AudioGap): void {
    const { gap } = this;
    if (gap && next.ms <= gap.ms && next.endedAt - next.ms - gap.endedAt < SAME_FAULT_MS) return;
    this.gap = next;
    this.onGap();
  }
}
