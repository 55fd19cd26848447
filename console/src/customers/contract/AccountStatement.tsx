// A customer's invoices, credit notes and payments in a period, with the amount owed after each.

import { Button, Group, Modal, Stack, Text, TextInput } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { type Schemas, apiUrl, download, useGet } from "../../api";
import { t } from "../../i18n";
import { DescriptionList, ErrorAlert, Loading, SimpleTable, formatAmount } from "../../kit";
import { DownloadButton } from "../DownloadButton";
import { dayText, isWholeDay } from "./days";

const STATEMENT = "/v1/tenants/{tenant}/statement";

function Figures({ statement }: { statement: Schemas["AccountStatementView"] }): ReactNode {
  const { rows, currency, customer_number: number, opening, closing, overdue } = statement;
  const money = (amount: string) => formatAmount(amount, currency);
  return (
    <>
      <DescriptionList
        items={[
          !!number && { label: t("Customer number"), value: number },
          { label: t("Owed at the start"), value: money(opening) },
          { label: t("Owed at the end"), value: <b>{money(closing)}</b> },
          Number(overdue) > 0 && { label: t("Overdue today"), value: money(overdue) },
        ]}
      />
      <SimpleTable
        label={t("Statement of account")}
        rows={rows}
        rowKey={(row) => rows.indexOf(row)}
        columns={[
          { header: t("Date"), cell: ({ date }) => dayText(date) },
          { header: t("Description"), cell: ({ description }) => description },
          { header: t("Amount"), align: "right", cell: ({ amount }) => money(amount) },
          { header: t("Owed"), align: "right", cell: ({ balance }) => money(balance) },
        ]}
        empty={{ title: t("This period has no invoice and no payment") }}
      />
    </>
  );
}

function Statement({ tenant }: { tenant: string }): ReactNode {
  const [typed, setTyped] = useState<{ first_day?: string; last_day?: string }>({});
  const query = Object.fromEntries(Object.entries(typed).filter(([, day]) => isWholeDay(day)));
  const { data, error, refetch } = useGet(STATEMENT, { path: { tenant }, query, live: false, keepPrevious: true });
  const save = () => download(apiUrl(`${STATEMENT}/pdf`, { path: { tenant }, query }), `statement-${tenant}.pdf`);
  const input = (name: keyof typeof typed, label: string) => (
    <TextInput
      type="date"
      label={label}
      max="9999-12-31"
      value={typed[name] ?? data?.[name] ?? ""}
      onChange={({ currentTarget }) => setTyped({ ...typed, [name]: currentTarget.value })}
    />
  );
  return (
    <Stack>
      <Text size="sm">{t("A charge counts once it is invoiced. A negative amount is in the customer's favour.")}</Text>
      <Group align="flex-end" gap="xs">
        {input("first_day", t("First day"))}
        {input("last_day", t("Last day"))}
        {data && !error && (
          <Group ml="auto">
            <DownloadButton what={t("Statement of account")} onDownload={save}>
              {t("Download PDF")}
            </DownloadButton>
          </Group>
        )}
      </Group>
      <ErrorAlert error={error} retry={refetch} />
      {!error && (data ? <Figures statement={data} /> : <Loading />)}
    </Stack>
  );
}

export default function AccountStatement({ tenant }: { tenant: string }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button variant="default" onClick={() => setOpen(true)}>
        {t("Statement of account")}
      </Button>
      {isOpen && (
        <Modal opened size="xl" title={t("Statement of account")} onClose={() => setOpen(false)}>
          <Statement tenant={tenant} />
        </Modal>
      )}
    </>
  );
}
