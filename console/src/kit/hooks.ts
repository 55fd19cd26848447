import { useMutation } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import { useLocation, useParams, useSearch } from "wouter";
import { refresh } from "../api/cache";
import { EditConflict } from "../api/error";
import { toast } from "./toast";

/** Runs a write from a button. A toast reports the error, or the `success` message. */
export function useAction<Argument = void, Result = unknown>(
  action: (argument: Argument) => Promise<Result>,
  { success, onSuccess }: { success?: string; onSuccess?: (result: Result) => void } = {},
) {
  const { mutate, isPending, data } = useMutation({
    mutationFn: action,
    onError: (error) => {
      toast.error(error);
      if (error instanceof EditConflict) void refresh();
    },
    onSuccess: (result) => {
      if (success) toast.success(success);
      onSuccess?.(result);
    },
  });
  return { run: (argument: Argument) => mutate(argument), isPending, data };
}

/** The current time in milliseconds, updated at an interval. */
export function useNow(intervalMs = 1_000): number {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), intervalMs);
    return () => clearInterval(timer);
  }, [intervalMs]);
  return now;
}

/** A decoded parameter of the page's path. The router leaves `+`, `@` and `/` encoded. */
export function useParam(name: string): string {
  const value = useParams<Record<string, string>>()[name] ?? "";
  return value.replace(/%(2[346BCF]|3[ABDF]|40)/gi, decodeURIComponent);
}

/** Changes query parameters of the page's URL. An empty value removes its parameter. */
export function setUrlParams(changes: Record<string, string | null | undefined>) {
  const params = new URLSearchParams(location.search);
  for (const [name, value] of Object.entries(changes)) {
    if (value) params.set(name, value);
    else params.delete(name);
  }
  history.replaceState(null, "", params.size > 0 ? `?${params}` : location.pathname);
}

/** Like `useState`, for a string that is kept in the URL's query. */
export function useUrlState(name: string, fallback = ""): [string, (value: string | null) => void] {
  // The hook only subscribes to changes: its result is already decoded once, which would corrupt a "%".
  useSearch();
  const value = new URLSearchParams(location.search).get(name) ?? fallback;
  return [value, (next) => setUrlParams({ [name]: next === fallback ? null : next })];
}

export const useNavigate = () => useLocation()[1];

/** A console path in a tenant, with each part encoded. */
export const tenantPath = (tenant: string, ...parts: (string | number | undefined)[]) =>
  ["/t", ...[tenant, ...parts].map((part) => encodeURIComponent(part ?? ""))].join("/");
