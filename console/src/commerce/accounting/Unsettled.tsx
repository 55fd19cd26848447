// The dry run of a closing.

import { Text } from "@mantine/core";
import type { ReactNode } from "react";
import { ApiError, type Schemas, usePreview } from "../../api";
import { t } from "../../i18n";
import { type Column, Loading, SimpleTable, formatAmount, formatDate } from "../../kit";
import { useReportedError } from "../../kit/failures";
import { tenantName } from "../../kit/names";
import { Detail } from "../../shop/Detail";
import { Notice } from "../../shop/Notice";

type Item = Schemas["UnsettledView"];

const ROWS_SHOWN = 10;

const KINDS: Record<Item["kind"], string> = {
  balance_differs: t("The books differ from the statement"),
  statement_ends_early: t("The statements end before the period"),
  unassigned_transfer: t("A line is unassigned"),
  payment_without_line: t("No statement shows an entered transfer"),
  refund_without_line: t("No statement shows a refund"),
  month_not_invoiced: t("A month's fees are not booked yet"),
};

const COLUMNS: Column<Item>[] = [
  {
    header: t("Unsettled"),
    cell: ({ kind, tenant, subject }) => (
      <>
        {KINDS[kind]}
        <Detail>{tenant ? tenantName(tenant) : kind !== "unassigned_transfer" && subject}</Detail>
      </>
    ),
  },
  { header: t("Date"), cell: ({ date }) => <span className="no-wrap">{formatDate(date, "UTC")}</span> },
  { header: t("Amount"), align: "right", cell: ({ amount, currency }) => formatAmount(amount, currency) },
];

/** Shows nothing for a closing that the server refuses: the action then says why. */
export function Unsettled({ closing }: { closing: Schemas["ClosingBody"] }): ReactNode {
  const { data, error } = usePreview("/v1/closed-periods", { body: { ...closing, dry_run: true } });
  useReportedError(error);
  if (error) {
    const isRefused = error instanceof ApiError && error.status >= 400 && error.status < 500;
    return !isRefused && <Notice tone="warning">{t("The period could not be checked for unsettled items.")}</Notice>;
  }
  if (!data) return <Loading />;
  const { unsettled, unsettled_count: count } = data;
  if (count === 0) return <Notice tone="good">{t("Everything in this period is settled.")}</Notice>;
  return (
    <>
      <Text size="sm" fw={600} role="status">
        {t("{count, plural, one {# item is} other {# items are}} not settled.", { count })}{" "}
        {count > ROWS_SHOWN && t("These are the first {count}.", { count: ROWS_SHOWN })}
      </Text>
      <SimpleTable
        label={t("Unsettled")}
        rows={unsettled.slice(0, ROWS_SHOWN)}
        rowKey={(item) => unsettled.indexOf(item)}
        columns={COLUMNS}
      />
    </>
  );
}
