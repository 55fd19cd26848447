// The collection files that staff take to the bank, and the customers' mandates.

import { Button, Group, Text } from "@mantine/core";
import { FileDown, Signature } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, download, useGet } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, DataTable, FieldRow, FormDialog, Loaded, Section, StatusBadge, type Tone } from "../../kit";
import { SwitchField, TextField, formatAmount, formatDate, tenantPath, useAction, useForm } from "../../kit";
import { tenantName, useTenantNames } from "../../kit/names";
import { May } from "../../kit/rights";
import { accountLabel } from "../../shop/billing/payment";

type Collection = Schemas["CollectionView"];

const COLLECTIONS = "/v1/debit-collections";
const STATES: Record<Collection["state"], [string, Tone]> = {
  pending: [t("Pending"), "warning"],
  settled: [t("Booked"), "good"],
  cancelled: [t("Cancelled"), "neutral"],
};

const day = (date: string) => formatDate(`${date}T12:00`);

function Preview({ plan }: { plan: Schemas["CollectionPreviewView"] }) {
  const { debits, total, date, remaining, unreachable } = plan;
  const nameOf = useTenantNames();
  const sentences = [
    t("{count, plural, one {# invoice is} other {# invoices are}} collected on {date}: {total}.", {
      count: debits.length,
      date: day(date),
      total: formatAmount(total, "EUR"),
    }),
    remaining > 0 && t("Further invoices need another file."),
    unreachable.length > 0 &&
      t("Left out for lack of an e-mail address: {names}.", { names: unreachable.map(nameOf).join(", ") }),
  ];
  return <Text size="sm">{sentences.filter(Boolean).join(" ")}</Text>;
}

function CollectDialog({ onClose }: { onClose: () => void }) {
  const form = useForm<Schemas["CollectionBody"]>({
    initial: { retry: false },
    onSubmit: (body) => api.post(COLLECTIONS, { body: { ...body, date: body.date || undefined } }),
    success: t("Download the file, and upload it to your bank."),
    onSuccess: onClose,
  });
  const { issuer, date, retry } = form.values;
  const query = { issuer: issuer || undefined, date: date || undefined, retry };
  const preview = useGet("/v1/debit-collection-preview", { query, live: false });
  return (
    <FormDialog form={form} title={t("New collection file")} submitLabel={t("Send notices")} onClose={onClose}>
      <FieldRow>
        <TextField name="date" type="date" label={t("Collection date")} description={t("Empty for the earliest.")} />
        <TextField name="issuer" label={t("Issuer")} description={t("Only if you have several.")} />
      </FieldRow>
      <SwitchField name="retry" label={t("Include invoices whose debit was returned")} />
      <Loaded query={preview}>{(plan) => <Preview plan={plan} />}</Loaded>
    </FormDialog>
  );
}

function Actions({ collection: { id, state, reference } }: { collection: Collection }) {
  const saving = useAction(() => download(`${COLLECTIONS}/${id}/file`, `${reference}.xml`));
  const path = { id };
  return (
    <Group gap="xs" justify="flex-end">
      {state !== "cancelled" && (
        <May to={`GET ${COLLECTIONS}/{id}/file`}>
          <Button size="xs" variant="default" loading={saving.isPending} onClick={() => saving.run()}>
            {t("Download")}
          </Button>
        </May>
      )}
      {state === "pending" && (
        <>
          <ConfirmButton
            needs={`POST ${COLLECTIONS}/{id}/confirm`}
            size="xs"
            danger={false}
            title={t("Has the money arrived?")}
            message={t("All pending debits are booked. Importing the statement does that too.")}
            onConfirm={() => api.post(`${COLLECTIONS}/{id}/confirm`, { path })}
          >
            {t("Book debits")}
          </ConfirmButton>
          <ConfirmButton
            needs={`POST ${COLLECTIONS}/{id}/cancel`}
            size="xs"
            title={t("Withdraw this file?")}
            message={t("Its invoices go into the next file. If your bank collects this one too, customers pay twice.")}
            onConfirm={() => api.post(`${COLLECTIONS}/{id}/cancel`, { path })}
          >
            {t("Withdraw file")}
          </ConfirmButton>
        </>
      )}
    </Group>
  );
}

export default function DirectDebits() {
  const [isCollecting, setCollecting] = useState(false);
  const collect = (
    <May to={`POST ${COLLECTIONS}`}>
      <Button variant="default" onClick={() => setCollecting(true)}>
        {t("New collection file")}
      </Button>
    </May>
  );
  return (
    <>
      <Section title={t("Collection files")} actions={collect}>
        <DataTable
          id="collections"
          list={COLLECTIONS}
          label={t("Collection files")}
          search={false}
          rowKey={({ id }) => id}
          columns={[
            { header: t("Collection date"), cell: ({ date }) => day(date) },
            { header: t("Bank reference"), secondary: true, cell: ({ reference }) => reference },
            {
              header: t("Status"),
              cell: ({ state }) => <StatusBadge tone={STATES[state][1]}>{STATES[state][0]}</StatusBadge>,
            },
            { header: t("Invoices"), align: "right", secondary: true, cell: ({ debits }) => debits },
            { header: t("Returned|debit"), align: "right", secondary: true, cell: ({ returned }) => returned },
            { header: t("Amount"), align: "right", cell: ({ total }) => formatAmount(total, "EUR") },
            { header: "", cell: (collection) => <Actions collection={collection} /> },
          ]}
          empty={{
            icon: FileDown,
            title: t("No collection files"),
            description: t("A file collects invoices through your own bank. The issuer needs a creditor identifier."),
          }}
        />
      </Section>
      <Section title={t("Mandates")}>
        <DataTable
          id="mandates"
          list="/v1/mandates"
          label={t("Mandates")}
          rowKey={({ tenant }) => tenant}
          rowHref={({ tenant }) => `${tenantPath(tenant, "billing")}?tab=methods`}
          columns={[
            { header: t("Customer"), cell: ({ tenant }) => tenantName(tenant) },
            { header: t("Bank account"), cell: accountLabel },
            { header: t("Mandate reference"), secondary: true, cell: ({ reference }) => reference },
            { header: t("Signed on"), secondary: true, cell: ({ signed }) => day(signed) },
          ]}
          empty={{
            icon: Signature,
            title: t("No mandates"),
            description: t("A mandate is set up on the customer's billing page."),
          }}
        />
      </Section>
      {isCollecting && <CollectDialog onClose={() => setCollecting(false)} />}
    </>
  );
}
