import type { Schemas } from "../api";
import { locale, t } from "../i18n";
import { formatPhone } from "../kit";

export type Conversation = Schemas["ConversationView"];
export type Message = Schemas["ChatMessageView"];
export type Person = Schemas["ChatPersonView"];
export type Presence = Person["presence"];

export const PRESENCE_LABELS: Record<Presence, string> = {
  online: t("Online"),
  on_call: t("On a call"),
  do_not_disturb: t("Do not disturb"),
  offline: t("Offline"),
};

export const directId = (one: string, other: string) => `direct:${[one, other].sort().join(":")}`;
export const smsId = (did: string, number: string) => `sms:${did}:${number}`;

export const nameOf = (person: Person) => person.name || person.extension;
export const titleOf = ({ kind, title }: Conversation) => (kind === "sms" ? formatPhone(title) : title);

/** The conversation with this ID before its first message. The server does not list it yet. */
export function unstarted(id: string, own: string, people: Person[]): Conversation | undefined {
  const [kind, first = "", second = ""] = id.split(":");
  const empty = { id, unread: 0, members: [own] };
  if (kind === "sms" && second) return { ...empty, kind, partner: second, title: second, did: first };
  const person = people.find(({ extension }) => id === directId(own, extension));
  return person && { ...empty, kind: "direct", partner: person.extension, title: nameOf(person) };
}

/** Whether the user wrote the message. */
export const isOwn = (message: Message, own: string) => message.from === own;

/** Whether the message left the tenant's side. In an SMS conversation, colleagues write on that side too. */
export const isOutgoing = (message: Message, own: string) =>
  message.sms ? message.sms.state !== "received" : isOwn(message, own);

const DAY_MS = 86_400_000;
const daysAgo = (at: string) =>
  Math.round((new Date().setHours(0, 0, 0, 0) - new Date(at).setHours(0, 0, 0, 0)) / DAY_MS);

export const timeOf = (at: string) => new Date(at).toLocaleTimeString(locale, { timeStyle: "short" });
export const dayOf = (at: string) =>
  [t("Today"), t("Yesterday")][daysAgo(at)] ?? new Date(at).toLocaleDateString(locale, { dateStyle: "medium" });
export const timeOrDayOf = (at: string) => (daysAgo(at) <= 0 ? timeOf(at) : dayOf(at));
