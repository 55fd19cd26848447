// The API queries of the list and the editor.

import { useQuery } from "@tanstack/react-query";
import { useMemo } from "react";
import { api, isNotFound, useAll } from "../api";
import { formatPhone } from "../kit";
import { type Flow, fromStored } from "./model/flow";

export const FLOW = "/v1/tenants/{tenant}/flows/{key}";
export const STREAM_TOKENS = "/v1/tenants/{tenant}/stream-tokens";
export const SAVE = `PUT ${FLOW}` as const;

/** Returns null if the tenant has no such flow. */
export async function fetchFlow(tenant: string, key: string): Promise<Flow | null> {
  try {
    return fromStored(await api.get(FLOW, { path: { tenant, key } }));
  } catch (error) {
    if (isNotFound(error)) return null;
    throw error;
  }
}

/** Reads the saved flow when the component mounts. Nothing is cached: edits must not start from an old version. */
export function useSavedFlow(tenant: string, name: string, reader: string) {
  return useQuery({ queryKey: ["flow", tenant, name, reader], queryFn: () => fetchFlow(tenant, name), gcTime: 0 });
}

/** The numbers that route to each flow, formatted. */
export function useNumbersByFlow(tenant: string): Map<string, string[]> {
  const { data } = useAll("/v1/tenants/{tenant}/numbers", { path: { tenant } });
  return useMemo(() => {
    const byFlow = new Map<string, string[]>();
    for (const { number = "", to } of data ?? []) {
      if (to && "flow" in to) byFlow.set(to.flow, [...(byFlow.get(to.flow) ?? []), formatPhone(number)]);
    }
    return byFlow;
  }, [data]);
}
