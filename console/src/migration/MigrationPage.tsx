// One customer's cut-over: the checks before it, the activation, the phones that arrive, and the rollback.

import { Button, Stack } from "@mantine/core";
import { ClipboardList, Download } from "lucide-react";
import { type ReactNode, Suspense, lazy } from "react";
import { type Message, type Schemas, api, apiUrl, download, useGet, useTenant } from "../api";
import { Warning } from "../emergency/Notices";
import { ConfirmButton, EmptyState, Loaded, Page, PageTabs, Section, Stat, StatGrid, StatusBadge } from "../kit";
import { TextLink, type Tone, formatAmount, formatDateTime, formatNumber, formatRelative } from "../kit";
import { Loading, plural, useAction } from "../kit";
import { useName } from "../kit/names";
import { Findings } from "./Findings";
import MoveNotice from "./MoveNotice";
import { Phones } from "./Phones";
import { Report } from "./Report";

const Numbers = lazy(() => import("./Numbers"));
const OldCalls = lazy(() => import("./OldCalls"));
const onDemand = (tab: ReactNode): ReactNode => <Suspense fallback={<Loading />}>{tab}</Suspense>;
const inWords = (warning: Message): ReactNode => <Warning warning={warning} />;

type Migration = Schemas["MigrationView"];

const MIGRATION = "/v1/tenants/{tenant}/migration";
/** A refused registration causes no event. */
const POLL_MS = 5_000;

const ROLLBACK =
  "Its DIDs, outbound calls and fees stop here, so first point DNS and its DIDs to the old system. Active calls " +
  "finish, and emergency calls still connect. Nothing is deleted, and you can activate it again.";

const STATES: Record<string, { label: string; tone: Tone; advice: string }> = {
  staged: {
    label: "Staged",
    tone: "info",
    advice: "The customer is not in service here yet. Check its routes, activate it, and then change DNS.",
  },
  active: {
    label: "Active",
    tone: "good",
    advice: "The customer is in service. Its phones arrive as they follow DNS and register again.",
  },
  rolled_back: {
    label: "Rolled back",
    tone: "warning",
    advice: "The customer is staged again. Point DNS and its DIDs to the old system, and download what it lacks.",
  },
};

function Actions({ migration }: { migration: Migration }): ReactNode {
  const { state, collision_messages: collisions = [], activated } = migration;
  const path = { tenant: useTenant() };
  const name = useName("tenant", path.tenant);
  const saving = useAction(() => download(apiUrl(`${MIGRATION}/returns`, { path }), `${path.tenant}-returns.zip`));
  if (state === "active" && !activated) return null;
  const activation = (
    <Stack gap="sm">
      Its DIDs and outbound calls work, its own trunks register, and its fees start. You can roll back.
      <Findings title={plural(collisions.length, "collision")} lines={collisions} render={inWords} isGrave />
    </Stack>
  );
  return (
    <>
      {activated && (
        <Button
          variant="default"
          leftSection={<Download size={15} />}
          loading={saving.isPending}
          onClick={() => saving.run()}
        >
          Download new voicemail and charges
        </Button>
      )}
      {state === "active" ? (
        <ConfirmButton
          key="stage"
          title={`Roll back ${name}?`}
          message={ROLLBACK}
          success="Customer rolled back"
          onConfirm={() => api.post("/v1/tenants/{tenant}/stage", { path })}
        >
          Roll back
        </ConfirmButton>
      ) : (
        <ConfirmButton
          key="activate"
          variant="filled"
          danger={false}
          title={`Activate ${name}?`}
          message={activation}
          success="Customer activated"
          onConfirm={() => api.post("/v1/tenants/{tenant}/activate", { path })}
        >
          Activate
        </ConfirmButton>
      )}
    </>
  );
}

function Figures({ migration }: { migration: Migration }): ReactNode {
  const { arrived, missing, numbers, activated, rolled_back, opening_balance, active_calls, state } = migration;
  const currency = useGet("/v1/tenants/{tenant}", { path: { tenant: useTenant() }, live: false }).data?.currency;
  const since = state === "rolled_back" ? rolled_back : activated;
  return (
    <StatGrid>
      <Stat
        label="Phones arrived"
        value={`${formatNumber(arrived)} of ${formatNumber(arrived + missing)}`}
        tone={state !== "active" ? undefined : missing > 0 ? "warning" : "good"}
      />
      <Stat label="Numbers" value={formatNumber(numbers.length)} />
      <Stat
        label="Live calls"
        value={formatNumber(active_calls)}
        hint={state === "rolled_back" && active_calls > 0 && "Download again when they have ended"}
      />
      {opening_balance && <Stat label="Opening balance" value={formatAmount(opening_balance, currency)} />}
      {since && (
        <Stat
          label={state === "rolled_back" ? "Rolled back" : "Activated"}
          value={formatRelative(since)}
          hint={formatDateTime(since)}
        />
      )}
    </StatGrid>
  );
}

function StoredReport({ exists }: { exists: boolean }): ReactNode {
  const query = useGet(`${MIGRATION}/report`, { path: { tenant: useTenant() }, enabled: exists, live: false });
  if (exists) return <Loaded query={query}>{(report) => <Report report={report} />}</Loaded>;
  return (
    <Section>
      <EmptyState
        icon={ClipboardList}
        title="This customer has no import report"
        description={<TextLink href="/migration">Import an old system's file</TextLink>}
      />
    </Section>
  );
}

function Content({ migration }: { migration: Migration }): ReactNode {
  const { collision_messages: collisions = [], warning_messages: warnings = [] } = migration;
  const { phones, numbers, has_report } = migration;
  return (
    <>
      <Figures migration={migration} />
      <Findings title={plural(collisions.length, "collision")} lines={collisions} render={inWords} isGrave />
      <Findings title={plural(warnings.length, "warning")} lines={warnings} render={inWords} />
      <PageTabs
        tabs={[
          { value: "phones", label: "Phones", content: <Phones phones={phones} /> },
          { value: "numbers", label: "Numbers", content: onDemand(<Numbers numbers={numbers} />) },
          { value: "report", label: "Import report", content: <StoredReport exists={has_report} /> },
          { value: "calls", label: "Old calls", content: onDemand(<OldCalls />) },
        ]}
      />
    </>
  );
}

export default function MigrationPage(): ReactNode {
  const tenant = useTenant();
  const query = useGet(MIGRATION, { path: { tenant }, every: POLL_MS });
  const state = STATES[query.data?.state ?? ""];
  const isNative = query.data?.state === "active" && !query.data.activated;
  return (
    <Page
      title="Migration"
      badge={state && <StatusBadge tone={state.tone}>{state.label}</StatusBadge>}
      description={isNative ? "The customer is in service, and was never staged." : state?.advice}
      actions={query.data && <Actions migration={query.data} />}
    >
      <MoveNotice tenant={tenant} />
      <Loaded query={query}>{(migration) => <Content migration={migration} />}</Loaded>
    </Page>
  );
}
