// Detects a connection that receives nothing any more.

/** The server sends RTCP at least every 7.5 s, also while the other party is silent. */
const STALL_MS = 10_000;

/** The counters of a statistics entry that grow with RTP or RTCP from the server. */
interface Arrivals {
  packetsReceived?: number;
  roundTripTimeMeasurements?: number;
  reportsSent?: number;
}

const STREAMS = ["inbound-rtp", "remote-inbound-rtp", "remote-outbound-rtp"];

export class StallDetector {
  private arrivals = 0;
  private since = Date.now();
  /** Doubles with each stall in a row, so that a call that cannot be helped is disturbed ever less. */
  private limitMs = STALL_MS;

  /** Starts to wait for another connection's packets. */
  restart(): void {
    this.arrivals = 0;
    this.since = Date.now();
  }

  /** Takes the connection's current statistics, and returns true once for each stall. */
  isStalled(report: RTCStatsReport): boolean {
    let arrivals = 0;
    report.forEach((stats: RTCStats & Arrivals) => {
      const { type, packetsReceived = 0, roundTripTimeMeasurements = 0, reportsSent = 0 } = stats;
      if (STREAMS.includes(type)) arrivals += packetsReceived + roundTripTimeMeasurements + reportsSent;
    });
    if (arrivals > this.arrivals) {
      this.since = Date.now();
      this.limitMs = STALL_MS;
    }
    this.arrivals = arrivals;
    if (Date.now() - this.since < this.limitMs) return false;
    this.since = Date.now();
    this.limitMs *= 2;
    return true;
  }
}
