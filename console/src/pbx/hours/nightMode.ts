import { type Schemas, useAll, useTenant } from "../../api";

export type NightMode = Schemas["NightMode"];

export const NIGHT_MODE = "/v1/tenants/{tenant}/night-modes/{key}";

/** A phone can switch a night mode at any time. */
const POLL_MS = 2_000;

/** The night modes that the user may switch. */
export const useNightModes = () =>
  useAll("/v1/tenants/{tenant}/night-modes", { path: { tenant: useTenant() }, every: POLL_MS });

export const labelOf = ({ name = "", display_name }: { name?: string; display_name?: string | null }) =>
  display_name || name;

export function freeCode(modes: NightMode[]): string {
  let number = 281;
  while (modes.some(({ code }) => code === `*${number}`)) number += 1;
  return `*${number}`;
}
