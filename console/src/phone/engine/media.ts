// The microphone and the speaker of one call.

import { microphoneId, speakerId } from "../storage";

/** A saved device that is no longer connected falls back to the default. */
async function openMicrophone(): Promise<MediaStream> {
  const open = (audio: MediaTrackConstraints | true): Promise<MediaStream> =>
    navigator.mediaDevices.getUserMedia({ audio });
  const id = microphoneId.get();
  return id ? open({ deviceId: { exact: id } }).catch(() => open(true)) : open(true);
}

export class CallMedia {
  private readonly speaker = new Audio();
  private microphone?: MediaStream;
  private isMuted = false;
  private isClosed = false;

  get track(): MediaStreamTrack | undefined {
    return this.microphone?.getAudioTracks()[0];
  }

  /** Opens the microphone, once. Rejects if the browser refuses. */
  async open(): Promise<MediaStream> {
    return this.microphone ?? this.use(await openMicrophone());
  }

  play(track: MediaStreamTrack): void {
    this.speaker.autoplay = true;
    this.speaker.srcObject = new MediaStream([track]);
    this.selectSpeaker();
  }

  setMuted(isMuted: boolean): void {
    this.isMuted = isMuted;
    for (const track of this.microphone?.getTracks() ?? []) track.enabled = !isMuted;
  }

  /** Switches to the saved devices during a call. */
  async applyDevices(connection?: RTCPeerConnection): Promise<void> {
    this.selectSpeaker();
    if (!this.microphone) return;
    const [track] = this.use(await openMicrophone()).getAudioTracks();
    if (track && !this.isClosed) await connection?.getSenders()[0]?.replaceTrack(track);
  }

  close(): void {
    this.isClosed = true;
    this.speaker.srcObject = null;
    this.stopMicrophone();
  }

  private use(stream: MediaStream): MediaStream {
    this.stopMicrophone();
    this.microphone = stream;
    this.setMuted(this.isMuted);
    if (this.isClosed) this.stopMicrophone();
    return stream;
  }

  private stopMicrophone(): void {
    for (const track of this.microphone?.getTracks() ?? []) track.stop();
  }

  private selectSpeaker(): void {
    // Safari has no `setSinkId`. If the device is gone, the audio stays on the default speaker.
    this.speaker.setSinkId?.(speakerId.get()).catch(() => {});
  }
}
