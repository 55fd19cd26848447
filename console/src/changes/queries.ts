import { useMay, useSession } from "../api";
import { useScope } from "../calls/scope";
import type { Change } from "./wording";

/** The routes of the page's tenant, or the provider's. */
export function useChangeRoutes() {
  const tenant = useScope() ?? "";
  return { tenant, list: tenant ? "/v1/tenants/{tenant}/changes" : "/v1/changes" } as const;
}

/** Whether to offer an undo. Support creates and deletes no resource. */
export function useMayUndo(): (change: Change) => boolean {
  const [may, { list }, { limitedTo }] = [useMay(), useChangeRoutes(), useSession()];
  return ({ irreversible, fields }) =>
    may(`POST ${list}/{id}/undo`) && !irreversible && (!limitedTo || fields.every(({ path }) => path));
}
