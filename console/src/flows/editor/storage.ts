// A call flow's data in the browser: the unsaved draft, and the positions of cards that were moved by hand.

import type { Positions } from "../canvas/geometry";
import type { Flow } from "../model/flow";

export interface Draft {
  flow: Flow;
  /** The saved flow on which the draft is based. A new flow has none. */
  base?: Flow;
}

const draftKey = (tenant: string, name: string) => `tandem.flow-draft/${tenant}/${name}`;
const layoutKey = (tenant: string, name: string) => `tandem.flow-layout/${tenant}/${name}`;

function read<T>(key: string): T | undefined {
  try {
    return JSON.parse(localStorage.getItem(key) ?? "null") ?? undefined;
  } catch {
    return undefined;
  }
}

/** Returns false if the browser's storage is full or switched off. */
function write(key: string, value: unknown): boolean {
  try {
    if (value === undefined) localStorage.removeItem(key);
    else localStorage.setItem(key, JSON.stringify(value));
    return true;
  } catch {
    return false;
  }
}

export function readDraft(tenant: string, name: string): Draft | undefined {
  const draft = read<Partial<Draft>>(draftKey(tenant, name));
  return draft?.flow?.steps ? { flow: draft.flow, base: draft.base } : undefined;
}

export const writeDraft = (tenant: string, name: string, draft?: Draft) => write(draftKey(tenant, name), draft);

export function listDrafts(tenant: string): Draft[] {
  const prefix = draftKey(tenant, "");
  const keys = Object.keys(localStorage).filter((key) => key.startsWith(prefix));
  return keys.sort().flatMap((key) => readDraft(tenant, key.slice(prefix.length)) ?? []);
}

export const readPositions = (tenant: string, name: string) => read<Positions>(layoutKey(tenant, name)) ?? {};

export function writePositions(tenant: string, name: string, positions: Positions) {
  write(layoutKey(tenant, name), Object.keys(positions).length > 0 ? positions : undefined);
}

export function forgetFlow(tenant: string, name: string) {
  writeDraft(tenant, name);
  writePositions(tenant, name, {});
}
