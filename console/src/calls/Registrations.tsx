// The phones that are registered, and those whose registration was refused.

import { Text } from "@mantine/core";
import { ShieldCheck, Smartphone } from "lucide-react";
import { Suspense, lazy } from "react";
import { type Schemas, useAllows, useSession } from "../api";
import { t } from "../i18n";
import { DataTable, Page, PageTabs, StatusBadge, formatNumber, formatRelative, humanize } from "../kit";
import { CustomerLink } from "./display";
import { explainRefusal } from "./refusals";
import { useScope } from "./scope";

const PhoneTests = lazy(() => import("../phone-tests/PhoneTests"));

const STATES = [
  { value: "ok", label: t("Online"), tone: "good" },
  { value: "asleep", label: t("Asleep"), tone: "info" },
  { value: "unproven", label: t("Unconfirmed"), tone: "warning" },
  { value: "unreachable", label: t("Unreachable"), tone: "bad" },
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
      label={t("Registrations")}
      search={t("Extension, address or phone model")}
      filters={[{ field: "state", label: t("State"), options: [...STATES] }]}
      rowKey={(one) => `${one.tenant} ${one.number} ${one.contact}`}
      columns={[
        { header: t("Extension"), sort: "number", cell: (one) => one.number },
        !tenant && { header: t("Customer"), sort: "tenant", cell: (one) => <CustomerLink tenant={one.tenant} /> },
        { header: t("State"), sort: "state", cell: (one) => <State state={one.state} /> },
        { header: t("Phone"), sort: "user_agent", cell: (one) => one.user_agent },
        { header: t("Source address"), cell: (one) => <span title={one.contact}>{one.received}</span> },
        { header: t("Transport"), sort: "transport", secondary: true, cell: (one) => one.transport.toUpperCase() },
        isOperator && { header: t("Node"), sort: "node", secondary: true, cell: (one) => one.node },
        { header: t("Expires"), sort: "expires_at", secondary: true, cell: (one) => formatRelative(one.expires_at) },
      ]}
      empty={{
        icon: Smartphone,
        title: t("No phone is registered"),
        description: t("If a phone is set up and does not appear here, look for it under Failed registrations."),
      }}
    />
  );
}

function Reason({ refused }: { refused: Schemas["RefusedView"] }) {
  const { title, remedy } = explainRefusal(refused);
  return (
    <>
      <StatusBadge tone="bad">{title}</StatusBadge>
      <Text size="xs" c="dimmed" maw={340} mt={4} style={{ whiteSpace: "normal" }}>
        {remedy}
      </Text>
    </>
  );
}

function Refused({ tenant }: { tenant?: string }) {
  return (
    <DataTable
      id="failed"
      list={tenant ? "/v1/tenants/{tenant}/registrations/refused" : "/v1/registrations/refused"}
      label={t("Failed registrations")}
      search={t("User, address or phone model")}
      defaultSort="-last"
      rowKey={(one) => `${one.user} ${one.from} ${one.why}`}
      columns={[
        { header: t("SIP user"), sort: "user", cell: (one) => one.user },
        !tenant && { header: t("Customer"), sort: "tenant", cell: (one) => <CustomerLink tenant={one.tenant} /> },
        { header: t("Reason"), sort: "why", cell: (one) => <Reason refused={one} /> },
        { header: t("Phone"), secondary: true, cell: (one) => one.user_agent },
        { header: t("Source address"), cell: (one) => one.from },
        { header: t("Attempts"), sort: "count", align: "right", cell: (one) => formatNumber(one.count) },
        { header: t("Last attempt"), sort: "last", cell: (one) => formatRelative(one.last) },
      ]}
      empty={{
        icon: ShieldCheck,
        title: t("No failed registrations"),
        description: t("Each refused phone is listed here for a day, with the remedy."),
      }}
    />
  );
}

export default function Registrations() {
  const tenant = useScope();
  const seesTests = useAllows(tenant ? "GET /v1/tenants/{tenant}/phone-tests" : "GET /v1/phone-tests");
  const tests = (
    <Suspense>
      <PhoneTests tenant={tenant} />
    </Suspense>
  );
  return (
    <Page
      title={t("Registrations")}
      description={t("The desk phones, softphones and browsers that can receive calls.")}
    >
      <PageTabs
        tabs={[
          { value: "registered", label: t("Registered"), content: <Registered tenant={tenant} /> },
          { value: "failed", label: t("Failed registrations"), content: <Refused tenant={tenant} /> },
          ...(seesTests ? [{ value: "tests", label: t("Phone tests"), content: tests }] : []),
        ]}
      />
    </Page>
  );
}
