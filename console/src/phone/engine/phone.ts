// The softphone: its registration, one call, and a second call for an attended transfer or a three-way call.

import { UA } from "jssip";
import type { RTCSession } from "jssip/lib/RTCSession";
import type { IncomingRTCSessionEvent, OutgoingRTCSessionEvent } from "jssip/lib/UA";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { closeCallNotifications, pushParameters, renewSubscription } from "../push";
import { type CallState, type Command, type PhoneState, isThreeWay, normalizeNumber } from "../state";
import { instanceId, lastDialled, savedCalls } from "../storage";
import { Call, type CallEvents, newCallState } from "./call";
import { INVALID_NUMBER, LOGIN_REFUSED, NOT_CONNECTED, describeMicrophoneError } from "./errors";
import { GapMeter } from "./gaps";
import { Mixer } from "./mixer";
import { FailoverSocket } from "./socket";
import { TonePlayer } from "./tones";
import { transfer } from "./transfer";

export type SipAccount = Schemas["PhoneView"];

const REGISTER_RETRY_MS = 2_000;

export class Phone {
  private readonly agent: UA;
  private readonly socket: FailoverSocket;
  private readonly tones = new TonePlayer();
  private readonly mixer = new Mixer();
  private readonly gaps = new GapMeter(
    () => this.publish(),
    () => void this.socket.checkNode(),
    () => (this.consultation ?? this.call)?.replaceStalled(),
  );
  private call?: Call;
  private consultation?: Call;
  private message?: PhoneState["message"];
  private isReachable = true;
  /** Until the first registration, the saved calls belong to the previous page. */
  private hasRecovered = false;
  private registerRetry?: ReturnType<typeof setTimeout>;
  private readonly callEvents: CallEvents = {
    changed: () => this.publish(),
    failed: (error) => this.report(error),
    ended: (call, error) => this.onEnded(call, error),
  };

  constructor(
    private readonly account: SipAccount,
    private readonly onState: (state: PhoneState) => void,
  ) {
    this.socket = new FailoverSocket();
    this.socket.contactParameters = pushParameters(account);
    this.agent = new UA({
      sockets: this.socket,
      uri: account.uri,
      authorization_user: account.username,
      password: account.password,
      instance_id: instanceId(),
      user_agent: "Tandem console",
      session_timers: false,
    });
    this.socket.onMoved = () => this.agent.register();
    this.socket.onReachable = (isReachable) => {
      if (isReachable === this.isReachable) return;
      this.isReachable = isReachable;
      this.publish();
    };
    this.agent.on("registered", () => this.onRegistered());
    this.agent.on("unregistered", () => this.publish());
    this.agent.on("registrationFailed", ({ response }) => this.onRegistrationFailed(response?.status_code));
    this.agent.on("newRTCSession", ({ session }: IncomingRTCSessionEvent | OutgoingRTCSessionEvent) => {
      if (session.direction === "incoming") this.onIncoming(session);
    });
    this.agent.start();
  }

  get state(): PhoneState {
    const isRegistered = this.isReachable && this.hasRecovered && this.agent.isRegistered();
    const { call, consultation, message } = this;
    return { isRegistered, call: call?.state, consultation: consultation?.state, audioGap: this.gaps.gap, message };
  }

  /** The two calls of a three-way call, or none. */
  private get merged(): Call[] {
    const { call, consultation } = this;
    return call && consultation && isThreeWay(consultation.state) ? [call, consultation] : [];
  }

  execute(command: Command): void {
    const { call, consultation } = this;
    const active = consultation ?? call;
    const merged = this.merged;
    this.message = undefined;
    if (command.type === "dial") this.dial(command.number, command.prefix);
    if (command.type === "consult") this.consult(command.number);
    if (command.type === "addParty") this.addParty(command.number);
    if (command.type === "merge") consultation?.merge();
    if (command.type === "transfer") this.transfer(command.number);
    if (command.type === "completeTransfer" && consultation) this.transfer(consultation.state.target, consultation);
    if (command.type === "cancelTransfer") consultation?.hangUp();
    if (command.type === "answer") void call?.answer();
    if (command.type === "hangUp") for (const one of new Set([active, ...merged])) one?.hangUp();
    if (command.type === "hold" && merged.length === 0) active?.setHold(command.on);
    if (command.type === "mute") active?.setMuted(command.on);
    if (command.type === "dtmf") active?.sendDtmf(command.digit);
    if (command.type === "applyDevices") this.applyDevices();
    if (command.type === "applyPush") this.applyPush();
    if (command.type === "answer" || command.type === "hangUp") void closeCallNotifications();
    this.publish();
  }

  stop(): void {
    clearTimeout(this.registerRetry);
    this.agent.stop();
    this.tones.set();
    this.mixer.set([]);
    this.gaps.watch();
  }

  private onRegistered(): void {
    if (!this.hasRecovered && !this.call) {
      [this.call, this.consultation] = savedCalls.load(this.account.uri).map(({ replaces, state }) => {
        const call = this.newCall({ ...state, isMediaLost: false });
        call.recover(replaces);
        return call;
      });
    }
    if (!this.hasRecovered) void renewSubscription(this.account).then(() => this.applyPush());
    this.hasRecovered = true;
    this.publish();
  }

  private onRegistrationFailed(status = 0): void {
    // Repeating a refused login would get the user's address banned. A 401 is no refusal: each change of node makes
    // the nonce stale, and JsSIP gives up at the second.
    if (status === 403) return this.report(LOGIN_REFUSED);
    // The provider has switched Web Push off.
    if (status === 555) this.socket.contactParameters = "";
    clearTimeout(this.registerRetry);
    this.registerRetry = setTimeout(() => this.agent.register(), REGISTER_RETRY_MS);
  }

  private onIncoming(session: RTCSession): void {
    if (this.call) return session.terminate({ status_code: 486 });
    const { display_name, uri } = session.remote_identity;
    this.gaps.reset();
    this.message = undefined;
    this.call = this.newCall(newCallState("ringing", uri.user, display_name ?? ""));
    this.call.attach(session);
    this.publish();
  }

  private dial(text: string, prefix?: string): void {
    if (this.call) return this.report(t("Hang up before you place another call."));
    if (!this.state.isRegistered) return this.report(NOT_CONNECTED);
    this.gaps.reset();
    this.call = this.place(text, prefix);
    if (this.call) lastDialled(this.account.uri).set(this.call.state.number);
  }

  private consult(text: string): void {
    if (this.call?.state.phase !== "connected" || this.consultation) return;
    this.consultation = this.place(text);
    if (this.consultation) this.call.setHold(true);
  }

  private addParty(text: string): void {
    this.consult(text);
    this.consultation?.setMuted(this.call?.state.isMuted ?? false);
    this.consultation?.merge();
  }

  /** The panel shows the mute of the second call, so the first follows it. */
  private mix(): void {
    const { merged } = this;
    const [first, second] = merged;
    for (const call of merged) if (call.state.isHeld) call.setHold(false);
    if (first && second && first.state.isMuted !== second.state.isMuted) first.setMuted(second.state.isMuted);
    this.mixer.set(merged);
  }

  /** `prefix` has options for the call, such as its caller ID. A feature code takes none. */
  private place(text: string, prefix = ""): Call | undefined {
    const number = normalizeNumber(text);
    if (!number) return void this.report(INVALID_NUMBER);
    const target = /^[+\d]/.test(number) ? prefix + number : number;
    const call = this.newCall({ ...newCallState("calling", number), target });
    void call.dial();
    return call;
  }

  private transfer(text: string, consultation?: Call): void {
    const { call } = this;
    if (call?.state.phase !== "connected") return;
    transfer(call, normalizeNumber(text), consultation, (message, isError) => this.report(message, isError));
  }

  private applyDevices(): void {
    for (const call of [this.call, this.consultation]) {
      call?.media.applyDevices(call.session?.connection).then(
        () => this.mix(),
        (error) => this.report(describeMicrophoneError(error)),
      );
    }
  }

  private applyPush(): void {
    const parameters = pushParameters(this.account);
    if (parameters === this.socket.contactParameters) return;
    this.socket.contactParameters = parameters;
    this.agent.register();
  }

  private onEnded(ended: Call, error?: string): void {
    void closeCallNotifications();
    // When the consultation ends, the first call stays on hold until the user resumes it.
    if (ended === this.call) this.call = this.consultation;
    this.consultation = undefined;
    if (!this.call) this.gaps.reset();
    if (error) this.report(error);
    else this.publish();
  }

  private newCall(state: CallState): Call {
    return new Call(this.agent, this.callEvents, state);
  }

  private report(text: string, isError = true): void {
    this.message = { text, isError };
    this.publish();
  }

  private publish(): void {
    this.mix();
    const active = this.consultation ?? this.call;
    const { phase, isHeld, isAnswering } = active?.state ?? {};
    this.socket.isInCall = this.call?.state.phase === "connected";
    this.gaps.watch(phase === "connected" && !isHeld ? active?.session?.connection : undefined);
    const ringback = phase === "calling" && active?.needsRingback ? "ringback" : undefined;
    this.tones.set(phase === "ringing" && !isAnswering ? "ringtone" : ringback);
    const saved = [this.call, this.consultation].flatMap((call) => call?.saved ?? []);
    if (this.hasRecovered) savedCalls.save(saved.map((call) => ({ ...call, uri: this.account.uri })));
    this.onState(this.state);
  }
}
