// A SIP user agent over UDP that a test leads through whole calls, as a phone or as a carrier.

import { createHash, randomUUID } from "node:crypto";
import { type RemoteInfo, type Socket, createSocket } from "node:dgram";
import { once } from "node:events";
import { expect } from "@playwright/test";
import { TANDEM_URL } from "./environment.ts";
import { Audio } from "./tones.ts";

const NODE = new URL(TANDEM_URL).hostname;
const SDP = "Content-Type: application/sdp";

export interface Account {
  number: string;
  domain: string;
  login: string;
  password: string;
  userAgent?: string;
}

interface Dialog {
  id: string;
  from: string;
  to: string;
  target: string;
  sequence: number;
}

export interface Call {
  /** The INVITE that was received, or the final response to the one that was sent. */
  message: string;
  dialog: Dialog;
  audio: Audio;
}

const md5 = (text: string) => createHash("md5").update(text).digest("hex");
const linesOf = (message: string, names: string) => message.match(new RegExp(`^(?:${names}):.*`, "gim")) ?? [];
export const header = (message: string, name: string) => linesOf(message, name)[0]?.replace(/^.*?: */, "") ?? "";
export const statusOf = (message: string) => Number(/^SIP\/2\.0 (\d+)/.exec(message)?.[1]);
const contactOf = (message: string) => /<(.*?)>/.exec(header(message, "Contact"))?.[1];
const textOf = (lines: string[], body = "") => [...lines, `Content-Length: ${body.length}`, "", body].join("\r\n");

function authorization({ login, password }: Account, method: string, uri: string, challenge: string): string {
  const offer = linesOf(challenge, "(?:Proxy|WWW)-Authenticate").find((line) => !line.includes("SHA-256")) ?? "";
  const [realm, nonce] = [/realm="(.*?)"/.exec(offer)?.[1], /nonce="(.*?)"/.exec(offer)?.[1]];
  const [secret, request] = [md5(`${login}:${realm}:${password}`), md5(`${method}:${uri}`)];
  const response = md5(`${secret}:${nonce}:00000001:test:auth:${request}`);
  return (
    `${offer.startsWith("Proxy") ? "Proxy-" : ""}Authorization: Digest username="${login}", realm="${realm}", ` +
    `nonce="${nonce}", uri="${uri}", response="${response}", algorithm=MD5, qop=auth, nc=00000001, cnonce="test"`
  );
}

async function bind(host: string): Promise<Socket> {
  const socket = createSocket("udp4").bind(0, host);
  await once(socket, "listening");
  return socket;
}

export class SipAgent {
  /** The messages that the test has not taken yet. */
  private readonly inbox: string[] = [];
  private readonly invites = new Map<string, { invite: string; peer: RemoteInfo }>();
  /** The audio of each call, by Call-ID. */
  private readonly audios = new Map<string, Audio>();
  private readonly cleanups: (() => void)[] = [];

  private constructor(
    private readonly socket: Socket,
    private readonly account?: Account,
  ) {
    socket.on("message", (bytes, peer) => this.receive(bytes.toString(), peer));
  }

  /** Binds the address in the node's loopback subnet that ends with `octet`. A carrier has no account. */
  static async start(octet: number, account?: Account): Promise<SipAgent> {
    return new SipAgent(await bind(NODE.replace(/\d+$/, String(octet))), account);
  }

  get host(): string {
    return this.socket.address().address;
  }

  get address(): string {
    return `${this.host}:${this.socket.address().port}`;
  }

  private get contact(): string {
    return `Contact: <sip:${this.account?.number ?? "carrier"}@${this.address}>`;
  }

  private respond(request: string, peer: RemoteInfo, status: string, sdp?: string): void {
    const to = header(request, "To");
    const lines = [`SIP/2.0 ${status}`, ...linesOf(request, "Via|From|Call-ID|CSeq"), this.contact];
    lines.push(`To: ${to.includes(";tag=") ? to : `${to};tag=callee`}`, ...(sdp ? [SDP] : []));
    this.socket.send(textOf(lines, sdp), peer.port, peer.address);
  }

  /** Rings for each new call, and accepts all other requests. */
  private receive(message: string, peer: RemoteInfo): void {
    const [method, id] = [message.split(" ")[0], header(message, "Call-ID")];
    const known = this.invites.get(id);
    if (method === "INVITE" && header(message, "To").includes(";tag=")) {
      const direction = message.includes("a=sendonly") ? "recvonly" : "sendrecv";
      return this.respond(message, peer, "200 OK", this.audios.get(id)?.sdp(direction));
    }
    if (method === "ACK" || (method === "INVITE" && known)) return;
    this.inbox.push(message);
    if (method === "SIP/2.0") return;
    if (method === "INVITE") this.invites.set(id, { invite: message, peer });
    this.respond(message, peer, method === "INVITE" ? "180 Ringing" : "200 OK");
    if (method === "CANCEL" && known) this.respond(known.invite, peer, "487 Request Terminated");
  }

  private async take(what: string, matches: (message: string) => boolean): Promise<string> {
    const waiting = { message: `${this.account?.number ?? "the carrier"} gets ${what}`, intervals: [50] };
    await expect.poll(() => this.inbox.some(matches) || this.inbox.join("\n"), waiting).toBe(true);
    return this.inbox.splice(this.inbox.findIndex(matches), 1)[0] ?? "";
  }

  /** Waits for a request with this method that contains `part`. */
  receives(method: string, part = ""): Promise<string> {
    return this.take(`${method} ${part}`, (message) => message.startsWith(`${method} `) && message.includes(part));
  }

  /** Whether a call has arrived that the test has not taken. */
  get hasRung(): boolean {
    return this.inbox.some((message) => message.startsWith("INVITE "));
  }

  /** Sends a request, answers one challenge, and returns the final response. */
  private async request(dialog: Dialog, method: string, headers: string[], body = "", isFirst = true): Promise<string> {
    const sequence = ++dialog.sequence;
    const send = (name: string, branch: string, to: string, more: string[] = [], content = "") => {
      const lines = [
        `${name} ${dialog.target} SIP/2.0`,
        `Via: SIP/2.0/UDP ${this.address};branch=z9hG4bK-${branch};rport`,
        ...["Max-Forwards: 70", `From: ${dialog.from}`, `To: ${to}`, `Call-ID: ${dialog.id}`],
        ...[`CSeq: ${sequence} ${name}`, this.contact, ...more],
        ...(this.account?.userAgent ? [`User-Agent: ${this.account.userAgent}`] : []),
      ];
      this.socket.send(textOf(lines, content), 5060, NODE);
    };
    const branch = randomUUID();
    send(method, branch, dialog.to, headers, body);
    const response = await this.take(`a response to ${method}`, (one) => statusOf(one) >= 200 && one.includes(branch));
    const [status, to] = [statusOf(response), header(response, "To")];
    if (method === "INVITE") {
      if (status === 200) Object.assign(dialog, { to, target: contactOf(response) });
      send("ACK", status === 200 ? randomUUID() : branch, to);
    }
    if (!isFirst || !this.account || (status !== 401 && status !== 407)) return response;
    const credentials = authorization(this.account, method, dialog.target, response);
    return this.request(dialog, method, [...headers, credentials], body, false);
  }

  private async accepted(dialog: Dialog, method: string, headers: string[] = [], body = ""): Promise<void> {
    expect(await this.request(dialog, method, headers, body)).toMatch(/^SIP\/2\.0 2/);
  }

  private dialogWith(number: string, caller = this.account?.number): Dialog {
    const domain = this.account?.domain ?? NODE;
    const target = `sip:${number}@${domain}`;
    return { id: randomUUID(), from: `<sip:${caller}@${domain}>;tag=caller`, to: `<${target}>`, target, sequence: 0 };
  }

  private async newAudio(id: string): Promise<Audio> {
    const socket = await bind(this.host);
    const audio = new Audio(socket);
    this.audios.set(id, audio);
    this.cleanups.push(
      () => audio.stop(),
      () => socket.close(),
    );
    return audio;
  }

  async register(seconds = 1800): Promise<void> {
    const dialog = { ...this.dialogWith(this.account?.number ?? ""), target: `sip:${this.account?.domain}` };
    await this.accepted(dialog, "REGISTER", [`Expires: ${seconds}`]);
  }

  async subscribe(number: string, event: string): Promise<void> {
    await this.accepted(this.dialogWith(number), "SUBSCRIBE", [`Event: ${event}`, "Expires: 1800"]);
  }

  /** Places a call, and waits for its final response. A carrier gives the `caller`. */
  async call(number: string, caller?: string): Promise<Call> {
    const dialog = this.dialogWith(number, caller);
    const audio = await this.newAudio(dialog.id);
    const message = await this.request(dialog, "INVITE", [SDP], audio.sdp());
    if (statusOf(message) === 200) audio.start(message);
    return { message, dialog, audio };
  }

  /** Waits for the next call, and answers it. */
  async answer(): Promise<Call> {
    const message = await this.receives("INVITE");
    const [id, from, to] = [header(message, "Call-ID"), `${header(message, "To")};tag=callee`, header(message, "From")];
    const [peer, audio] = [this.invites.get(id)?.peer, await this.newAudio(id)];
    if (peer) this.respond(message, peer, "200 OK", audio.sdp());
    audio.start(message);
    return { message, audio, dialog: { id, from, to, target: contactOf(message) ?? "", sequence: 0 } };
  }

  /** Waits for the next call, and lets it ring until it is cancelled. */
  async missesCall(): Promise<void> {
    await this.receives("CANCEL", header(await this.receives("INVITE"), "Call-ID"));
  }

  async press({ dialog }: Call, keys: string): Promise<void> {
    const type = ["Content-Type: application/dtmf-relay"];
    for (const key of keys) await this.accepted(dialog, "INFO", type, `Signal=${key}\r\nDuration=100\r\n`);
  }

  async hold({ dialog, audio }: Call): Promise<void> {
    await this.accepted(dialog, "INVITE", [SDP], audio.sdp("sendonly"));
  }

  async hangUp({ dialog, audio }: Call): Promise<void> {
    audio.stop();
    await this.accepted(dialog, "BYE");
  }

  stop(): void {
    for (const cleanup of this.cleanups) cleanup();
    this.socket.close();
  }
}
