import { Group, TextInput } from "@mantine/core";
import { useState } from "react";
import { t } from "../i18n";
import { Page } from "../kit";
import { InvoiceTable } from "./InvoiceTable";

const DAY_MS = 86_400_000;

/** The date some days later. It is undefined while the date is incomplete. */
function dateOf(day: string, later = 0) {
  const time = Date.parse(day) + later * DAY_MS;
  return time >= 0 ? new Date(time).toISOString().split("T")[0] : undefined;
}

export default function Invoices() {
  const [first, setFirst] = useState("");
  const [last, setLast] = useState("");
  const period = { since: dateOf(first), until: dateOf(last, 1) };
  const whyEmpty =
    period.since || period.until
      ? t("None is dated in this period.")
      : t("After each month, every customer with charges and an invoice issuer gets one.");
  return (
    <Page
      title={t("Invoices")}
      description={t("Your customers' monthly invoices and credit notes, and whether they are paid.")}
    >
      <Group>
        <TextInput
          type="date"
          label={t("Dated from")}
          value={first}
          onChange={({ currentTarget }) => setFirst(currentTarget.value)}
        />
        <TextInput
          type="date"
          label={t("Dated up to")}
          value={last}
          onChange={({ currentTarget }) => setLast(currentTarget.value)}
        />
      </Group>
      <InvoiceTable {...{ period, whyEmpty }} />
    </Page>
  );
}
