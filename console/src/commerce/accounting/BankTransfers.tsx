import { Button, Group, Text } from "@mantine/core";
import { Banknote, Upload } from "lucide-react";
import { useState } from "react";
import { api } from "../../api";
import { t } from "../../i18n";
import {
  DataTable,
  DescriptionList,
  FormDialog,
  Page,
  PickerField,
  TextField,
  formatAmount,
  useAction,
  useForm,
} from "../../kit";
import { May } from "../../kit/rights";
import { toOptions } from "../fields";
import { StatementDialog } from "./StatementDialog";
import { Outcome, STATES, TRANSFER_COLUMNS, type Transfer } from "./transfer";

function AssignDialog({ transfer, onClose }: { transfer: Transfer; onClose: () => void }) {
  const { id, amount, currency, payer, text, suggested_tenant, suggested_invoice } = transfer;
  const form = useForm<{ tenant: string; invoice?: string }>({
    initial: { tenant: suggested_tenant ?? "", invoice: suggested_invoice ?? undefined },
    onSubmit: (part) => api.post("/v1/bank-transfers/{id}/assign", { path: { id }, body: { parts: [part] } }),
    success: t("Bank transfer booked"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Assign a bank transfer")} submitLabel={t("Book transfer")} onClose={onClose}>
      <DescriptionList
        items={[
          { label: t("Amount"), value: formatAmount(amount, currency) },
          { label: t("Payer"), value: payer },
          { label: t("Text"), value: text },
        ]}
      />
      <Text size="sm">
        <Outcome transfer={transfer} />
      </Text>
      <PickerField name="tenant" kind="tenant" label={t("Customer")} required />
      <TextField
        name="invoice"
        label={t("Invoice")}
        description={t(
          "It is settled first, and then the oldest unpaid invoices. Any surplus is added to the balance.",
        )}
      />
    </FormDialog>
  );
}

function Actions({ transfer: { id, state }, onAssign }: { transfer: Transfer; onAssign: () => void }) {
  const ignoring = useAction(() => api.post("/v1/bank-transfers/{id}/ignore", { path: { id } }), {
    success: t("Bank transfer ignored"),
  });
  if (state === "booked") return null;
  return (
    <Group gap={4} justify="flex-end">
      <May to="POST /v1/bank-transfers/{id}/assign">
        <Button size="xs" variant="default" onClick={onAssign}>
          {t("Assign")}
        </Button>
      </May>
      {state === "unassigned" && (
        <May to="POST /v1/bank-transfers/{id}/ignore">
          <Button size="xs" variant="default" loading={ignoring.isPending} onClick={() => ignoring.run()}>
            {t("Ignore")}
          </Button>
        </May>
      )}
    </Group>
  );
}

export default function BankTransfers() {
  const [isImporting, setImporting] = useState(false);
  const [assigned, setAssigned] = useState<Transfer>();
  const importButton = (
    <May to="POST /v1/bank-statements">
      <Button leftSection={<Upload size={15} />} onClick={() => setImporting(true)}>
        {t("Import statement")}
      </Button>
    </May>
  );
  return (
    <Page
      title={t("Bank transfers")}
      description={t("The incoming transfers of your bank statements. Assign those that match no invoice.")}
      actions={importButton}
    >
      <DataTable
        list="/v1/bank-transfers"
        label={t("Bank transfers")}
        search={t("Payer, text or amount")}
        filters={[{ field: "state", label: t("Status"), options: toOptions(STATES) }]}
        rowKey={(transfer) => transfer.id}
        columns={[
          ...TRANSFER_COLUMNS,
          { header: "", cell: (transfer) => <Actions transfer={transfer} onAssign={() => setAssigned(transfer)} /> },
        ]}
        empty={{
          icon: Banknote,
          title: t("No statement imported yet"),
          description: t("Import a CAMT.053 or CSV file. Transfers that match an invoice are booked at once."),
        }}
      />
      {isImporting && <StatementDialog onClose={() => setImporting(false)} />}
      {assigned && <AssignDialog transfer={assigned} onClose={() => setAssigned(undefined)} />}
    </Page>
  );
}
