// The display names of resources that the API refers to by their keys.

import { type ListPage, apiUrl, request, useMay, useSession, useTenant, useUrl } from "../api";
import { t } from "../i18n";
import { NO_VALUE } from "./format";

const LISTS = {
  tenant: "/v1/tenants",
  flow: "/v1/tenants/{tenant}/flows",
  holiday_list: "/v1/tenants/{tenant}/holiday-lists",
  location: "/v1/tenants/{tenant}/locations",
  night_mode: "/v1/tenants/{tenant}/night-modes",
  prompt: "/v1/tenants/{tenant}/objects",
  queue: "/v1/tenants/{tenant}/queues",
  ring_group: "/v1/tenants/{tenant}/ring-groups",
  room: "/v1/tenants/{tenant}/rooms",
  rota: "/v1/tenants/{tenant}/rotas",
} as const;

/** The `tenant` of the provider's own calls, which are those of trunk tests. */
export const PROVIDER = "#0";

export type NamedKind = keyof typeof LISTS;

interface Named {
  name?: string;
  display_name?: string | null;
  staged?: boolean | null;
}

/** Gives the display name of a resource of the page's tenant. For any other kind, it returns the key. */
export type Names = (kind: string, key: string) => string;

export const labelOf = ({ name = "", display_name }: Named): string => display_name || name;

const listUrl = (kind: NamedKind, tenant: string) => apiUrl(LISTS[kind], { path: { tenant }, query: { limit: 1000 } });

function useList(kind: NamedKind, owner?: string): ListPage<Named> | undefined {
  const pageTenant = useTenant();
  const tenant = owner ?? pageTenant;
  const enabled = useMay()(`GET ${LISTS[kind]}`) && (kind === "tenant" || !["", PROVIDER].includes(tenant));
  return useUrl<ListPage<Named>>(listUrl(kind, tenant), { enabled, live: false }).data;
}

const find = (list: ListPage<Named> | undefined, key: string) => list?.items.find(({ name }) => name === key);

function useNamed(kind: NamedKind, key: string, tenant?: string): Named | undefined {
  const list = useList(kind, tenant);
  const listed = find(list, key);
  const isBeyondList = kind === "tenant" && !["", PROVIDER].includes(key) && !listed && Boolean(list?.next_cursor);
  const single = useUrl<Named>(`${LISTS.tenant}/${encodeURIComponent(key)}`, { enabled: isBeyondList, live: false });
  return listed ?? (isBeyondList ? single.data : undefined);
}

export const useIsStaged = (tenant: string): boolean => useNamed("tenant", tenant)?.staged === true;

/** A resource's display name. It is the key until the name has loaded, and for a role that may not read it. */
export function useName(kind: NamedKind, key = "", tenant?: string): string {
  const [named, session] = [useNamed(kind, key, tenant), useSession()];
  if (kind === "tenant" && key === PROVIDER) return t("Provider");
  const own = kind === "tenant" && key === session.tenant ? session.tenant_display_name : undefined;
  return labelOf(named ?? { name: key, display_name: own });
}

export function NameOf({ kind, name, tenant }: { kind: NamedKind; name?: string | null; tenant?: string }): string {
  return useName(kind, name ?? "", tenant) || NO_VALUE;
}

/** For a table's cell. */
export const tenantName = (name?: string | null) => <NameOf kind="tenant" name={name} />;

export function useTenantNames(): (key: string) => string {
  const list = useList("tenant");
  return (key) => labelOf(find(list, key) ?? { name: key });
}

/** The display names of the page's tenant's resources. */
export function useNames(): Names {
  const lists: Record<string, ListPage<Named> | undefined> = {
    flow: useList("flow"),
    holiday_list: useList("holiday_list"),
    location: useList("location"),
    night_mode: useList("night_mode"),
    prompt: useList("prompt"),
    queue: useList("queue"),
    ring_group: useList("ring_group"),
    room: useList("room"),
    rota: useList("rota"),
  };
  return (kind, key) => labelOf(find(lists[kind], key) ?? { name: key });
}

/** As `useNames`, outside a component. A list that fails to load leaves its keys as they are. */
export async function fetchNames(tenant: string): Promise<Names> {
  const kinds = (Object.keys(LISTS) as NamedKind[]).filter((kind) => kind !== "tenant");
  const read = (kind: NamedKind) => request<ListPage<Named>>("GET", listUrl(kind, tenant)).catch(() => undefined);
  const lists = await Promise.all(kinds.map(read));
  return (kind, key) => labelOf(find(lists[kinds.findIndex((one) => one === kind)], key) ?? { name: key });
}

/** A call record names a call flow, ring group, rota, queue or conference by its key, and does not say which. */
export function useCalleeNames(tenant?: string): (name: string, kind?: string) => string {
  const lists: Record<string, ListPage<Named> | undefined> = {
    flow: useList("flow", tenant),
    ring_group: useList("ring_group", tenant),
    queue: useList("queue", tenant),
    room: useList("room", tenant),
    rota: useList("rota", tenant),
  };
  return (name, kind) =>
    (kind ? [lists[kind]] : Object.values(lists)).map((list) => find(list, name)?.display_name).find(Boolean) ?? name;
}
