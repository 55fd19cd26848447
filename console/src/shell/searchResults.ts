// Turns the server's search hits and the console's own pages into links.

import { useDebouncedValue } from "@mantine/hooks";
import { Building2, Cable, Hash, type LucideIcon, Phone, PhoneCall, Smartphone, UserRound } from "lucide-react";
import { type Schemas, type Session, isProvider, useGet, useSession } from "../api";
import { tenantPath } from "../kit/hooks";
import { navEntries } from "./registry";

type Hit = Schemas["SearchResultView"];

export interface SearchResult {
  href: string;
  icon: LucideIcon;
  kind: string;
  label: string;
  detail?: string;
}

const KINDS = {
  tenant: { kind: "Customer", icon: Building2, list: "" },
  number: { kind: "Number", icon: Hash, list: "numbers" },
  extension: { kind: "Extension", icon: Phone, list: "extensions" },
  device: { kind: "Desk phone", icon: Smartphone, list: "phones" },
  user: { kind: "User", icon: UserRound, list: "users" },
  trunk: { kind: "Trunk", icon: Cable, list: "trunks" },
  call: { kind: "Call", icon: PhoneCall, list: "calls" },
};

function hrefOf({ kind, tenant, key }: Hit, session: Session): string {
  if (kind === "tenant") return tenantPath(key);
  const isColleague = kind === "extension" && session.role === "user";
  if (tenant && isColleague) return `${tenantPath(tenant, "reception")}?q=${encodeURIComponent(key)}`;
  if (tenant) return tenantPath(tenant, KINDS[kind].list, key);
  return kind === "user" ? `/staff?q=${encodeURIComponent(key)}` : `/${KINDS[kind].list}/${encodeURIComponent(key)}`;
}

function matchingPages(session: Session, text: string, tenant?: string): SearchResult[] {
  const scopes = new Set([tenant, ...(isProvider(session) ? [undefined] : [])]);
  return [...scopes]
    .flatMap((scope) => navEntries(session, scope).map((entry) => ({ ...entry, kind: "Page", detail: scope })))
    .filter(({ label }) => text !== "" && label.toLowerCase().includes(text.toLowerCase()));
}

export function useSearchResults(text: string, tenant?: string) {
  const session = useSession();
  const [q] = useDebouncedValue(text, 150);
  const query = useGet("/v1/search", { query: { q }, enabled: q !== "", live: false });
  const hits = (q === text ? (query.data?.items ?? []) : []).map((hit) => {
    const owner = isProvider(session) && hit.kind !== "tenant" && hit.tenant;
    const detail = [owner, hit.detail].filter(Boolean).join(" · ");
    return { ...KINDS[hit.kind], href: hrefOf(hit, session), label: hit.label, detail };
  });
  const results: SearchResult[] = [...matchingPages(session, text, tenant), ...hits];
  return { results, error: query.error, isLoading: q !== text || query.isLoading };
}
