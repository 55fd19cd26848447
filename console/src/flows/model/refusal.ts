// Attaches the server's refusal of a flow to the steps and fields that caused it.

import { type ApiError, settingIn, wordingOf } from "../../api/error";
import type { Message } from "../../api/types";
import { t } from "../../i18n";
import { fieldsOf, valuesOf } from "./catalogue";
import { type Flow, own } from "./flow";
import { type Field, text } from "./kind";
import type { FlowProblem } from "./problems";

/** For the server's name of a resource: the console's name, and the fields that refer to one. */
const RESOURCES: Record<string, { noun: string; types: Field["type"][] }> = {
  object: { noun: t("greeting"), types: ["greeting", "speech"] },
  extension: { noun: t("extension"), types: ["extension", "extensions", "mailbox"] },
  queue: { noun: t("queue"), types: ["queue"] },
  "ring group": { noun: t("ring group"), types: ["ringGroup"] },
  rota: { noun: t("rota"), types: ["rota"] },
  room: { noun: t("conference"), types: ["conference"] },
  "night mode": { noun: t("night mode"), types: ["nightMode"] },
  "holiday list": { noun: t("holiday list"), types: ["holidayLists"] },
  "stream token": { noun: t("stream token"), types: ["streamToken"] },
};

export function sentence(words: string): string {
  return words.charAt(0).toUpperCase() + words.slice(1) + (/[.!?]$/.test(words) ? "" : ".");
}

function missingResource(flow: Flow, error: ApiError): FlowProblem[] {
  const { kind = "", name: key = "" } = (error.paramsOf("no_resource") ?? {}) as Record<string, string>;
  const resource = own(RESOURCES, kind);
  if (!resource) return [];
  const message = t("The {noun} “{key}” does not exist.", { noun: resource.noun, key });
  return Object.entries(flow.steps).flatMap(([name, step]) => {
    const names = (field: Field) => [valuesOf(step)[field.key]].flat().flatMap((value) => text(value).split(" "));
    const fields = fieldsOf(step).filter((field) => resource.types.includes(field.type) && names(field).includes(key));
    return fields.map((field) => ({ step: name, field: field.key, message }));
  });
}

function busyLoop(error: ApiError): FlowProblem[] {
  const names = (error.paramsOf("busy_loop")?.steps as string[] | undefined) ?? [];
  const message = t("The loop {names} can repeat without a pause. Add a greeting or music to it.", {
    names: names.join(" → "),
  });
  return [...new Set(names)].map((step) => ({ step, message }));
}

function invalidStep(flow: Flow, refusal: Message): FlowProblem[] {
  const name = String(refusal.params.step ?? "");
  const reason = refusal.text.replace(`${name}: `, "");
  const step = own(flow.steps, name);
  if (!step) return [];
  const field = (key?: string) => fieldsOf(step).find((field) => field.key === key);
  const message =
    wordingOf(refusal) ?? sentence(reason.replace(/`(\w+)`/g, (_, key: string) => `“${field(key)?.label ?? key}”`));
  return [{ step: name, field: field(settingIn(refusal))?.key, message }];
}

/** Returns no problem for a failure that is not about a step, such as a lost connection. */
export function locateRefusal(flow: Flow, error: ApiError): FlowProblem[] {
  const invalid = error.messages.flatMap((refusal) => invalidStep(flow, refusal));
  return [...missingResource(flow, error), ...busyLoop(error), ...invalid];
}
