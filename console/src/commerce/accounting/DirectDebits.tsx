// The collection files that staff take to the bank, and the customers' mandates.

import { Button, Group, Text } from "@mantine/core";
import { FileDown, Signature } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, download, useAll, useGet, useSession } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, DataTable, ErrorAlert, FormDialog, Loading, Section, SelectField } from "../../kit";
import { StatusBadge, SwitchField, TextField, type Tone, formatAmount, formatDate, tenantPath } from "../../kit";
import { useAction, useForm, useNow } from "../../kit";
import { tenantName, useTenantNames } from "../../kit/names";
import { May } from "../../kit/rights";
import { maskedAccount } from "../../shop/billing/payment";

type Collection = Schemas["CollectionView"];

const COLLECTIONS = "/v1/debit-collections";
const STATES: Record<Collection["state"], [string, Tone]> = {
  pending: [t("Pending"), "warning"],
  settled: [t("Booked"), "good"],
  cancelled: [t("Cancelled"), "neutral"],
};

const day = (date: string) => formatDate(`${date}T12:00`);

const account = (mandate: Schemas["MandateView"]) => (
  <Group gap="xs">
    {maskedAccount(mandate)}
    {!mandate.usable && <StatusBadge tone="bad">{t("Invalid")}</StatusBadge>}
  </Group>
);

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

function CollectDialog({ issuers, onClose }: { issuers: string[]; onClose: () => void }) {
  const form = useForm<Schemas["CollectionBody"]>({
    initial: { issuer: issuers[0], retry: false },
    onSubmit: (body) => api.post(COLLECTIONS, { body: { ...body, date: body.date || undefined } }),
    success: t("Download the file, and upload it to your bank."),
    onSuccess: onClose,
  });
  const { issuer, date, retry } = form.values;
  const query = { issuer: issuer || undefined, date: date || undefined, retry };
  const { data: plan, error } = useGet("/v1/debit-collection-preview", { query, live: false });
  return (
    <FormDialog form={form} title={t("New collection file")} submitLabel={t("Send notices")} onClose={onClose}>
      {issuers.length > 1 && (
        <SelectField name="issuer" label={t("Issuer")} options={issuers.map((value) => ({ value, label: value }))} />
      )}
      <TextField name="date" type="date" label={t("Collection date")} description={t("Empty for the earliest.")} />
      <SwitchField name="retry" label={t("Include invoices whose debit was returned")} />
      {error ? <ErrorAlert error={error} /> : plan ? <Preview plan={plan} /> : <Loading />}
    </FormDialog>
  );
}

/** The names of the issuers that the session can collect for. The provider's staff also read those of resellers. */
function useCreditors(): string[] {
  const isReseller = useSession().role === "reseller";
  const issuers = useAll("/v1/issuers", { live: false }).data ?? [];
  return issuers.filter((one) => one.sepa?.creditor_id && (isReseller || !one.reseller)).map(({ name = "" }) => name);
}

function Actions({ collection: { id, state, reference, date } }: { collection: Collection }) {
  const saving = useAction(() => download(`${COLLECTIONS}/${id}/file`, `${reference}.xml`));
  const path = { id };
  // The server books no file before its date.
  const isDue = useNow(60_000) >= Date.parse(`${date}T00:00`);
  return (
    <Group gap="xs" justify="flex-end">
      {state !== "cancelled" && (
        <May to={`GET ${COLLECTIONS}/{id}/file`}>
          <Button size="xs" variant="default" loading={saving.isPending} onClick={() => saving.run()}>
            {t("Download")}
          </Button>
        </May>
      )}
      {state === "pending" && isDue && (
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
      )}
      {state === "pending" && (
        <ConfirmButton
          needs={`POST ${COLLECTIONS}/{id}/cancel`}
          size="xs"
          title={t("Withdraw this file?")}
          message={t("Its invoices go into the next file. If your bank collects this one too, customers pay twice.")}
          onConfirm={() => api.post(`${COLLECTIONS}/{id}/cancel`, { path })}
        >
          {t("Withdraw file")}
        </ConfirmButton>
      )}
    </Group>
  );
}

export default function DirectDebits() {
  const [isCollecting, setCollecting] = useState(false);
  const issuers = useCreditors();
  const collect = issuers.length > 0 && (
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
            { header: t("Bank account"), cell: account },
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
      {isCollecting && <CollectDialog issuers={issuers} onClose={() => setCollecting(false)} />}
    </>
  );
}
