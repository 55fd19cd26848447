// Audio for tests. Each greeting is a tone of its own, so a caller can tell which one plays.

import type { Socket } from "node:dgram";
import { expect } from "@playwright/test";

const PACKET_SAMPLES = 160;
const PACKETS_PER_SECOND = 50;
/** Speech does not hold one pitch for this many packets. */
const TONE_PACKETS = 20;

/** A 44.1 kHz stereo WAV file with a sine. */
export function toneFile(name: string, hertz: number, seconds: number) {
  const [rate, frames] = [44_100, 44_100 * seconds];
  const buffer = Buffer.alloc(44 + frames * 4);
  buffer.write("RIFF....WAVEfmt ....................data");
  const fields = { 4: buffer.length - 8, 16: 16, 20: 0x2_0001, 24: rate, 28: rate * 4, 32: 0x10_0004, 40: frames * 4 };
  for (const [offset, value] of Object.entries(fields)) buffer.writeUInt32LE(value, Number(offset));
  for (let sample = 0; sample < frames * 2; sample++) {
    buffer.writeInt16LE(Math.round(12_000 * Math.sin((2 * Math.PI * hertz * (sample >> 1)) / rate)), 44 + sample * 2);
  }
  return { name: `${name}.wav`, mimeType: "audio/wav", buffer };
}

/** One party's PCMU stream. It sends a square wave, and counts the zero crossings of each packet that it receives. */
export class Audio {
  /** The pitch that every party sends. */
  static readonly VOICE = 800;
  private readonly crossings: number[] = [];
  private sent = 0;
  private timer?: NodeJS.Timeout;

  constructor(private readonly socket: Socket) {
    socket.on("message", (packet) => {
      const signs = [...packet.subarray(12)].map((byte) => byte >> 7);
      this.crossings.push(signs.filter((sign, at) => at > 0 && sign !== signs[at - 1]).length);
    });
  }

  sdp(direction = "sendrecv"): string {
    const { address, port } = this.socket.address();
    const session = ["v=0", `o=- 1 ${this.sent + 1} IN IP4 ${address}`, "s=-", `c=IN IP4 ${address}`, "t=0 0"];
    return [...session, `m=audio ${port} RTP/AVP 0`, `a=${direction}`, ""].join("\r\n");
  }

  /** Starts to send to the address in the SDP of `message`. */
  start(message: string): void {
    const [host, port] = [/^c=IN IP4 (\S+)/m.exec(message)?.[1], Number(/^m=audio (\d+)/m.exec(message)?.[1])];
    const period = Buffer.from([0x20, 0x20, 0x20, 0x20, 0x20, 0xa0, 0xa0, 0xa0, 0xa0, 0xa0]);
    this.timer = setInterval(() => {
      const header = Buffer.from([0x80, 0, 0, 0, 0, 0, 0, 0, 1, 2, 3, 4]);
      header.writeUInt16BE(++this.sent % 65_536, 2);
      header.writeUInt32BE(this.sent * PACKET_SAMPLES, 4);
      this.socket.send(Buffer.concat([header, Buffer.alloc(PACKET_SAMPLES, period)]), port, host);
    }, 1000 / PACKETS_PER_SECOND);
  }

  /** An `x` for each received packet with this pitch, and a `-` for each other. */
  private marks(hertz: number): string {
    const expected = (2 * hertz) / PACKETS_PER_SECOND;
    return this.crossings.map((count) => (Math.abs(count - expected) <= 1 ? "x" : "-")).join("");
  }

  /** Drops the audio that has arrived so far. */
  forget(): this {
    this.crossings.length = 0;
    return this;
  }

  /** Waits until this tone has played. */
  async hears(hertz: number): Promise<void> {
    await expect.poll(() => this.marks(hertz), `a tone of ${hertz} Hz`).toContain("x".repeat(TONE_PACKETS));
  }

  /** Waits until other audio has followed this tone. */
  async hearsEndOf(hertz: number): Promise<void> {
    const ended = new RegExp(`x{${TONE_PACKETS}}.*-{10}`);
    await expect.poll(() => this.marks(hertz), `the end of ${hertz} Hz`).toMatch(ended);
  }

  async speaks(seconds: number): Promise<void> {
    const goal = this.sent + seconds * PACKETS_PER_SECOND;
    await expect.poll(() => this.sent).toBeGreaterThan(goal);
  }

  stop(): void {
    clearInterval(this.timer);
  }
}
