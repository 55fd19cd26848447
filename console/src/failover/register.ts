import { savedPush } from "../phone/storage";
import workerUrl from "./worker?worker&url";

/** Starts the service worker and gives it the node list. Browsers refuse it without a trusted HTTPS certificate. */
export async function startFailoverWorker(nodes: string[]): Promise<void> {
  if (import.meta.env.DEV || !("serviceWorker" in navigator)) return;
  // If the page's node is down, this fails, and the worker that is already installed stays.
  await navigator.serviceWorker.register(workerUrl).catch(() => undefined);
  (await navigator.serviceWorker.ready).active?.postMessage(nodes);
}

/** Ends the notifications of calls. Tandem forgets the phone when its push service reports that. */
export async function endPushSubscription(): Promise<void> {
  savedPush.set("");
  const worker = await navigator.serviceWorker?.getRegistration();
  await (await worker?.pushManager?.getSubscription())?.unsubscribe();
}

/** Whether a reload works even if the page's node is down. */
export const hasFailoverWorker = (): boolean => Boolean(navigator.serviceWorker?.controller);
