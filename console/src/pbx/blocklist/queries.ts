import { api, useGet } from "../../api";

export const BLOCKLIST = "/v1/tenants/{tenant}/blocklist";
export const ANONYMOUS = "anonymous";

export const useBlocklist = (tenant: string) => useGet(BLOCKLIST, { path: { tenant } });

export const changeBlocklist = (tenant: string, body: { add?: string[]; remove?: string[] }) =>
  api.post(BLOCKLIST, { path: { tenant }, body });

/** Whether an entry of the blocklist covers the caller. */
export const covers = (entry: string, caller: string) =>
  entry.endsWith("*") ? caller.startsWith(entry.slice(0, -1)) : entry === caller;
