// The calls of one line, from an invoice's itemised calls. No filter of the CDRs selects exactly these.

import { Button } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { type Schemas, apiUrl, fetchBlob } from "../../api";
import { queryOptions } from "../../api/hooks";
import { t } from "../../i18n";
import { Loaded, Section, SimpleTable, tenantPath } from "../../kit";
import { formatDateTime, formatDuration, formatMoney, formatPhone } from "../../kit/format";
import type { Invoice } from "../../shop/billing/payment";

const PAGE_SIZE = 50;

type Call = Record<string, string | undefined>;

/** An apostrophe before a cell keeps spreadsheets from reading it as a formula. */
const cellsOf = (line: string) =>
  [...`${line},`.matchAll(/(?:"((?:[^"]|"")*)"|([^,]*)),/g)].map(([, quoted, plain = ""]) =>
    (quoted?.replaceAll('""', '"') ?? plain).replace(/^'/, ""),
  );

async function readCalls(url: string): Promise<Call[]> {
  const [names = [], ...rows] = (await (await fetchBlob(url)).text()).trim().split(/\r?\n/).map(cellsOf);
  const calls: Call[] = rows.map((cells) => Object.fromEntries(names.map((name, index) => [name, cells[index]])));
  return calls.sort((one, other) => Number(other.cost) - Number(one.cost));
}

const reveal = (element: HTMLElement | null) => void element?.scrollIntoView({ block: "nearest" });

interface Props {
  invoice: Invoice;
  line: Schemas["InvoiceLine"];
  /** Whether the invoice's lines name their customers. */
  hasCustomers: boolean;
  title: string;
}

export function LineCalls({ invoice, line, hasCustomers, title }: Props) {
  const url = apiUrl("/v1/tenants/{tenant}/invoices/{number}/calls", { path: invoice });
  const query = useQuery<Call[]>({ queryKey: [url], queryFn: () => readCalls(url), ...queryOptions({ live: false }) });
  const [shown, setShown] = useState(PAGE_SIZE);
  const isOnLine = (call: Call) =>
    (!line.class || call.class === line.class) &&
    (!line.product || !call.product || call.product === line.product) &&
    (!hasCustomers || call.customer === (line.customer ?? ""));
  const calls = query.data?.filter(isOnLine) ?? [];
  const money = (amount?: string) => formatMoney(amount, invoice.currency, 6);
  const count = t("{count, plural, one {# call} other {# calls}}, the most expensive first", { count: calls.length });
  return (
    <div ref={reveal}>
      <Section title={title} description={query.data && count}>
        <Loaded query={query}>
          {() => (
            <SimpleTable
              label={t("Calls")}
              rows={calls.slice(0, shown)}
              rowKey={({ cdr }) => cdr}
              // The row of an expired CDR has no tenant.
              rowHref={({ tenant, cdr }) => tenant && tenantPath(tenant, "calls", cdr?.split("-")[0])}
              columns={[
                { header: t("Time"), cell: ({ start }) => formatDateTime(start) },
                { header: t("From"), cell: ({ from }) => formatPhone(from) },
                { header: t("To"), cell: ({ to }) => formatPhone(to) },
                { header: t("Talk time"), align: "right", cell: (call) => formatDuration(Number(call.billed_s)) },
                { header: t("Per minute"), align: "right", cell: (call) => money(call.per_minute) },
                { header: t("Cost"), align: "right", cell: ({ cost }) => money(cost) },
              ]}
            />
          )}
        </Loaded>
        {calls.length > shown && (
          <Button variant="default" onClick={() => setShown(shown + PAGE_SIZE)}>
            {t("Show more")}
          </Button>
        )}
      </Section>
    </div>
  );
}
