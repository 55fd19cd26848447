// The service worker's part in Web Push: it shows an incoming call, and opens the softphone when the user taps it.

/** The parts of the service worker API in use. */
interface NotificationEvent {
  data: { json: () => Partial<PushedCall> } | null;
  notification: Notification;
  waitUntil: (work: Promise<unknown>) => void;
}
declare const self: {
  addEventListener: (type: string, listener: (event: NotificationEvent) => void) => void;
  registration: ServiceWorkerRegistration;
  clients: {
    matchAll: (options: { type: "window"; includeUncontrolled: true }) => Promise<{ focus: () => Promise<unknown> }[]>;
    openWindow: (url: string) => Promise<unknown>;
  };
};

interface PushedCall {
  call: string;
  caller: string;
  caller_name: string;
  extension: string;
}

/** Browsers end a subscription whose messages show no notification, so every message shows one. */
function showCall({ call, caller = "", caller_name = "", extension }: Partial<PushedCall>): Promise<void> {
  const number = caller === "anonymous" ? "" : caller;
  const party = caller_name && number && caller_name !== number ? `${caller_name} (${number})` : number;
  return self.registration.showNotification(party ? `Call from ${party}` : "Call from a withheld number", {
    body: `Open the phone to answer${extension ? ` for extension ${extension}` : ""}.`,
    // A call that has moved to another node notifies again, and replaces its first notification.
    tag: call,
    icon: "/icon-192.png",
    requireInteraction: true,
  });
}

/** The page registers by itself, and then gets the waiting call. */
async function openPhone(): Promise<unknown> {
  const [page] = await self.clients.matchAll({ type: "window", includeUncontrolled: true });
  return page ? page.focus() : self.clients.openWindow("/");
}

export function listenForPush(): void {
  self.addEventListener("push", (event) => event.waitUntil(showCall(event.data?.json() ?? {})));
  self.addEventListener("notificationclick", (event) => {
    event.notification.close();
    event.waitUntil(openPhone());
  });
}
