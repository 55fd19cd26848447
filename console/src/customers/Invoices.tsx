import { Group, TextInput } from "@mantine/core";
import { useState } from "react";
import { Page } from "../kit";
import { InvoiceTable } from "./InvoiceTable";

const DAY_MS = 86_400_000;

/** The start of a day in UTC, some days later. It is undefined while the date is incomplete. */
function startOf(day: string, later = 0) {
  const time = Date.parse(day) + later * DAY_MS;
  return time >= 0 ? new Date(time).toISOString() : undefined;
}

export default function Invoices() {
  const [first, setFirst] = useState("");
  const [last, setLast] = useState("");
  const period = { since: startOf(first), until: startOf(last, 1) };
  const whyEmpty =
    period.since || period.until
      ? "None was issued in this period."
      : "After each month, every customer with charges and an invoice issuer gets one.";
  return (
    <Page title="Invoices" description="Your customers' monthly invoices and credit notes, and whether they are paid.">
      <Group>
        <TextInput
          type="date"
          label="Issued from (UTC)"
          value={first}
          onChange={({ currentTarget }) => setFirst(currentTarget.value)}
        />
        <TextInput
          type="date"
          label="Issued up to (UTC)"
          value={last}
          onChange={({ currentTarget }) => setLast(currentTarget.value)}
        />
      </Group>
      <InvoiceTable {...{ period, whyEmpty }} />
    </Page>
  );
}
