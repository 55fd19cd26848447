// Records the microphone.

import { useEffect, useRef, useState } from "react";
import { t } from "../../i18n";
import { toWav } from "./wav";

/** The server stores greetings of up to 15 minutes. */
const LONGEST_S = 15 * 60 - 5;

function explain(error: unknown): string {
  const name = error instanceof DOMException ? error.name : "";
  if (!window.isSecureContext) return t("The browser allows the microphone only over HTTPS. Upload a file instead.");
  if (name === "NotAllowedError") return t("The browser blocks the microphone. Allow it for this site and try again.");
  if (name === "NotFoundError") return t("No microphone is connected.");
  return t("The microphone could not be opened. Another program may be using it.");
}

export function useRecorder(onRecorded: (wav: Blob) => void) {
  const recorder = useRef<MediaRecorder>(null);
  const isMounted = useRef(false);
  const [seconds, setSeconds] = useState<number>();
  const [error, setError] = useState<string>();
  const stop = () => recorder.current?.stop();

  useEffect(() => {
    isMounted.current = true;
    return () => {
      isMounted.current = false;
      recorder.current?.stop();
    };
  }, []);

  const record = (stream: MediaStream) => {
    const release = () => stream.getTracks().forEach((track) => track.stop());
    // The dialog can close while the browser asks for permission.
    if (!isMounted.current || recorder.current) return release();
    const chunks: Blob[] = [];
    const media = new MediaRecorder(stream);
    const started = performance.now();
    media.ondataavailable = ({ data }) => {
      chunks.push(data);
      const elapsed = Math.floor((performance.now() - started) / 1000);
      setSeconds(elapsed);
      if (elapsed >= LONGEST_S) stop();
    };
    media.onstop = () => {
      release();
      recorder.current = null;
      setSeconds(undefined);
      toWav(new Blob(chunks)).then(onRecorded, () => setError(t("The recording is too short. Record it again.")));
    };
    media.start(250);
    recorder.current = media;
    setSeconds(0);
  };
  const start = async () => {
    setError(undefined);
    try {
      record(await navigator.mediaDevices.getUserMedia({ audio: true }));
    } catch (failure) {
      setError(explain(failure));
    }
  };
  return { start, stop, seconds, error };
}
