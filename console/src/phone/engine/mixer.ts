// Mixes a three-way call in the browser: each party gets the microphone and the other party.

import type { Call } from "./call";

const senderOf = (call: Call) => call.session?.connection?.getSenders()[0];
const receivedBy = (call: Call) => call.session?.connection?.getReceivers()[0]?.track;

/** Fails only on a connection that has closed. */
function sendTrack(call: Call, track: MediaStreamTrack | undefined, isMixed: boolean): void {
  if (track)
    senderOf(call)
      ?.replaceTrack(track)
      .then(
        () => call.setMixed(isMixed),
        () => {},
      );
}

export class Mixer {
  private context?: AudioContext;
  private calls: Call[] = [];
  private inputs: unknown[] = [];

  /** Mixes these calls, or none. A new microphone or a replaced dialog rebuilds the mix. */
  set(calls: Call[]): void {
    const inputs = calls.flatMap((call) => [senderOf(call), receivedBy(call), call.media.track]);
    if (inputs.length === this.inputs.length && inputs.every((input, at) => input === this.inputs[at])) return;
    for (const call of this.calls.filter((one) => !calls.includes(one))) sendTrack(call, call.media.track, false);
    void this.context?.close();
    const context = calls.length > 0 ? new AudioContext() : undefined;
    [this.context, this.calls, this.inputs] = [context, calls, inputs];
    if (context) for (const call of calls) this.mixFor(call, context);
  }

  private mixFor(call: Call, context: AudioContext): void {
    const output = context.createMediaStreamDestination();
    for (const one of this.calls) {
      const track = one === call ? one.media.track : receivedBy(one);
      if (track) context.createMediaStreamSource(new MediaStream([track])).connect(output);
    }
    sendTrack(call, output.stream.getAudioTracks()[0], true);
  }
}
