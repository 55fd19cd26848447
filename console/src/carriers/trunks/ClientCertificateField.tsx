// The certificate that a trunk presents if its carrier asks for one (mutual TLS).

import type { ReactNode } from "react";
import { useAll } from "../../api";
import { SearchSelect, useField, useFormContext } from "../../kit";
import type { Option } from "../../kit/form/pickerSources";
import type { Trunk } from "./model";

const isTls = (proxy: string): boolean => /^\s*sips:|;transport=tls\b/i.test(proxy);

const FIXED: Option[] = [
  { value: "", label: "Default: the node's, with a warning if it is for servers only" },
  { value: "node", label: "The node's certificate" },
  { value: "none", label: "No certificate" },
];

export function ClientCertificateField({ isAlwaysTls = false }: { isAlwaysTls?: boolean }): ReactNode {
  const label = "Client certificate";
  const { value, error, onChange } = useField<string | null>("client_certificate", { label });
  const { proxy = "", backup_proxies = [] } = useFormContext().values as Trunk;
  // A choice stays visible without TLS, because it also applies to other trunks with the same host.
  const isShown = isAlwaysTls || [proxy, ...backup_proxies].some(isTls) || typeof value === "string";
  const certificates = useAll("/v1/certificates", { enabled: isShown, live: false }).data ?? [];
  if (!isShown) return null;
  const requested = certificates.filter(({ state }) => state !== "not_requested").map(({ name }) => name);
  const names = [...new Set([...requested, value ?? ""])].filter((name) => !FIXED.some(({ value }) => value === name));
  return (
    <SearchSelect
      label={label}
      description="For a carrier that asks for one over TLS. The list includes the cluster's certificates by ACME."
      data={[...FIXED, ...names.map((name) => ({ value: name, label: name }))]}
      searchable={names.length > 5}
      allowDeselect={false}
      error={error}
      value={value ?? ""}
      // The server keeps the setting if it is omitted, and removes it if it is empty.
      onChange={(next) => onChange(next ?? "")}
    />
  );
}
