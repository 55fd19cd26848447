// The parts of a number's route that a dialog can edit. A further kind needs a row in KINDS, and a page that is built
// on `RoutedPage`.

import { type ComponentType, lazy } from "react";
import type { Operation } from "../../../api";
import { type Step, own } from "../../../flows/model/flow";
import { t } from "../../../i18n";
import { reachable } from "../../routing/branch";
import type { Flow } from "../../routing/destination";
import type { Stop } from "./stops";

interface Kind {
  noun: string;
  /** The type of resource that is saved, as a destination names it. */
  resource: string;
  needs: Operation;
  Page: ComponentType;
  /** For a kind that is a step of a call flow: whether this step is one. */
  isStep?: (step: Step, isFirst: boolean) => boolean;
  /** For a resource of its own: its key, if the step leads to one. */
  keyIn?: (step: Step) => string | null | undefined;
  /** The parameter of the server's findings that has its key. */
  parameter?: string;
}

export interface Part {
  kind: Kind;
  name: string;
  step?: string;
}

const IN_FLOW = { resource: "flow", needs: "PUT /v1/tenants/{tenant}/flows/{key}" } as const;

const KINDS: Kind[] = [
  {
    ...IN_FLOW,
    noun: t("Business hours"),
    Page: lazy(() => import("../../hours/HoursPage")),
    isStep: ({ schedule }) => Boolean(schedule),
  },
  {
    ...IN_FLOW,
    noun: t("IVR menu"),
    Page: lazy(() => import("../../menus/MenuPage")),
    isStep: ({ menu }) => Boolean(menu && !menu.secret),
  },
  {
    ...IN_FLOW,
    noun: t("Ring group"),
    Page: lazy(async () => ({ default: (await import("../../ring-groups/FlowGroupPage")).FlowGroupPage })),
    isStep: ({ dial }, isFirst) => isFirst && (dial?.to?.length ?? 0) > 1,
  },
  {
    noun: t("Ring group"),
    resource: "ring_group",
    needs: "PUT /v1/tenants/{tenant}/ring-groups/{key}",
    Page: lazy(() => import("../../ring-groups/RingGroupPage")),
    keyIn: ({ dial }) => dial?.ring_group,
    parameter: "group",
  },
  {
    noun: t("On-call rota"),
    resource: "rota",
    needs: "PUT /v1/tenants/{tenant}/rotas/{key}",
    Page: lazy(() => import("../../rotas/RotaPage")),
    keyIn: ({ dial }) => dial?.rota,
    parameter: "rota",
  },
  {
    noun: t("Queue"),
    resource: "queue",
    needs: "PUT /v1/tenants/{tenant}/queues/{key}",
    Page: lazy(() => import("../../queues/QueuePage")),
    keyIn: ({ queue }) => (typeof queue === "string" ? queue : queue?.name),
    parameter: "queue",
  },
];

export const idOf = ({ kind, name, step }: Part): string => [kind.resource, name, step].join("/");

/** The parts that are not among `others`, each once. */
export function distinct(parts: Part[], others: Part[] = []): Part[] {
  const seen = new Set(others.map(idOf));
  return parts.filter((part) => !seen.has(idOf(part)) && seen.add(idOf(part)));
}

function partsOfStep(flow: Flow, id: string): Part[] {
  const step = own(flow.steps, id);
  return KINDS.flatMap((kind): Part[] => {
    if (step && kind.isStep?.(step, id === flow.start)) return [{ kind, name: flow.name ?? "", step: id }];
    const name = step && kind.keyIn?.(step);
    return name ? [{ kind, name }] : [];
  });
}

/** All parts behind a destination, on each branch of its call flow and of the flows that this transfers to. */
export function partsOfDestination(resource: string, name: string, flows: Flow[]): Part[] {
  if (resource !== "flow") return KINDS.filter((kind) => kind.resource === resource).map((kind) => ({ kind, name }));
  const [names, parts]: [Set<string>, Part[]] = [new Set([name]), []];
  for (const key of names) {
    const flow = flows.find((one) => one.name === key) ?? {};
    for (const id of reachable(flow)) {
      parts.push(...partsOfStep(flow, id));
      const next = own(flow.steps, id)?.transfer?.flow;
      if (next) names.add(next);
    }
  }
  return parts;
}

/** `flow` is the number's call flow, if it has one. */
export function partsOfStop({ step, findings = [] }: Stop, flow?: Flow): Part[] {
  const named = KINDS.flatMap((kind) =>
    findings.flatMap(({ code, params }) => {
      const isTarget = code === "continues_in" && params.kind === kind.resource;
      const name = kind.parameter && params[isTarget ? "name" : kind.parameter];
      return name && typeof name === "string" ? [{ kind, name }] : [];
    }),
  );
  return [...(flow && step ? partsOfStep(flow, step) : []), ...named];
}
