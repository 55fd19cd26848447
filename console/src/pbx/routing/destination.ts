// The destination of a number. Business hours, and some ring groups, are call flows of a certain shape.

import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { tenantPath } from "../../kit";

export type Flow = Schemas["Callflow"];
type Room = Schemas["Room"];
export type Destination = Schemas["NumberTarget"];
export type DestinationKind = "extension" | "flow" | "queue" | "ring_group" | "rota" | "room" | "mailbox";

export const firstStep = (flow: Flow) => flow.steps?.[flow.start ?? ""];
/** A call flow that starts by ringing a list of extensions is shown as a ring group. */
export const isRingGroup = (flow: Flow) => Boolean(firstStep(flow)?.dial?.to?.length);
/** The step that a call reaches first, unless a night mode is on. */
export function dayStart(flow: Flow): string {
  const first = firstStep(flow);
  return (first?.night_mode ? first.then?.inactive : flow.start) ?? "";
}
/** Business hours are a call flow that starts with a schedule, or with a night mode before one. */
export const isHours = (flow: Flow) => Boolean(flow.steps?.[dayStart(flow)]?.schedule);
export const isByCaller = (flow: Flow) => Boolean(firstStep(flow)?.caller);
/** A menu of PINs is no IVR menu. */
export const isMenu = (flow: Flow) => Boolean(firstStep(flow)?.menu) && !firstStep(flow)?.menu?.secret;

/** Whether only greetings, and the final steps that the routing pages offer, follow the first step. */
function isPlain(flow: Flow): boolean {
  return Object.entries(flow.steps ?? {}).every(([name, step]) => {
    const { dial, transfer, queue, room, voicemail, play, hangup, then } = step;
    const dials = dial?.to?.length === 1 || Boolean(dial?.ring_group || dial?.rota);
    const connects = dials || typeof queue === "string" || transfer || room || step.directory;
    const isOffered = connects || voicemail || hangup;
    if (name === flow.start || name === dayStart(flow) || play) return true;
    return isOffered && Object.keys(then ?? {}).length === 0;
  });
}

export function split(destination?: Destination | null): [DestinationKind, string] {
  return (Object.entries(destination ?? {})[0] ?? ["extension", ""]) as [DestinationKind, string];
}

export const join = (kind: string, key: string) => ({ [kind]: key }) as Destination;

export const isSame = (a?: Destination, b?: Destination) => split(a).join() === split(b).join();

export const isDid = (number = "") => number.startsWith("+");

const PAGES = {
  extension: { noun: t("Extension"), page: "extensions" },
  flow: { noun: t("Call flow"), page: "flows" },
  queue: { noun: t("Queue"), page: "queues" },
  room: { noun: t("Conference"), page: "conferences" },
  paging: { noun: t("Paging group"), page: "paging-groups" },
  mailbox: { noun: t("Mailbox"), page: "mailboxes" },
  ring_group: { noun: t("Ring group"), page: "ring-groups" },
  rota: { noun: t("On-call rota"), page: "rotas" },
  hours: { noun: t("Business hours"), page: "hours" },
  menu: { noun: t("IVR menu"), page: "menus" },
  callers: { noun: t("Routing by caller"), page: "callers" },
};

/** What the console calls a destination, and its page. */
export function describe(tenant: string, destination: Destination | undefined, flows: Flow[] = [], rooms: Room[] = []) {
  const [kind, key] = split(destination);
  const isPaging = kind === "room" && rooms.some(({ name, pages }) => name === key && pages);
  const flow = kind === "flow" ? flows.find((one) => one.name === key && isPlain(one)) : undefined;
  const shape = flow && (isRingGroup(flow) ? "ring_group" : isHours(flow) ? "hours" : isByCaller(flow) && "callers");
  const { noun, page } = PAGES[isPaging ? "paging" : flow && isMenu(flow) ? "menu" : shape || kind];
  return { noun, key, href: tenantPath(tenant, page, key) };
}
