import type { ReactNode } from "react";
import { useAll } from "../api";
import { t } from "../i18n";
import { dropdownOf } from "../kit/failures";
import { SearchSelect } from "../kit";
import { labelOf } from "./mailboxes/mailbox";
import { type Destination, describe, join, split } from "./routing/destination";

interface Props {
  tenant: string;
  label: string;
  value: Destination | null | undefined;
  onChange: (destination: Destination) => void;
  error?: ReactNode;
  description?: ReactNode;
  required?: boolean;
  disabled?: boolean;
}

const SHOWN_OPTIONS = 100;

function useOptions(tenant: string) {
  const read = { path: { tenant }, live: false };
  const flows = useAll("/v1/tenants/{tenant}/flows", read);
  const groups = useAll("/v1/tenants/{tenant}/ring-groups", read);
  const rotas = useAll("/v1/tenants/{tenant}/rotas", read);
  const queues = useAll("/v1/tenants/{tenant}/queues", read);
  const rooms = useAll("/v1/tenants/{tenant}/rooms", read);
  const mailboxes = useAll("/v1/tenants/{tenant}/mailboxes", read);
  const extensions = useAll("/v1/tenants/{tenant}/extensions", read);
  const named = (kind: string, { name = "", display_name }: { name?: string; display_name?: string | null }) => ({
    value: `${kind}:${name}`,
    label: `${describe(tenant, join(kind, name), flows.data, rooms.data).noun} ${display_name || name}`,
  });
  const routes = [
    ...(flows.data ?? []).map((flow) => named("flow", flow)),
    ...(groups.data ?? []).map((group) => named("ring_group", group)),
    ...(rotas.data ?? []).map((rota) => named("rota", rota)),
    ...(queues.data ?? []).map((queue) => named("queue", queue)),
    ...(rooms.data ?? []).map((room) => named("room", room)),
  ];
  const data = [
    ...routes.sort((a, b) => a.label.localeCompare(b.label)),
    ...(mailboxes.data ?? []).map((one) => ({
      value: `mailbox:${one.number}`,
      label: t("Mailbox {of}", { of: labelOf(one) }),
    })),
    ...(extensions.data ?? []).map(({ number, name }) => ({
      value: `extension:${number}`,
      label: name ? t("Extension {number} – {name}", { number, name }) : t("Extension {number}", { number }),
    })),
  ];
  return { data, ...dropdownOf([flows, groups, rotas, queues, rooms, mailboxes, extensions]) };
}

/** Picks where a number's calls go: an extension, ring group, rota, business hours, call flow, queue or conference. */
export function DestinationField({ tenant, value, onChange, ...input }: Props) {
  const [kind, key] = split(value);
  const choose = (next: string | null) => {
    const [nextKind = "", nextKey] = next?.split(":") ?? [];
    if (nextKey) onChange(join(nextKind, nextKey));
  };
  return (
    <SearchSelect
      {...input}
      placeholder={t("Search extensions, groups, queues…")}
      allowDeselect={false}
      limit={SHOWN_OPTIONS}
      {...useOptions(tenant)}
      value={key ? `${kind}:${key}` : null}
      onChange={choose}
    />
  );
}
