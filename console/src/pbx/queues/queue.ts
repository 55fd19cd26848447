import type { Schemas } from "../../api";
import { t } from "../../i18n";
import type { Routed } from "../routing/RoutedPage";

export type Queue = Schemas["Queue"];

export const QUEUE: Routed = {
  kind: "queue",
  texts: {
    add: t("Add queue"),
    saved: t("Queue saved"),
    deleted: t("Queue deleted"),
    confirmDelete: (name) => t("Delete queue {name}?", { name }),
    create: t("Create queue"),
    untitled: t("New queue"),
  },
  title: t("Queues"),
  page: "queues",
};

export const STRATEGIES: Record<Schemas["QueueStrategy"], string> = {
  longest_idle: t("Longest idle agent"),
  round_robin: t("Round robin"),
  ring_all: t("Ring all agents"),
};

/** A row of the agents' table. Each skill is a tag such as "german 5". */
export interface AgentRow {
  extension: string;
  tier?: number;
  skills: string[];
}

/** The API has an agent as an extension's number, or as an object with a tier and skills. */
export function toRow(agent: unknown): AgentRow {
  const fields = typeof agent === "string" ? { extension: agent } : agent;
  const { extension, tier = 0, skills = {} } = fields as { extension: string; tier?: number; skills?: object };
  return { extension, tier, skills: Object.entries(skills).map(([skill, level]) => `${skill} ${level}`) };
}

const SKILL = /^([\w.-]+)(?:[\s:=]+(\d+))?$/;

export function fromRow({ extension, tier, skills }: AgentRow) {
  const levels = skills
    .map((tag) => SKILL.exec(tag.trim()) ?? [])
    .map(([, skill, level = 1]) => [skill, Number(level)]);
  return { extension, tier, skills: Object.fromEntries(levels) };
}

export function skillsError(agents: AgentRow[]): string | false {
  const invalid = agents.flatMap(({ skills }) => skills).find((tag) => !SKILL.test(tag.trim()));
  return (
    invalid !== undefined &&
    t("“{invalid}” is not a skill. Write one word and a level, such as “german 5”.", { invalid })
  );
}
