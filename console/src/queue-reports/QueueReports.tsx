import { Button, Group } from "@mantine/core";
import { ChartColumn, Mail } from "lucide-react";
import { Suspense, lazy, useState } from "react";
import { useTenant } from "../api";
import { PeriodPicker } from "../dashboard/period";
import { t } from "../i18n";
import { DataTable, Loaded, Loading, Page, PageTabs, Picker, useUrlState } from "../kit";
import { May } from "../kit/rights";
import { columnsOf } from "./columns";
import { Pauses } from "./Pauses";
import { ALL_GROUPINGS, GROUPINGS, type Grouping, REPORT, callsPath, useReport, useReportQuery } from "./report";
import { Totals } from "./Totals";

const Charts = lazy(() => import("./Charts"));
const MailDialog = lazy(() => import("./MailDialog"));

function Report({ by }: { by: Grouping }) {
  const tenant = useTenant();
  return (
    <>
      <DataTable
        list={REPORT}
        id={by}
        label={t("Queue report")}
        query={useReportQuery(by)}
        search={false}
        live={false}
        columns={columnsOf(by)}
        rowKey={({ key }) => key}
        rowHref={({ key }) => callsPath(tenant, { key })}
        empty={{ icon: ChartColumn, title: t("No calls in this period"), description: t("Choose a longer period.") }}
      />
      {by === "agent" && <Pauses />}
    </>
  );
}

export default function QueueReports() {
  const [queue, setQueue] = useUrlState("queue");
  const [isMailing, setMailing] = useState(false);
  const mail = (
    <May to="PUT /v1/tenants/{tenant}/report-mails/{user}">
      <Button variant="default" leftSection={<Mail size={15} />} onClick={() => setMailing(true)}>
        {t("Mail this report")}
      </Button>
    </May>
  );
  return (
    <Page
      title={t("Queue reports")}
      description={t("Open a row to see its calls. Days are in your browser's time zone.")}
      actions={mail}
    >
      <Group gap="sm" align="flex-start">
        <PeriodPicker />
        <Picker
          kind="queue"
          label={t("Queue")}
          placeholder={t("All queues")}
          value={queue}
          onChange={(next) => setQueue(next ?? null)}
        />
      </Group>
      <Loaded query={useReport("total")}>
        {([total]) =>
          !!total?.offered && (
            <>
              <Totals total={total} />
              <Suspense fallback={<Loading />}>
                <Charts />
              </Suspense>
            </>
          )
        }
      </Loaded>
      <PageTabs tabs={ALL_GROUPINGS.map((by) => ({ value: by, label: GROUPINGS[by], content: <Report by={by} /> }))} />
      <Suspense>{isMailing && <MailDialog onClose={() => setMailing(false)} />}</Suspense>
    </Page>
  );
}
