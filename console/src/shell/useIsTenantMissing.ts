import { useQuery } from "@tanstack/react-query";
import { api, isNotFound, isProvider, useSession } from "../api";

const isMissing = (tenant: string) =>
  api.get("/v1/tenants/{tenant}", { path: { tenant } }).then(() => false, isNotFound);

/** Whether the tenant in the URL does not exist or is not the user's. It is false until the server has answered. */
export function useIsTenantMissing(tenant?: string): boolean {
  const session = useSession();
  const isOther = tenant !== undefined && tenant !== session.tenant;
  const { data } = useQuery({
    queryKey: ["tenant-missing", tenant],
    queryFn: () => isMissing(tenant ?? ""),
    enabled: isOther && isProvider(session),
    gcTime: 0,
  });
  return isOther && (!isProvider(session) || data === true);
}
