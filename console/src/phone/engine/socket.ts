// SIP over WebSocket (RFC 7118) with failover: one connection at a time, to a node that answers.

import type { Socket } from "jssip";
import { activeNode, isProxied, leaveNode, probeNodes, usableNodes } from "../../api/nodes";

/** How long a node may take to accept the connection. */
const CONNECT_TIMEOUT_MS = 2_000;
/**
 * That time doubles up to this whenever it was too short for all nodes. The link or the machine may be slow, and after
 * failed attempts a browser delays the next by up to five seconds.
 */
const CONNECT_TIMEOUT_MAX_MS = 12_000;
/** The pause after every node has failed. */
const RETRY_MS = 500;
/** The keep-alive deadline is counted in ticks, so that a stalled page does not blame the node. */
const TICK_MS = 250;
/** During a call, a node that answers no keep-alive for this many ticks is taken to be frozen. */
const PONG_TICKS = 5;
/** A node sends OPTIONS pings every few seconds. One that has lost its lease sends none, but answers keep-alives. */
const SIP_SILENCE_MS = 8_000;
/** The CRLF keep-alive and its response (RFC 5626 section 4.4.1). */
const PING = "\r\n\r\n";
const PONG = "\r\n";
/** A REGISTER up to the end of its Contact URI. */
const REGISTER_CONTACT = /^REGISTER .*?\r\nContact: <[^>]*/s;

/** Identifies the transaction of a BYE or a REGISTER, from its request or its response. */
function transactionOf(message: string): string | undefined {
  const cseq = /^CSeq: (\d+ (?:BYE|REGISTER))/m.exec(message)?.[1];
  return cseq && `${/^(?:Call-ID|i): (.*)/m.exec(message)?.[1]} ${cseq}`;
}

/**
 * To JsSIP, this is a socket that never closes. When its node fails, it connects to the next one and calls `onMoved`.
 * The phone then registers there, which tells the cluster where to continue its calls.
 */
export class FailoverSocket implements Socket {
  readonly via_transport: string;
  readonly url: string;
  readonly sip_uri: string;
  onconnect: Socket["onconnect"] = () => {};
  ondisconnect: Socket["ondisconnect"] = () => {};
  ondata: Socket["ondata"] = () => {};
  onMoved = (): void => {};
  /** Reports false when no node accepts a connection, and true when one does. */
  onReachable: (isReachable: boolean) => void = () => {};
  /** Enables the keep-alives that detect a frozen node quickly. */
  isInCall = false;
  /** URI parameters for the Contact of each REGISTER. JsSIP can add only header parameters. */
  contactParameters = "";

  private active?: { socket: WebSocket; node: string };
  /** A connection that is being opened. It replaces `active` only if that is still closed or silent by then. */
  private candidate?: WebSocket;
  private next = Math.max(usableNodes().indexOf(activeNode()), 0);
  private failures = 0;
  private timeouts = 0;
  private wasConnected = false;
  private isNodeUnready = false;
  private ticksWithoutPong = 0;
  private lastSipAt = 0;
  private ticker?: ReturnType<typeof setInterval>;
  private retry?: ReturnType<typeof setTimeout>;
  /** Requests that the next node must get if this one fails: a lost BYE leaves a call up, a lost REGISTER stalls. */
  private readonly unanswered = new Map<string, string>();

  constructor() {
    this.url = sipUrl(activeNode());
    const { protocol, host } = new URL(this.url);
    this.via_transport = protocol === "wss:" ? "WSS" : "WS";
    this.sip_uri = `sip:${host};transport=ws`;
  }

  connect(): void {
    this.ticker ??= setInterval(() => this.tick(), TICK_MS);
    if (!this.active) this.tryNextNode();
  }

  disconnect(): void {
    clearInterval(this.ticker);
    clearTimeout(this.retry);
    this.ticker = this.retry = undefined;
    this.candidate?.close();
    this.active?.socket.close();
  }

  send(message: string | ArrayBufferLike | Blob | ArrayBufferView): boolean {
    const text = String(message).replace(REGISTER_CONTACT, (start) => start + this.contactParameters);
    const transaction = /^(BYE|REGISTER) /.test(text) && transactionOf(text);
    if (transaction) this.unanswered.set(transaction, text);
    if (!this.isConnected()) return Boolean(transaction);
    this.active?.socket.send(text);
    return true;
  }

  isConnected = (): boolean => this.active?.socket.readyState === WebSocket.OPEN;
  isConnecting = (): boolean => !this.active && this.candidate !== undefined;

  /** Asks whether the node is still part of the cluster, and leaves it if it is not. */
  async checkNode(): Promise<void> {
    const { active } = this;
    if (!active) return;
    const signal = AbortSignal.timeout(CONNECT_TIMEOUT_MS);
    const response = await fetch(`${active.node}/readyz`, { signal }).catch(() => undefined);
    if (response && active === this.active) this.isNodeUnready = response.status === 503;
  }

  private get isHealthy(): boolean {
    const isAnswering = this.ticksWithoutPong <= PONG_TICKS && Date.now() - this.lastSipAt < SIP_SILENCE_MS;
    return this.isConnected() && isAnswering && !this.isNodeUnready;
  }

  private tick(): void {
    if (!this.isConnected()) return;
    const isUrgent = this.isInCall || this.unanswered.size > 0;
    this.ticksWithoutPong = isUrgent ? this.ticksWithoutPong + 1 : 0;
    if (isUrgent) this.active?.socket.send(PING);
    // The results are there by the time that the node counts as frozen.
    if (this.ticksWithoutPong === PONG_TICKS - 1) probeNodes();
    if (!this.isHealthy) this.tryNextNode();
  }

  private tryNextNode(): void {
    if (this.candidate || this.retry || !this.ticker) return;
    const nodes = usableNodes();
    if (nodes[this.next % nodes.length] === this.active?.node) this.next += 1;
    const node = nodes[this.next++ % nodes.length] ?? location.origin;
    const socket = new WebSocket(sipUrl(node), "sip");
    const rounds = Math.floor(this.timeouts / nodes.length);
    const giveUp = (): void => {
      this.timeouts += 1;
      socket.close();
    };
    const timeout = setTimeout(giveUp, Math.min(CONNECT_TIMEOUT_MS * 2 ** rounds, CONNECT_TIMEOUT_MAX_MS));
    this.candidate = socket;
    socket.onclose = () => {
      clearTimeout(timeout);
      this.onAttemptFailed();
    };
    socket.onopen = () => {
      clearTimeout(timeout);
      this.timeouts = 0;
      this.candidate = undefined;
      if (this.isHealthy) discard(socket);
      else this.adopt(socket, node);
    };
  }

  private onAttemptFailed(): void {
    this.candidate = undefined;
    if (!this.ticker || this.isHealthy) return;
    this.failures += 1;
    probeNodes();
    if (this.failures % usableNodes().length !== 0) return this.tryNextNode();
    this.onReachable(false);
    this.retry = setTimeout(() => {
      this.retry = undefined;
      if (!this.isHealthy) this.tryNextNode();
    }, RETRY_MS);
  }

  private adopt(socket: WebSocket, node: string): void {
    if (this.active) {
      discard(this.active.socket);
      leaveNode(this.active.node);
    }
    this.active = { socket, node };
    this.failures = this.ticksWithoutPong = 0;
    this.lastSipAt = Date.now();
    this.isNodeUnready = false;
    socket.binaryType = "arraybuffer";
    socket.onmessage = ({ data }) => this.receive(typeof data === "string" ? data : new TextDecoder().decode(data));
    socket.onclose = ({ code, reason }) => {
      this.active = undefined;
      // A proxy has other nodes behind it, so it is the first choice again.
      if (isProxied()) this.next = 0;
      if (this.ticker) this.tryNextNode();
      else this.ondisconnect(false, code, reason);
    };
    for (const request of this.unanswered.values()) socket.send(request);
    if (this.wasConnected) this.onMoved();
    else this.onconnect();
    this.wasConnected = true;
    this.onReachable(true);
  }

  private receive(message: string): void {
    this.ticksWithoutPong = 0;
    if (message === PONG) return;
    this.lastSipAt = Date.now();
    this.isNodeUnready = false;
    if (/^SIP\/2\.0 [2-6]/.test(message)) this.unanswered.delete(transactionOf(message) ?? "");
    this.onReachable(true);
    this.ondata(message);
  }
}

const sipUrl = (node: string): string => `${node.replace(/^http/, "ws")}/sip`;

/** Closes a socket without waiting for the closing handshake, which a frozen node never completes. */
function discard(socket: WebSocket): void {
  socket.onclose = socket.onmessage = null;
  socket.close();
}
