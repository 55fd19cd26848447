import { useMemo } from "react";
import { useAll, useTenant } from "../api";

/** The display names of the tenant's extensions by number. It is undefined until they are loaded. */
export function useExtensionNames(): Map<string, string> | undefined {
  const { data } = useAll("/v1/tenants/{tenant}/extensions", { path: { tenant: useTenant() }, live: false });
  return useMemo(() => data && new Map(data.map(({ number = "", name = "" }) => [number, name])), [data]);
}

/** Labels an extension as the pickers do: "101 – Ann". */
export function useExtensionLabel(): (number?: string | null) => string {
  const names = useExtensionNames();
  return (number) => [number, names?.get(number ?? "")].filter(Boolean).join(" – ");
}
