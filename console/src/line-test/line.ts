// The browser's end of a line test: one silent G.711 stream in each direction for each call, over WebRTC.

import type { Schemas } from "../api";
import { verbatim } from "../i18n";

type Session = Schemas["LineSessionView"];
export type Downstream = Pick<Schemas["LineSampleBody"], "packets" | "lost" | "jitter_us" | "rtt_us">;

const CONNECT_TIMEOUT_MS = 15_000;
const PACKET_MS = 20;
/** The browser reports only current values of jitter and round-trip time, so they are read at this interval. */
const POLL_MS = 500;

/** The line carries no UDP to the node. */
export class NoUdpError extends Error {}

export const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));

/** The node's answer, which follows from the session. The node's nth stream has the SSRC n. */
function answerOf({ id, address, port, ice_password, fingerprint }: Session, mids: string[]): string {
  const host = `IN ${address.includes(":") ? "IP6" : "IP4"} ${address}`;
  const media = mids.flatMap((mid, index) => [
    `m=audio ${port} UDP/TLS/RTP/SAVPF 0`,
    `c=${host}`,
    `a=mid:${mid}`,
    `a=ice-ufrag:${id}`,
    `a=ice-pwd:${ice_password}`,
    `a=fingerprint:sha-256 ${fingerprint.toUpperCase().replace(/..(?!$)/g, "$&:")}`,
    "a=setup:passive",
    "a=rtcp-mux",
    "a=sendrecv",
    "a=rtpmap:0 PCMU/8000",
    `a=ptime:${PACKET_MS}`,
    `a=ssrc:${index + 1} cname:line-test`,
    ...(index === 0
      ? [verbatim(`a=candidate:1 1 udp 2130706431 ${address} ${port} typ host`), "a=end-of-candidates"]
      : []),
  ]);
  const head = ["v=0", `o=- 1 1 ${host}`, "s=-", "t=0 0", "a=ice-lite", `a=group:BUNDLE ${mids.join(" ")}`];
  return [...head, ...media, ""].join("\r\n");
}

interface Reading {
  /** By SSRC. */
  streams: Map<number, RTCInboundRtpStreamStats>;
  rtt_s?: number;
}

const sum = (values: number[]) => values.reduce((total, value) => total + value, 0);
const mean = (values: number[]) => sum(values) / Math.max(1, values.length);

export class Line {
  private readonly audio = new AudioContext({ sampleRate: 48_000 });
  private readonly peer = new RTCPeerConnection({ bundlePolicy: "max-bundle" });
  private readonly silence: MediaStreamTrack | null;
  private readonly senders: RTCRtpSender[];

  /** Must be called from a click, because browsers start no audio without one. No microphone is needed. */
  constructor(callsMax: number) {
    const [source, sink] = [
      new ConstantSourceNode(this.audio, { offset: 0 }),
      this.audio.createMediaStreamDestination(),
    ];
    source.connect(sink);
    source.start();
    this.silence = sink.stream.getAudioTracks()[0] ?? null;
    this.senders = Array.from({ length: callsMax }, () => this.peer.addTransceiver("audio").sender);
  }

  async connect(session: Session) {
    const { peer } = this;
    const { ice_servers: iceServers } = session;
    if (iceServers) peer.setConfiguration({ ...peer.getConfiguration(), iceServers, iceTransportPolicy: "relay" });
    await peer.setLocalDescription();
    const mids = peer.getTransceivers().map(({ mid }) => mid ?? "");
    await peer.setRemoteDescription({ type: "answer", sdp: answerOf(session, mids) });
    await this.setCalls(session.load.calls);
    const deadline = performance.now() + CONNECT_TIMEOUT_MS;
    while (peer.connectionState !== "connected") {
      if (peer.connectionState === "failed" || performance.now() > deadline) throw new NoUdpError();
      await sleep(20);
    }
  }

  async setCalls(calls: number) {
    await Promise.all(this.senders.map((sender, index) => sender.replaceTrack(index < calls ? this.silence : null)));
  }

  /** Measures the node's first `calls` streams. */
  async measure(calls: number, durationMs: number): Promise<Downstream> {
    const [first, end] = [await this.read(), performance.now() + durationMs];
    const readings: Reading[] = [];
    while (performance.now() < end) {
      await sleep(Math.min(POLL_MS, end - performance.now()));
      readings.push(await this.read());
    }
    const ssrcs = Array.from({ length: calls }, (_, index) => index + 1);
    const grown = (ssrc: number, field: "packetsReceived" | "packetsLost") =>
      Math.max(0, (readings.at(-1)?.streams.get(ssrc)?.[field] ?? 0) - (first.streams.get(ssrc)?.[field] ?? 0));
    // A stream of which nothing arrives shows no gap in its sequence numbers.
    const lost = (ssrc: number) =>
      grown(ssrc, "packetsReceived") ? grown(ssrc, "packetsLost") : durationMs / PACKET_MS;
    const jitters = readings.flatMap(({ streams }) => ssrcs.flatMap((ssrc) => streams.get(ssrc)?.jitter ?? []));
    return {
      packets: sum(ssrcs.map((ssrc) => grown(ssrc, "packetsReceived"))),
      lost: Math.round(sum(ssrcs.map(lost))),
      jitter_us: Math.round(mean(jitters) * 1e6),
      rtt_us: Math.round(mean(readings.flatMap(({ rtt_s }) => rtt_s ?? [])) * 1e6),
    };
  }

  private async read(): Promise<Reading> {
    const reading: Reading = { streams: new Map() };
    (await this.peer.getStats()).forEach((stats: RTCInboundRtpStreamStats & RTCIceCandidatePairStats) => {
      if (stats.type === "inbound-rtp") reading.streams.set(stats.ssrc, stats);
      if (stats.type === "candidate-pair" && stats.nominated) reading.rtt_s = stats.currentRoundTripTime;
    });
    return reading;
  }

  close() {
    this.peer.close();
    void this.audio.close();
  }
}
