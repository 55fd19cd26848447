import type { KindKey } from "../flows/model/kind";
import { t } from "../i18n";

/** The kinds of call-flow step. */
export const FEATURES = Object.entries({
  voicemail: t("Voicemail"),
  mailbox: t("Voicemail by phone"),
  menu: t("IVR menus"),
  directory: t("Dial by name"),
  dial: t("Ring groups"),
  queue: t("Queues"),
  room: t("Conferences"),
  follow: t("Follow-me"),
  supervise: t("Call monitoring"),
  fax: t("Fax"),
  schedule: t("Business hours"),
  night_mode: t("Night mode"),
  caller: t("Routing by caller"),
  transfer: t("Transfer step"),
  http: t("Webhook step"),
  stream: t("Voice agents and audio streams"),
  collect: t("Collect digits step"),
  say: t("Say step"),
  play: t("Play step"),
  hold: t("Hold step"),
  set: t("Change setting step"),
  hangup: t("Hang up step"),
} satisfies Record<KindKey, string>).map(([value, label]) => ({ value, label }));
