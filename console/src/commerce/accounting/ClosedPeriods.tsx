import { Alert, Text } from "@mantine/core";
import { Lock } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, api, useAll } from "../../api";
import { dateText } from "../../dashboard/period";
import { t } from "../../i18n";
import { DataTable, FormDialog, NO_VALUE, SelectField, TextField, formatDate, useForm, useNow } from "../../kit";
import { tenantName } from "../../kit/names";
import { Unsettled } from "./Unsettled";

const DAY_MS = 86_400_000;

const dayBefore = (date: string) => formatDate(Date.parse(date) - DAY_MS, "UTC");

export function CloseDialog({ onClosed, onCancel }: { onClosed: () => void; onCancel: () => void }): ReactNode {
  const issuers = useAll("/v1/issuers", { live: false }).data ?? [];
  const month = dateText(new Date(useNow(DAY_MS))).slice(0, 7);
  const form = useForm<Schemas["ClosingBody"]>({
    initial: { until: `${month}-01` },
    onSubmit: (body) => api.post("/v1/closed-periods", { body }),
    success: t("Period closed"),
    onSuccess: onClosed,
  });
  const lastDay = dayBefore(form.values.until);
  return (
    <FormDialog
      form={form}
      title={t("Close a period")}
      submitLabel={t("Close period")}
      size="lg"
      danger
      onClose={onCancel}
    >
      <Text size="sm">
        {t(
          "First wait for the period's invoices, import the bank statement, and assign its transfers. Whatever " +
            "arrives later counts on the first open day.",
        )}
      </Text>
      <SelectField
        name="issuer"
        label={t("Issuer")}
        placeholder={t("All books of your own customers")}
        options={issuers.map(({ name = "" }) => ({ value: name, label: name }))}
        clearable
      />
      <TextField name="until" type="date" label={t("First open day")} max="9999-12-31" required />
      {lastDay !== NO_VALUE && <Unsettled closing={form.values} />}
      <Alert color="yellow" role="status" title={t("This cannot be undone")}>
        {lastDay !== NO_VALUE && t("The reports up to and including {lastDay} will never change again.", { lastDay })}
      </Alert>
    </FormDialog>
  );
}

export function ClosedPeriods(): ReactNode {
  return (
    <DataTable
      id="closed"
      list="/v1/closed-periods"
      label={t("Closed periods")}
      search={false}
      rowKey={({ issuer, reseller }) => `${reseller}/${issuer}`}
      columns={[
        { header: t("Issuer"), cell: ({ issuer }) => issuer ?? t("All issuers") },
        { header: t("Closed by"), cell: ({ reseller }) => (reseller ? tenantName(reseller) : t("The provider")) },
        { header: t("Last closed day"), sort: "until", cell: ({ until }) => dayBefore(until) },
        { header: t("First open day"), cell: ({ until }) => formatDate(until, "UTC") },
      ]}
      empty={{
        icon: Lock,
        title: t("No period is closed"),
        description: t("Until a period is closed, a late transfer or invoice changes its reports."),
      }}
    />
  );
}
