// Asks the server to replay recent calls with a write that is not saved.

import { useDebouncedValue } from "@mantine/hooks";
import { useQuery } from "@tanstack/react-query";
import { ApiError, apiUrl, useMay } from "../api";
import { send } from "../api/transport";
import type { TriedWrite } from "../kit/form/EffectSlot";
import type { Impact } from "./wording";

/** A replay costs the server seconds, so it waits for a pause in the typing. */
const PAUSE_MS = 1_000;
const RESOURCE = /^\/v1(?:\/tenants\/([^/]+))?\/([^/]+)\/([^/]+)$/;

export interface Replay {
  /** `unavailable` if the role may not try calls, and `invalid` if the server would refuse the write. */
  state: "unavailable" | "pending" | "invalid" | "failed" | "done";
  impact?: Impact;
}

const isInvalid = (failure: unknown) => failure instanceof ApiError && [400, 409, 422].includes(failure.status);

function changesOf({ url, body, first }: TriedWrite): object[] {
  const [, , list, key = ""] = RESOURCE.exec(url) ?? [];
  const change = { method: body ? "PUT" : "DELETE", list, key: decodeURIComponent(key), body };
  return [...(first ? changesOf(first) : []), change];
}

/** `at` is the time from which the calls are tried. `isUrgent` skips the pause. */
export function useReplay(write: TriedWrite | undefined, at: string | undefined, isUrgent: boolean): Replay {
  const [, tenant, list] = RESOURCE.exec(write?.url ?? "") ?? [];
  const route = tenant ? "/v1/tenants/{tenant}/impact" : "/v1/impact";
  const isAllowed = useMay()(`POST ${route}`);
  const url = apiUrl(route, { path: { tenant } });
  const body = { changes: write ? changesOf(write) : [], at };
  const text = JSON.stringify(body);
  const [settled] = useDebouncedValue(text, PAUSE_MS);
  const { data } = useQuery<Impact | "invalid" | "failed">({
    queryKey: [url, text],
    // A failure is a result, because the page would otherwise report it as missing data.
    queryFn: () =>
      send(url, { method: "POST", body, slow: true })
        .then((response) => response.json())
        .catch((failure: unknown) => (isInvalid(failure) ? "invalid" : "failed")),
    enabled: isAllowed && list !== undefined && (isUrgent || settled === text),
    meta: { constant: true },
    staleTime: Infinity,
    gcTime: 0,
  });
  if (!isAllowed) return { state: "unavailable" };
  if (list === undefined) return { state: "invalid" };
  return typeof data === "object" ? { state: "done", impact: data } : { state: data ?? "pending" };
}
