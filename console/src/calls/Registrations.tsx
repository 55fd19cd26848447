// The phones that are registered, and those whose registration was refused.

import { Text } from "@mantine/core";
import { ShieldCheck, Smartphone } from "lucide-react";
import { useSession } from "../api";
import { DataTable, Page, PageTabs, StatusBadge, formatNumber, formatRelative, humanize } from "../kit";
import { CustomerLink } from "./display";
import { useScope } from "./scope";

const STATES = [
  { value: "ok", label: "Online", tone: "good" },
  { value: "asleep", label: "Asleep", tone: "info" },
  { value: "unproven", label: "Unconfirmed", tone: "warning" },
  { value: "unreachable", label: "Unreachable", tone: "bad" },
] as const;

function State({ state }: { state: string }) {
  const known = STATES.find(({ value }) => value === state);
  return <StatusBadge tone={known?.tone}>{known?.label ?? humanize(state)}</StatusBadge>;
}

function Registered({ tenant }: { tenant?: string }) {
  const isOperator = useSession().role === "operator";
  return (
    <DataTable
      list={tenant ? "/v1/tenants/{tenant}/registrations" : "/v1/registrations"}
      label="Registrations"
      search="Extension, address or phone model"
      filters={[{ field: "state", label: "State", options: [...STATES] }]}
      rowKey={(one) => `${one.tenant} ${one.number} ${one.contact}`}
      columns={[
        { header: "Extension", sort: "number", cell: (one) => one.number },
        !tenant && { header: "Customer", sort: "tenant", cell: (one) => <CustomerLink tenant={one.tenant} /> },
        { header: "State", sort: "state", cell: (one) => <State state={one.state} /> },
        { header: "Phone", sort: "user_agent", cell: (one) => one.user_agent },
        { header: "Source address", cell: (one) => <span title={one.contact}>{one.received}</span> },
        { header: "Transport", sort: "transport", secondary: true, cell: (one) => one.transport.toUpperCase() },
        isOperator && { header: "Node", sort: "node", secondary: true, cell: (one) => one.node },
        { header: "Expires", sort: "expires_at", secondary: true, cell: (one) => formatRelative(one.expires_at) },
      ]}
      empty={{
        icon: Smartphone,
        title: "No phone is registered",
        description: "If a phone is set up and does not appear here, look for it under Failed registrations.",
      }}
    />
  );
}

function Reason({ why, advice }: { why: string; advice: string }) {
  return (
    <>
      <StatusBadge tone="bad">{humanize(why)}</StatusBadge>
      <Text size="xs" c="dimmed" maw={340} mt={4} style={{ whiteSpace: "normal" }}>
        {advice.charAt(0).toUpperCase() + advice.slice(1).replaceAll("`", "")}
      </Text>
    </>
  );
}

function Refused({ tenant }: { tenant?: string }) {
  return (
    <DataTable
      id="failed"
      list={tenant ? "/v1/tenants/{tenant}/registrations/refused" : "/v1/registrations/refused"}
      label="Failed registrations"
      search="User, address or phone model"
      defaultSort="-last"
      rowKey={(one) => `${one.user} ${one.from} ${one.why}`}
      columns={[
        { header: "SIP user", sort: "user", cell: (one) => one.user },
        !tenant && { header: "Customer", sort: "tenant", cell: (one) => <CustomerLink tenant={one.tenant} /> },
        { header: "Reason", sort: "why", cell: (one) => <Reason why={one.why} advice={one.advice} /> },
        { header: "Phone", secondary: true, cell: (one) => one.user_agent },
        { header: "Source address", cell: (one) => one.from },
        { header: "Attempts", sort: "count", align: "right", cell: (one) => formatNumber(one.count) },
        { header: "Last attempt", sort: "last", cell: (one) => formatRelative(one.last) },
      ]}
      empty={{
        icon: ShieldCheck,
        title: "No failed registrations",
        description: "A denied phone, or one with a wrong password, extension or domain, is listed here for a day.",
      }}
    />
  );
}

export default function Registrations() {
  const tenant = useScope();
  return (
    <Page title="Registrations" description="The desk phones, softphones and browsers that can receive calls.">
      <PageTabs
        tabs={[
          { value: "registered", label: "Registered", content: <Registered tenant={tenant} /> },
          { value: "failed", label: "Failed registrations", content: <Refused tenant={tenant} /> },
        ]}
      />
    </Page>
  );
}
