// The browser's Web Push subscription, which the phone names in its REGISTER (RFC 8599).

import { endPushSubscription } from "../failover/register";
import { t } from "../i18n";
import type { SipAccount } from "./engine/phone";
import { savedPush } from "./storage";

interface Saved {
  /** The address of record, because another user may log in at this browser next. */
  uri: string;
  /** The provider's VAPID key. */
  key: string;
  parameters: string;
}

const NO_WORKER = t("Notifications need a trusted HTTPS certificate. Ask your provider.");
const NO_SUPPORT = t(
  "This browser cannot show notifications of calls. On an iPhone, add this page to the Home Screen " +
    "and open it there.",
);
const BLOCKED = t("The browser blocks notifications from this site. Allow them in its site settings.");
const NO_SERVICE = t("The browser cannot reach its push service. Try again later.");

function load(): Partial<Saved> {
  try {
    return JSON.parse(savedPush.get()) ?? {};
  } catch {
    return {};
  }
}

/** The `pn-*` parameters for the Contact. They are empty while notifications are off. */
export function pushParameters({ uri, push_key }: SipAccount): string {
  const saved = load();
  return saved.uri === uri && saved.key === push_key ? (saved.parameters ?? "") : "";
}

/** Subscribes, after asking for permission if necessary. The error's message is for the user. */
export async function subscribe({ uri, push_key: key }: SipAccount): Promise<void> {
  if (!key || !("PushManager" in window)) throw new Error(NO_SUPPORT);
  const permission = Notification.permission === "granted" ? "granted" : await Notification.requestPermission();
  if (permission !== "granted") throw new Error(BLOCKED);
  const worker = await navigator.serviceWorker.getRegistration();
  if (!worker) throw new Error(NO_WORKER);
  // A browser has one subscription for each site, which is bound to its key.
  if (load().key !== key || load().uri !== uri) await endPushSubscription();
  const subscription = await worker.pushManager
    .subscribe({ userVisibleOnly: true, applicationServerKey: key })
    .catch(() => Promise.reject(new Error(NO_SERVICE)));
  const { endpoint = "", keys = {} } = subscription.toJSON();
  const parameters = `;pn-provider=webpush;pn-prid=${encodeURIComponent(endpoint)};pn-param=${keys.p256dh}.${keys.auth}`;
  savedPush.set(JSON.stringify({ uri, key, parameters } satisfies Saved));
}

/** Renews a subscription that the browser or the provider has changed, and ends one that is no longer wanted. */
export async function renewSubscription(account: SipAccount): Promise<void> {
  if (!savedPush.get()) return;
  const isWanted = load().uri === account.uri && account.push_key && window.Notification?.permission === "granted";
  // After a failure, the saved subscription stays in use.
  await (isWanted ? subscribe(account) : endPushSubscription()).catch(() => undefined);
}

export async function closeCallNotifications(): Promise<void> {
  const worker = savedPush.get() ? await navigator.serviceWorker?.getRegistration() : undefined;
  for (const notification of (await worker?.getNotifications()) ?? []) notification.close();
}
