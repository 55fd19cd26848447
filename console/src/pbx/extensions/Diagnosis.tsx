import { Box, Group, Text } from "@mantine/core";
import { useTenant } from "../../api";
import { Callee, Party, StartTime } from "../../calls/display";
import { Result } from "../../calls/history/display";
import ChangeTable from "../../changes/ChangeTable";
import { t } from "../../i18n";
import { DataTable, Loaded, Section, StatusBadge, tenantPath } from "../../kit";
import { May } from "../../kit/rights";
import { EndedRegistration } from "./EndedRegistration";
import type { Extension } from "./extension";
import { type Finding, useFindings } from "./findings";
import { Registrations } from "./Registrations";

const RECENT = 5;

function Findings({ findings }: { findings: Finding[] }) {
  if (findings.length === 0)
    return <Text size="sm">{t("Nothing here keeps it from ringing. Check the phone's own volume and DND key.")}</Text>;
  return findings.map(({ text, stopsAll }, at) => (
    <Group key={at} gap="xs" align="flex-start">
      <Box miw={130}>
        <StatusBadge tone={stopsAll ? "bad" : "warning"}>
          {stopsAll ? t("Does not ring") : t("Possible cause")}
        </StatusBadge>
      </Box>
      <Text size="sm" flex="1 1 240px">
        {text}
      </Text>
    </Group>
  ));
}

function RecentCalls({ extension }: { extension: string }) {
  const tenant = useTenant();
  return (
    <DataTable
      list="/v1/tenants/{tenant}/interactions"
      id="calls"
      label={t("Calls")}
      query={{ extension }}
      search={false}
      csv={false}
      pageSize={RECENT}
      rowKey={({ id }) => id}
      rowHref={({ id }) => tenantPath(tenant, "history", id)}
      columns={[
        { header: t("Time"), cell: (call) => <StartTime at={call.started_at} /> },
        { header: t("From"), cell: (call) => <Party number={call.from} name={call.from_name} /> },
        {
          header: t("Dialled"),
          cell: (call) => call.dialled && <Callee number={call.dialled} name={call.dialled_name} />,
        },
        { header: t("Outcome"), cell: (call) => <Result call={call} /> },
      ]}
      empty={{ title: t("No calls found") }}
    />
  );
}

export default function Diagnosis({ extension }: { extension: Extension }) {
  const number = extension.number ?? "";
  return (
    <>
      <Section title={t("Why does the phone not ring?")}>
        <Loaded query={useFindings(extension)}>{(findings) => <Findings findings={findings} />}</Loaded>
      </Section>
      {!!extension.registrations && <Registrations number={number} />}
      <EndedRegistration number={number} />
      <May to="GET /v1/tenants/{tenant}/changes">
        <Section title={t("Recent changes")}>
          <ChangeTable of={{ kind: "extension", key: number }} pageSize={RECENT} />
        </Section>
      </May>
      <Section title={t("Recent calls")}>
        <RecentCalls extension={number} />
      </Section>
    </>
  );
}
