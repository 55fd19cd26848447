// The display names of resources that the API refers to by their keys.

import { type ListPage, apiUrl, useMay, useSession, useTenant, useUrl } from "../api";
import { NO_VALUE } from "./format";

const LISTS = {
  tenant: "/v1/tenants",
  flow: "/v1/tenants/{tenant}/flows",
  location: "/v1/tenants/{tenant}/locations",
  night_mode: "/v1/tenants/{tenant}/night-modes",
  prompt: "/v1/tenants/{tenant}/objects",
  queue: "/v1/tenants/{tenant}/queues",
  ring_group: "/v1/tenants/{tenant}/ring-groups",
  room: "/v1/tenants/{tenant}/rooms",
} as const;

type NamedKind = keyof typeof LISTS;

interface Named {
  name?: string;
  display_name?: string | null;
}

/** Gives the display name of a resource of the page's tenant. For any other kind, it returns the key. */
export type Names = (kind: string, key: string) => string;

export const labelOf = ({ name = "", display_name }: Named): string => display_name || name;

function useList(kind: NamedKind): ListPage<Named> | undefined {
  const tenant = useTenant();
  const enabled = useMay()(`GET ${LISTS[kind]}`) && (kind === "tenant" || tenant !== "");
  const url = apiUrl(LISTS[kind], { path: { tenant }, query: { limit: 1000 } });
  return useUrl<ListPage<Named>>(url, { enabled, live: false }).data;
}

const find = (list: ListPage<Named> | undefined, key: string) => list?.items.find(({ name }) => name === key);

/** A resource's display name. It is the key until the name has loaded, and for a role that may not read it. */
export function useName(kind: NamedKind, key = ""): string {
  const [list, session] = [useList(kind), useSession()];
  const listed = find(list, key);
  const isBeyondList = kind === "tenant" && key !== "" && !listed && Boolean(list?.next_cursor);
  const single = useUrl<Named>(`${LISTS.tenant}/${encodeURIComponent(key)}`, { enabled: isBeyondList, live: false });
  const own = kind === "tenant" && key === session.tenant ? session.tenant_display_name : undefined;
  return labelOf(listed ?? (isBeyondList ? single.data : undefined) ?? { name: key, display_name: own });
}

export function NameOf({ kind, name }: { kind: NamedKind; name?: string | null }): string {
  return useName(kind, name ?? "") || NO_VALUE;
}

/** For a table's cell. */
export const tenantName = (name?: string | null) => <NameOf kind="tenant" name={name} />;

export function useTenantNames(): (key: string) => string {
  const list = useList("tenant");
  return (key) => labelOf(find(list, key) ?? { name: key });
}

/** The display names of all that a call flow can refer to. */
export function useNames(): Names {
  const lists: Record<string, ListPage<Named> | undefined> = {
    flow: useList("flow"),
    night_mode: useList("night_mode"),
    prompt: useList("prompt"),
    queue: useList("queue"),
    ring_group: useList("ring_group"),
    room: useList("room"),
  };
  return (kind, key) => labelOf(find(lists[kind], key) ?? { name: key });
}
