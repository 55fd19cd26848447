// One call: its SIP session, its media, and its recovery after a reload.

import type { UA } from "jssip";
import type { EndEvent, IncomingEvent, OutgoingEvent, RTCSession } from "jssip/lib/RTCSession";
import type { CallState } from "../state";
import type { SavedCall } from "../storage";
import { awaitFirstCandidate, onDialog, onParty } from "./dialog";
import { INVALID_NUMBER, NO_NETWORK, describeEnd, describeMicrophoneError, statusOf } from "./errors";
import { connectionSettings, renewIceServers } from "./ice";
import { CallMedia } from "./media";

/** A call that is moving between nodes cannot be replaced yet, so the INVITE is repeated. */
const RECOVERY_ATTEMPTS = 40;
const RECOVERY_RETRY_MS = 300;
const HOLD_RETRY_MS = 100;
const DIGITS_KEPT = 24;
/** JsSIP leaves `Allow` out of its 200. The server sends the party's name after a transfer only if it has seen it. */
const ALLOW = "Allow: INVITE,ACK,CANCEL,BYE,UPDATE,OPTIONS,INFO,NOTIFY";

export interface CallEvents {
  changed: () => void;
  failed: (error: string) => void;
  ended: (call: Call, error?: string) => void;
}

export function newCallState(phase: CallState["phase"], number: string, name = ""): CallState {
  const flags = { isAnswering: false, isHeld: false, isMuted: false, isMediaLost: false };
  return { phase, isIncoming: phase === "ringing", target: number, number, name, digits: "", ...flags };
}

const isLost = ({ connectionState }: RTCPeerConnection): boolean =>
  ["disconnected", "failed"].includes(connectionState);

export class Call {
  session?: RTCSession;
  /** The far end is ringing and sends no early media. */
  needsRingback = false;
  readonly media = new CallMedia();
  private replaces?: string;
  /** The number of INVITEs sent to recover the call. Zero unless a recovery is in progress. */
  private recoveryAttempts = 0;
  /** The session that gets no media. It stays up until its replacement is confirmed, because that may be refused. */
  private stalled?: RTCSession;
  private isHangUpPending = false;
  private isEnded = false;
  private isMixed = false;
  private holdRetry?: ReturnType<typeof setTimeout>;

  constructor(
    private readonly agent: UA,
    private readonly events: CallEvents,
    public state: CallState,
  ) {}

  get isRecovering(): boolean {
    return this.recoveryAttempts > 0;
  }

  get saved(): Omit<SavedCall, "uri"> | undefined {
    return this.replaces && !this.isHangUpPending ? { replaces: this.replaces, state: this.state } : undefined;
  }

  /** Sends the INVITE. */
  async dial(extraHeaders: string[] = []): Promise<void> {
    const mediaStream = await this.media.open().catch((error) => this.end(describeMicrophoneError(error)));
    if (!mediaStream || this.isEnded) return;
    try {
      this.attach(this.agent.call(this.state.target, { mediaStream, pcConfig: connectionSettings(), extraHeaders }));
    } catch {
      this.end(INVALID_NUMBER);
    }
  }

  /** Takes over the call of an earlier page: a new dialog replaces the old one (RFC 3891). */
  recover(replaces: string): void {
    this.replaces = replaces;
    this.recoveryAttempts += 1;
    this.media.setMuted(this.state.isMuted);
    void this.dial([`Replaces: ${replaces}`]);
  }

  /** Replaces the dialog of a call that gets no media, which starts ICE and DTLS afresh. */
  replaceStalled(): void {
    const { session, replaces } = this;
    if (!session?.isEstablished() || !replaces || this.isRecovering || session.isOnHold().remote) return;
    this.stalled = session;
    this.recover(replaces);
  }

  /** If the microphone fails, the call keeps ringing, so that the user can fix that or answer at another phone. */
  async answer(): Promise<void> {
    if (this.state.phase !== "ringing" || this.state.isAnswering) return;
    this.update({ isAnswering: true });
    const mediaStream = await this.media.open().catch((error) => this.events.failed(describeMicrophoneError(error)));
    if (this.isEnded) return;
    if (mediaStream) this.session?.answer({ mediaStream, pcConfig: connectionSettings(), extraHeaders: [ALLOW] });
    else this.update({ isAnswering: false });
  }

  hangUp(): void {
    // A CANCEL would end only the replacing dialog, and leave the call up.
    if (this.isRecovering) this.isHangUpPending = true;
    else if (this.session && !this.session.isEnded()) this.session.terminate();
    else this.end();
    if (this.stalled?.isEstablished()) {
      this.stalled.terminate();
      this.end();
    }
  }

  /** JsSIP ignores hold and resume while a re-INVITE is in progress, so the latest request waits for it to end. */
  setHold(isHeld: boolean): void {
    clearTimeout(this.holdRetry);
    if (this.isEnded || this.state.phase !== "connected") return;
    const { session } = this;
    const isDone = session?.isOnHold().local === isHeld || (isHeld ? session?.hold() : session?.unhold());
    if (isDone) this.update({ isHeld });
    else this.holdRetry = setTimeout(() => this.setHold(isHeld), HOLD_RETRY_MS);
  }

  setMuted(isMuted: boolean): void {
    // JsSIP enables the track again after each re-INVITE unless it knows of the mute. A mix must stay audible.
    if (this.session?.connection) this.session[isMuted && !this.isMixed ? "mute" : "unmute"]({ audio: true });
    this.media.setMuted(isMuted);
    this.update({ isMuted });
  }

  /** Notes whether the call sends a mix in place of the microphone. */
  setMixed(isMixed: boolean): void {
    this.isMixed = isMixed;
    if (!this.isEnded) this.setMuted(this.state.isMuted);
  }

  merge(): void {
    this.update({ isMerged: true });
  }

  sendDtmf(digit: string): void {
    if (!this.session?.isEstablished() || this.state.phase !== "connected") return;
    this.session.sendDTMF(digit);
    this.update({ digits: (this.state.digits + digit).slice(-DIGITS_KEPT) });
  }

  attach(session: RTCSession): void {
    this.session = session;
    // JsSIP terminates the session when a hold fails, and throws if a hang-up was the cause.
    const terminate = session.terminate.bind(session);
    session.terminate = (options) => {
      if (!session.isEnded()) terminate(options);
    };
    if (session.connection) this.listenTo(session.connection);
    session.on("peerconnection", ({ peerconnection }) => this.listenTo(peerconnection));
    awaitFirstCandidate(session, () => {
      if (!this.stalled) this.end(NO_NETWORK);
      session.terminate();
    });
    onDialog(session, (replaces) => (this.replaces = replaces));
    onParty(session, (party) => this.update(party));
    session.on("progress", (event: IncomingEvent | OutgoingEvent) => {
      this.needsRingback = "response" in event && Boolean(event.response) && !event.response.body;
      this.update({});
    });
    // A node that takes the call over restarts ICE.
    session.on("reinvite", () => renewIceServers(session.connection));
    session.on("confirmed", () => this.onConfirmed(session));
    session.on("ended", (event) => {
      if (session === this.session && session !== this.stalled) this.end(describeEnd(event));
    });
    session.on("failed", (event) => this.onFailed(event));
  }

  private listenTo(connection: RTCPeerConnection): void {
    connection.ontrack = ({ track }) => this.media.play(track);
    connection.onconnectionstatechange = () => {
      if (connection === this.session?.connection) this.update({ isMediaLost: isLost(connection) });
    };
  }

  private onConfirmed(session: RTCSession): void {
    const isRecovered = this.isRecovering;
    this.recoveryAttempts = 0;
    if (this.stalled?.isEstablished()) this.stalled.terminate();
    this.stalled = undefined;
    if (this.isHangUpPending) return session.terminate();
    this.update({ phase: "connected", isAnswering: false, answeredAt: this.state.answeredAt ?? Date.now() });
    if (this.state.isMuted) this.setMuted(true);
    if (isRecovered && this.state.isHeld) this.setHold(true);
  }

  private onFailed(event: EndEvent): void {
    const { replaces, stalled } = this;
    if (stalled) return this.returnTo(stalled);
    if (!this.isRecovering || !replaces) return this.end(describeEnd(event));
    // 481 means that the call ended while no page was open.
    if (statusOf(event) === 481 || this.recoveryAttempts === RECOVERY_ATTEMPTS) return this.end();
    this.session = undefined;
    setTimeout(() => this.isEnded || this.recover(replaces), RECOVERY_RETRY_MS);
  }

  /** Continues with the session whose replacement has failed. */
  private returnTo(stalled: RTCSession): void {
    this.session = stalled;
    this.stalled = undefined;
    this.recoveryAttempts = 0;
    if (stalled.isEnded()) return this.end();
    this.setMuted(this.state.isMuted);
    this.update({ isMediaLost: isLost(stalled.connection) });
  }

  private update(change: Partial<CallState>): void {
    this.state = { ...this.state, ...change };
    if (!this.isEnded) this.events.changed();
  }

  private end(error?: string): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.media.close();
    this.events.ended(this, error);
  }
}
