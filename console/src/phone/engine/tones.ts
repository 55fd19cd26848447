// The ringtone and the ringback tone, generated in the browser.

const TONES = {
  ringtone: { hertz: [660, 880], onS: 0.8, periodMs: 2_500 },
  ringback: { hertz: [425], onS: 1, periodMs: 4_000 },
};
const VOLUME = 0.06;

export type Tone = keyof typeof TONES;

export class TonePlayer {
  private playing?: { tone: Tone; context: AudioContext; timer: ReturnType<typeof setInterval> };

  /** Repeats a tone until another one, or none, is set. */
  set(tone?: Tone): void {
    if (tone === this.playing?.tone) return;
    clearInterval(this.playing?.timer);
    void this.playing?.context.close();
    this.playing = undefined;
    if (!tone) return;
    const context = new AudioContext();
    burst(context, tone);
    this.playing = { tone, context, timer: setInterval(() => burst(context, tone), TONES[tone].periodMs) };
  }
}

function burst(context: AudioContext, tone: Tone): void {
  const [start, end] = [context.currentTime, context.currentTime + TONES[tone].onS];
  const volume = new GainNode(context, { gain: VOLUME });
  volume.gain.setTargetAtTime(0, end - 0.1, 0.02);
  volume.connect(context.destination);
  for (const frequency of TONES[tone].hertz) {
    const oscillator = new OscillatorNode(context, { frequency });
    oscillator.connect(volume);
    oscillator.start(start);
    oscillator.stop(end);
  }
}
