// Reads the latest calls, texts and recordings of each number of a contact, and merges them.

import { type UseQueryResult, useQuery } from "@tanstack/react-query";
import { type Schemas, api, useMay, useSession, useTenant } from "../../api";
import { queryOptions } from "../../api/hooks";

export const LATEST = 50;

export interface Sms {
  key: string;
  at: string;
  isInbound: boolean;
  text: string;
}

interface Source<Row> {
  name: string;
  enabled: boolean;
  /** A search that reads many records is not polled. */
  live?: boolean;
  read: (tenant: string, number: string) => Promise<Row[]>;
  keyOf: (row: Row) => string;
  timeOf: (row: Row) => string;
}

function useMerged<Row>(numbers: string[], source: Source<Row>): UseQueryResult<Row[]> {
  const { name, enabled, live, read, keyOf, timeOf } = source;
  const tenant = useTenant();
  const queryFn = async (): Promise<Row[]> => {
    const rows = (await Promise.all(numbers.map((number) => read(tenant, number)))).flat();
    const distinct = [...new Map(rows.map((row) => [keyOf(row), row])).values()];
    return distinct.sort((a, b) => timeOf(b).localeCompare(timeOf(a))).slice(0, LATEST);
  };
  const queryKey = [`/v1/tenants/${tenant}/${name}`, numbers.join()];
  return useQuery<Row[]>({ queryKey, queryFn, ...queryOptions({ enabled, live }) });
}

export const useCalls = (numbers: string[]): UseQueryResult<Schemas["InteractionView"][]> =>
  useMerged(numbers, {
    name: "interactions",
    enabled: useMay()("GET /v1/tenants/{tenant}/interactions"),
    read: async (tenant, number) => {
      const query = { number, limit: LATEST };
      return (await api.get("/v1/tenants/{tenant}/interactions", { path: { tenant }, query })).items;
    },
    keyOf: ({ id }) => id,
    timeOf: ({ started_at }) => started_at,
  });

export const useRecordings = (numbers: string[]): UseQueryResult<Schemas["RecordingView"][]> =>
  useMerged(numbers, {
    name: "recordings",
    enabled: useMay()("GET /v1/tenants/{tenant}/recordings"),
    live: false,
    read: async (tenant, number) => {
      const query = { q: number, sort: "-start", limit: LATEST };
      const { items } = await api.get("/v1/tenants/{tenant}/recordings", { path: { tenant }, query });
      return items.filter(({ legs }) => legs.some((leg) => leg.number === number));
    },
    keyOf: ({ id }) => id,
    timeOf: ({ start }) => start,
  });

async function readLog(tenant: string, number: string): Promise<Sms[]> {
  const query = { q: number, limit: LATEST };
  const { items } = await api.get("/v1/tenants/{tenant}/sms", { path: { tenant }, query });
  return items
    .filter(({ from, to }) => from === number || to === number)
    .map(({ id, at, state, text }) => ({ key: id, at: at ?? "", isInbound: state === "received", text: text ?? "" }));
}

async function readConversations(tenant: string, number: string): Promise<Sms[]> {
  const query = { filter: `partner:${number}` };
  const found = await api.get("/v1/tenants/{tenant}/chat/conversations", { path: { tenant }, query });
  const read = async (conversation: string): Promise<Sms[]> => {
    const input = { path: { tenant, conversation }, query: { limit: LATEST } };
    const { items } = await api.get("/v1/tenants/{tenant}/chat/conversations/{conversation}/history", input);
    return items.map(({ number: position, at, sms, text }) => {
      return { key: `${conversation}/${position}`, at, isInbound: sms?.state === "received", text };
    });
  };
  return (await Promise.all(found.items.filter(({ kind }) => kind === "sms").map(({ id }) => read(id)))).flat();
}

/** An administrator gets the SMS of all DIDs, and a user those of the own conversations. */
export function useTexts(numbers: string[]): UseQueryResult<Sms[]> {
  const [may, session, tenant] = [useMay(), useSession(), useTenant()];
  const hasLog = may("GET /v1/tenants/{tenant}/sms");
  const hasChat = may("GET /v1/tenants/{tenant}/chat") && Boolean(session.phone) && session.tenant === tenant;
  return useMerged(numbers, {
    name: "sms",
    enabled: hasLog || hasChat,
    live: false,
    read: hasLog ? readLog : readConversations,
    keyOf: ({ key }) => key,
    timeOf: ({ at }) => at,
  });
}
