// Turns the server's search hits, the console's own pages and its tasks into links.

import { useDebouncedValue } from "@mantine/hooks";
import { useQuery } from "@tanstack/react-query";
import {
  ArrowRightLeft,
  Building2,
  Cable,
  CalendarSync,
  Hash,
  Headset,
  History,
  type LucideIcon,
  Phone,
  PhoneCall,
  Presentation,
  ReceiptText,
  Smartphone,
  UserRound,
  UsersRound,
  Workflow,
} from "lucide-react";
import { type Schemas, type Session, isProvider, useGet, useSession } from "../api";
import { t } from "../i18n";
import { formatPhone } from "../kit/format";
import { tenantPath } from "../kit/hooks";
import { useName, useTenantNames } from "../kit/names";
import { matchesSearch, withoutGrouping } from "../kit/search";
import { HUBS } from "./hubs";
import { canOpen } from "./linkRights";
import { useMenu } from "./menu";
import { navEntries } from "./registry";

type Hit = Schemas["SearchResultView"];

export interface SearchResult {
  href: string;
  /** The link leaves the console, and opens a new browser tab. */
  isExternal?: boolean;
  icon: LucideIcon;
  kind: string;
  label: string;
  detail?: string;
}

const KINDS = {
  tenant: { kind: t("Customer"), icon: Building2, list: "" },
  number: { kind: t("Number"), icon: Hash, list: "numbers" },
  extension: { kind: t("Extension"), icon: Phone, list: "extensions" },
  device: { kind: t("Desk phone"), icon: Smartphone, list: "phones" },
  user: { kind: t("User"), icon: UserRound, list: "users" },
  trunk: { kind: t("Trunk"), icon: Cable, list: "trunks" },
  call: { kind: t("Call"), icon: PhoneCall, list: "calls" },
  flow: { kind: t("Call flow"), icon: Workflow, list: "flows" },
  queue: { kind: t("Queue"), icon: Headset, list: "queues" },
  ring_group: { kind: t("Ring group"), icon: UsersRound, list: "ring-groups" },
  rota: { kind: t("On-call rota"), icon: CalendarSync, list: "rotas" },
  room: { kind: t("Conference"), icon: Presentation, list: "conferences" },
  order: { kind: t("Order"), icon: ReceiptText, list: "orders" },
  port_order: { kind: t("Port order"), icon: ArrowRightLeft, list: "port-orders" },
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
    .flatMap((scope) => navEntries(session, scope).map((entry) => ({ ...entry, kind: t("Page"), detail: scope })))
    .filter(({ label, hub }) => text !== "" && matchesSearch(hub ? `${HUBS[hub].label}: ${label}` : label, text));
}

/** A search of the call records, if the text looks like a phone number. A provider searches all of its customers. */
function callRecordsOf(session: Session, text: string, tenant?: string): SearchResult[] {
  const number = text.replace("(0)", "").replace(/[\s().-]/g, "");
  const scope = isProvider(session) ? undefined : tenant;
  const page = navEntries(session, scope).find(({ href }) => href.endsWith("/cdrs"));
  if (!page || !/^\+?\d{5,17}$/.test(number)) return [];
  // Records hold E.164 numbers, which have no national or international dialling prefix.
  const href = `${page.href}?q=${encodeURIComponent(number.replace(/^0+(?=\d{4})/, ""))}`;
  return [
    { href, icon: History, kind: t("Calls"), label: t("Call records of {text}", { text }), detail: t("All time") },
  ];
}

const GUIDE = {
  queryKey: ["search-guide"],
  queryFn: async () => (await import("./tasks/results")).loadGuide(),
  staleTime: Infinity,
  meta: { constant: true },
};

export function useSearchResults(text: string, tenant?: string) {
  const session = useSession();
  const [q] = useDebouncedValue(text, 150);
  const query = useGet("/v1/search", { query: { q: withoutGrouping(q) }, enabled: q !== "", live: false });
  const [tenantName, customer] = [useTenantNames(), useName("tenant", tenant)];
  const hits = (q === text ? (query.data?.items ?? []) : []).map((hit) => {
    const owner = isProvider(session) && hit.kind !== "tenant" && hit.tenant && tenantName(hit.tenant);
    const detail = [owner, hit.detail].filter(Boolean).join(" · ");
    return { ...KINDS[hit.kind], href: hrefOf(hit, session), label: formatPhone(hit.label), detail };
  });
  const guide = useQuery(GUIDE);
  const reader = { session, tenant, unpaid: useMenu(tenant).unpaid };
  const isLoading = q !== text || query.isLoading;
  // The offers wait for the hits, so that Enter opens an exact hit first.
  const records = isLoading ? [] : callRecordsOf(session, text, tenant);
  const tasks = isLoading ? [] : (guide.data?.search(text, reader) ?? []);
  const pages = matchingPages(session, text, tenant).map((page) => {
    const owner = isProvider(session) && page.detail && customer;
    return { ...page, detail: [owner, guide.data?.purposeOf(page.href, reader)].filter(Boolean).join(" · ") };
  });
  const openHits = hits.filter(({ href }) => canOpen(session, href));
  const results: SearchResult[] = [...pages, ...openHits, ...records, ...tasks];
  return { results, error: query.error ?? guide.error, isLoading: isLoading || (text !== "" && guide.isLoading) };
}
