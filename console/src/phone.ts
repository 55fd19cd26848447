// The phone in the page: SIP by JsSIP, sound by the browser.

import { UA } from "jssip";
import type {
  EndEvent,
  HoldEvent,
  IncomingAckEvent,
  IncomingEvent,
  OutgoingAckEvent,
  OutgoingEvent,
  RTCSession,
} from "jssip/lib/RTCSession";
import type { IncomingMessage } from "jssip/lib/SIPMessage";
import type { IncomingRTCSessionEvent, OutgoingRTCSessionEvent } from "jssip/lib/UA";
import { Line } from "./line";
import type { PhoneLogin } from "./session";
import { heard, instance, talk } from "./talk";

export type Phase = "connecting" | "ready" | "ringing" | "calling" | "talking";

export interface State {
  phase: Phase;
  /** Who calls, or is called: always text. */
  other: string;
  /** Why the last call ended, if that is worth a word. */
  trouble: string;
  /** The other one waits, by our wish. */
  isHeld: boolean;
  isMuted: boolean;
  /** Nothing comes from the switch. */
  isLost: boolean;
  /** The longest silence of the call so far, between two packets. */
  silenceMs: number;
}

/** What a person may want of it. */
export type Order =
  | { want: "dial"; number: string }
  | { want: "transfer"; number: string }
  | { want: "press"; key: string }
  | { want: "answer" | "hang up" | "hold" | "resume" | "mute" | "unmute" };

export const AT_FIRST: State = {
  phase: "connecting",
  other: "",
  trouble: "",
  isHeld: false,
  isMuted: false,
  isLost: false,
  silenceMs: 0,
};

/** The switch is reached by the first address that the browser finds: no need to wait for others. */
const MEDIA = { mediaConstraints: { audio: true, video: false }, pcConfig: { iceServers: [] } };
/** What needs no word. */
const USUAL = ["Terminated", "Canceled", "Rejected"];
/** A call that moves at this moment can't be taken back yet. */
const TAKE_BACK_TRIES = 40;
const TAKE_BACK_REST_MS = 300;
const HOLD_RETRY_MS = 100;
/** Between two looks at what came. */
const LOOK_MS = 100;
/** Shorter silences are nobody's business. */
const SILENCE_MS = 150;

const tag = (header: { getParam(name: string): string }) => header.getParam("tag");

export class Phone {
  state = AT_FIRST;
  private readonly agent: UA;
  private readonly speaker = new Audio();
  private call?: RTCSession;
  /** How often a call that an earlier page left was asked for. */
  private asked = 0;
  /** It is to be hung up as soon as it is taken back. */
  private isOver = false;
  private looking?: ReturnType<typeof setInterval>;
  private pendingHold?: ReturnType<typeof setTimeout>;

  constructor(
    { uri, username, password }: PhoneLogin,
    nodes: string[],
    private readonly changed: (state: State) => void,
  ) {
    const line = new Line(nodes);
    this.agent = new UA({
      sockets: line,
      uri,
      authorization_user: username,
      password,
      instance_id: instance(),
      register: true,
      user_agent: "Tandem console",
      session_timers: false,
    });
    // The node is lost: where the phone registers, its calls go on.
    line.moved = () => this.agent.register();
    this.speaker.autoplay = true;
    this.agent.on("registered", () => this.state.phase === "connecting" && this.takeBack());
    this.agent.on("registrationFailed", () => this.state.phase === "ready" && this.is("connecting"));
    this.agent.on("newRTCSession", (event: IncomingRTCSessionEvent | OutgoingRTCSessionEvent) => this.met(event.session));
    this.agent.start();
  }

  obey(order: Order) {
    const { call } = this;
    if (order.want === "dial") this.agent.call(order.number, MEDIA);
    if (!call) return;
    if (order.want === "answer") call.answer(MEDIA);
    // A call that is being taken back is not over by a CANCEL: its old leg would stay.
    if (order.want === "hang up") this.asked ? (this.isOver = true) : call.terminate();
    if (order.want === "hold" || order.want === "resume") this.setHold(call, order.want === "hold");
    if (order.want === "mute") call.mute({ audio: true });
    if (order.want === "unmute") call.unmute({ audio: true });
    if (order.want === "press") call.sendDTMF(order.key);
    if (order.want === "transfer") {
      const failed = () => this.is(this.state.phase, { trouble: `${order.number} can't be reached` });
      call.refer(order.number, { eventHandlers: { failed, requestFailed: failed } });
    }
  }

  stop() {
    clearInterval(this.looking);
    this.agent.stop();
  }

  /** JsSIP ignores hold and resume while a re-INVITE is in progress, so the latest request waits for it to end. */
  private setHold(call: RTCSession, isHeld: boolean): void {
    clearTimeout(this.pendingHold);
    if (call !== this.call || call.isOnHold().local === isHeld) return;
    if (!(isHeld ? call.hold() : call.unhold())) this.pendingHold = setTimeout(() => this.setHold(call, isHeld), HOLD_RETRY_MS);
  }

  private is(phase: Phase, more: Partial<State> = {}) {
    this.state = { ...this.state, trouble: "", ...more, phase };
    this.changed(this.state);
  }

  /** If the page was loaded anew while it talked, a new dialog takes the place of the old one (RFC 3891). */
  private takeBack() {
    const left = talk.left();
    if (this.call) return;
    if (!left) return this.is("ready");
    this.asked += 1;
    this.agent.call(left.number, { ...MEDIA, extraHeaders: [`Replaces: ${left.replaces}`] });
    this.is("talking", { other: left.other });
  }

  private met(call: RTCSession) {
    // One line: who calls meanwhile hears that it is busy.
    if (this.call) return call.terminate({ status_code: 486 });
    this.call = call;
    const { display_name, uri } = call.remote_identity;
    const other = display_name ? `${display_name} (${uri.user})` : uri.user;
    if (this.asked === 0) heard.forget();
    this.is(call.direction === "incoming" ? "ringing" : "calling", { other, isHeld: false, isMuted: false, isLost: false, silenceMs: 0 });
    const hears = (connection: RTCPeerConnection) => {
      connection.ontrack = ({ track }) => {
        this.speaker.srcObject = new MediaStream([track]);
      };
      // Whoever has the call next tells the phone where it is.
      const isLost = () => ["disconnected", "failed"].includes(connection.connectionState);
      connection.onconnectionstatechange = () => this.call && this.is(this.state.phase, { isLost: isLost() });
    };
    if (call.connection) hears(call.connection);
    call.on("peerconnection", ({ peerconnection }) => hears(peerconnection));
    call.on("icecandidate", ({ ready }) => ready());
    // Each side's tag is the one that it wrote.
    const keep = (message: IncomingMessage, ours: string, theirs: string) => {
      const replaces = `${message.getHeader("call-id")};to-tag=${theirs};from-tag=${ours}`;
      talk.began({ replaces, number: uri.user, other: this.state.other });
    };
    call.on("accepted", (event: IncomingEvent | OutgoingEvent) => {
      this.asked = 0;
      if ("response" in event && event.response) keep(event.response, tag(event.response.from), tag(event.response.to));
    });
    call.on("confirmed", (event: IncomingAckEvent | OutgoingAckEvent) => {
      if ("ack" in event && event.ack) keep(event.ack, tag(event.ack.to), tag(event.ack.from));
      if (this.isOver) return call.terminate();
      this.is("talking");
      this.looking ??= setInterval(() => this.look(), LOOK_MS);
    });
    call.on("hold", ({ originator }: HoldEvent) => `${originator}` === "local" && this.is("talking", { isHeld: true }));
    call.on("unhold", ({ originator }: HoldEvent) => {
      heard.forget();
      if (`${originator}` === "local") this.is("talking", { isHeld: false });
    });
    call.on("muted", () => this.is(this.state.phase, { isMuted: true }));
    call.on("unmuted", () => this.is(this.state.phase, { isMuted: false }));
    call.on("ended", () => this.over(""));
    call.on("failed", (event) => this.failed(event));
  }

  /** How long nothing came. What was heard last outlives the page. */
  private async look() {
    const stats = await this.call?.connection?.getStats();
    for (const { type, lastPacketReceivedTimestamp: last } of stats?.values() ?? []) {
      if (type !== "inbound-rtp" || !last) continue;
      const before = heard.last() || last;
      // One that goes on counts too.
      const silence = Math.round(Math.max(last - before, Date.now() - last));
      heard.at(last);
      if (silence > Math.max(SILENCE_MS, this.state.silenceMs) && !this.state.isHeld) {
        this.is(this.state.phase, { silenceMs: silence });
      }
    }
  }

  private failed({ cause, message }: EndEvent) {
    const status = message instanceof Object && "status_code" in message ? message.status_code : 0;
    if (this.asked === 0) return this.over(USUAL.includes(cause) ? "" : cause);
    if (status === 481 || this.asked === TAKE_BACK_TRIES) return this.over("");
    this.call = undefined;
    setTimeout(() => this.takeBack(), TAKE_BACK_REST_MS);
  }

  private over(trouble: string) {
    clearInterval(this.looking);
    this.looking = undefined;
    this.call = undefined;
    this.speaker.srcObject = null;
    this.asked = 0;
    this.isOver = false;
    talk.over();
    this.is("ready", { other: "", trouble });
  }
}
