// Describes a kind of step. The palette, the form, validation and the review are all driven by these descriptions.

import type { LucideIcon } from "lucide-react";
import { t } from "../../i18n";
import type { Step } from "./flow";

export type KindKey = Exclude<keyof Step, "then">;
export type Pairs = Record<string, string>;
export type Value = string | number | boolean | string[] | Pairs | null | undefined;

/** A step's settings as flat form values. */
export type Values = Record<string, Value>;

export type Control =
  | { type: "greeting" | "extension" | "extensions" | "mailbox" | "queue" | "conference" | "switch" | "time" }
  | { type: "hours" | "holidays" | "speech" | "sentence" | "variables" | "parameters" | "streamToken" }
  | { type: "ringGroup" | "rota" | "flow" }
  | { type: "nightMode" | "holidayLists" | "callerGroups" }
  | { type: "text" | "tags"; isPhone?: boolean; pattern?: RegExp; hint?: string; placeholder?: string }
  | { type: "integer"; min: number; max: number }
  | { type: "duration"; min: string; max: string }
  | { type: "choice"; options: Record<string, string> };

export type Field = Control & {
  key: string;
  label: string;
  help?: string;
  /** The error when the field is empty. Without it, the field is optional. */
  required?: string;
  /** The value that the server uses when the field is omitted. */
  fallback?: string | number;
  /** The most entries of a list. */
  most?: number;
  when?: (values: Values) => boolean;
};

/** Outcomes that the user names: the choices of a menu, the keys of a queue, the replies of a webhook. */
export interface CustomOutcomes {
  /** The label of the input that adds one. */
  label: string;
  placeholder: string;
  pattern: RegExp;
  hint: string;
  isDtmf: boolean;
}

export interface Kind {
  key: KindKey;
  label: string;
  /** The name of a new step. */
  name: string;
  help: string;
  icon: LucideIcon;
  initial: Step;
  fields: Field[];
  /** The fixed outcomes, each with its label. */
  outcomes: Record<string, string>;
  /** The outcomes that the settings name. Without a next step, each uses that of `fallback`. */
  named?: { of: (values: Values) => string[]; fallback: string };
  /** The fixed outcomes that cannot occur with these settings. */
  impossible?: (values: Values) => string[];
  /** For an outcome without a next step, the outcome whose next step applies. */
  fallbacks?: Record<string, string>;
  /** What an outcome without a next step does, if it may not end the call. */
  unconnected?: (outcome: string) => string | undefined;
  custom?: CustomOutcomes;
  /** One line for the step's card. */
  summary: (values: Values) => string;
  /** Convert settings that are not a flat object. */
  read?: (step: Step) => Values;
  write?: (values: Values) => Step;
}

export const text = (value: Value): string => (typeof value === "string" ? value : "");
export const list = (value: Value): string[] => (Array.isArray(value) ? value : []);
export const pairs = (value: Value): Pairs =>
  value && typeof value === "object" && !Array.isArray(value) ? value : {};
export const splitList = (joined: string): string[] => joined.split(", ").filter(Boolean);
export const isEmpty = (value: Value): boolean =>
  value && typeof value === "object" ? Object.keys(value).length === 0 : (value ?? "") === "";

export const DONE = { done: t("Done") };
export const DONE_OR_FAILED = { done: t("Done"), failed: t("Failed") };
