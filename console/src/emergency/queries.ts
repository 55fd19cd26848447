import { useQuery } from "@tanstack/react-query";
import { type Message, type Schemas, api, useAllows, useGet, useTenant } from "../api";
import { queryOptions } from "../api/hooks";

export type Emergency = Schemas["EmergencyView"];
export const EMERGENCY = "/v1/tenants/{tenant}/emergency";

export const useEmergency = () => useGet(EMERGENCY, { path: { tenant: useTenant() } });

/** The tenant's warnings about references that lead nowhere. The API lists those of emergency calls among them. */
export function useReferenceWarnings(): Message[] {
  const path = { tenant: useTenant() };
  const queryFn = async () => {
    const [all, emergency] = await Promise.all([
      api.get("/v1/tenants/{tenant}/warnings", { path }),
      api.get(EMERGENCY, { path }),
    ]);
    return all.warning_messages?.filter(({ text }) => !emergency.warnings.includes(text)) ?? [];
  };
  const options = queryOptions({ live: false, enabled: useAllows(`GET ${EMERGENCY}`) });
  return useQuery({ queryKey: ["reference warnings", path], queryFn, ...options }).data ?? [];
}
