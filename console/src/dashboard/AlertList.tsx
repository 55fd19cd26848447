import { Code, Text } from "@mantine/core";
import { ShieldCheck } from "lucide-react";
import { useState } from "react";
import { useAllows } from "../api";
import { t } from "../i18n";
import { DataTable, Page, PageTabs, formatRelative, useNow, withCode } from "../kit";
import { Handling, HandlingButtons } from "./AlertHandling";
import { AlertHistory } from "./AlertHistory";
import { AlertSilences, SilenceDialog } from "./AlertSilences";
import { AlertThresholds } from "./AlertThresholds";
import { type Alert, SEVERITY_FILTER, Severity, causePath, keyOf, titleOf } from "./alerts";

const runbookCommand = ({ runbook }: Alert) =>
  runbook && <Code style={{ whiteSpace: "nowrap" }}>tandem runbook {runbook}</Code>;

const details = (alert: Alert) => (
  <>
    {withCode(alert.message)}
    {!!alert.hold_minutes && (
      <Text size="xs" c="dimmed" mt={4}>
        {t("Stays listed for {holdMinutes} min after it last happened, even if the cause is fixed.", {
          holdMinutes: alert.hold_minutes,
        })}
      </Text>
    )}
    <Handling alert={alert} />
  </>
);

function ActiveAlerts({ isOperator }: { isOperator: boolean }) {
  const now = useNow(10_000);
  // The dialog is outside the table, so that it stays open if its alert ends.
  const [toSilence, setToSilence] = useState<Alert>();
  const buttons = (alert: Alert) => <HandlingButtons alert={alert} onSilence={() => setToSilence(alert)} />;
  return (
    <>
      <DataTable
        list="/v1/alerts"
        label={t("Alerts")}
        filters={[SEVERITY_FILTER]}
        rowKey={keyOf}
        rowHref={causePath}
        columns={[
          { header: t("Alert"), cell: titleOf },
          { header: t("Severity"), cell: (alert) => <Severity alert={alert} /> },
          { header: t("Details"), cell: details },
          isOperator && { header: t("Runbook"), cell: runbookCommand },
          { header: t("Since"), sort: "since", cell: ({ since }) => formatRelative(since, now) },
          isOperator && { header: "", cell: buttons },
        ]}
        empty={{
          icon: ShieldCheck,
          title: t("No alerts"),
          description: t("Outages, suspected toll fraud, low balances and overdue invoices appear here."),
        }}
      />
      {toSilence && <SilenceDialog alert={toSilence} onClose={() => setToSilence(undefined)} />}
    </>
  );
}

export default function AlertList() {
  const [isOperator, hasHistory] = [useAllows("POST /v1/alerts/silences"), useAllows("GET /v1/alerts/history")];
  const active = <ActiveAlerts isOperator={isOperator} />;
  const tabs = [
    { value: "active", label: t("Active"), content: active },
    { value: "history", label: t("History"), content: <AlertHistory /> },
    isOperator && { value: "silences", label: t("Silences"), content: <AlertSilences /> },
    isOperator && { value: "thresholds", label: t("Thresholds"), content: <AlertThresholds /> },
  ];
  return (
    <Page
      title={t("Alerts")}
      description={t(
        "An alert disappears when its cause is fixed. One that reports a past event stays for up to an hour.",
      )}
    >
      {hasHistory ? <PageTabs tabs={tabs} /> : active}
    </Page>
  );
}
