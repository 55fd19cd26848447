import { Button, Group, Text } from "@mantine/core";
import { Banknote, Upload } from "lucide-react";
import { useState } from "react";
import { api } from "../../api";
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
    success: "Bank transfer booked",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title="Assign a bank transfer" submitLabel="Book transfer" onClose={onClose}>
      <DescriptionList
        items={[
          { label: "Amount", value: formatAmount(amount, currency) },
          { label: "Payer", value: payer },
          { label: "Text", value: text },
        ]}
      />
      <Text size="sm">
        <Outcome transfer={transfer} />
      </Text>
      <PickerField name="tenant" kind="tenant" label="Customer" required />
      <TextField
        name="invoice"
        label="Invoice"
        description="It is settled first, and then the oldest unpaid invoices. Any surplus is added to the balance."
      />
    </FormDialog>
  );
}

function Actions({ transfer: { id, state }, onAssign }: { transfer: Transfer; onAssign: () => void }) {
  const ignoring = useAction(() => api.post("/v1/bank-transfers/{id}/ignore", { path: { id } }), {
    success: "Bank transfer ignored",
  });
  if (state === "booked") return null;
  return (
    <Group gap={4} justify="flex-end">
      <May to="POST /v1/bank-transfers/{id}/assign">
        <Button size="xs" variant="default" onClick={onAssign}>
          Assign
        </Button>
      </May>
      {state === "unassigned" && (
        <May to="POST /v1/bank-transfers/{id}/ignore">
          <Button size="xs" variant="default" loading={ignoring.isPending} onClick={() => ignoring.run()}>
            Ignore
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
        Import statement
      </Button>
    </May>
  );
  return (
    <Page
      title="Bank transfers"
      description="The incoming transfers of your bank statements. Assign those that match no invoice."
      actions={importButton}
    >
      <DataTable
        list="/v1/bank-transfers"
        label="Bank transfers"
        search="Payer, text or amount"
        filters={[{ field: "state", label: "Status", options: toOptions(STATES) }]}
        rowKey={(transfer) => transfer.id}
        columns={[
          ...TRANSFER_COLUMNS,
          { header: "", cell: (transfer) => <Actions transfer={transfer} onAssign={() => setAssigned(transfer)} /> },
        ]}
        empty={{
          icon: Banknote,
          title: "No statement imported yet",
          description: "Import a CAMT.053 or CSV file. Transfers that match an invoice are booked at once.",
        }}
      />
      {isImporting && <StatementDialog onClose={() => setImporting(false)} />}
      {assigned && <AssignDialog transfer={assigned} onClose={() => setAssigned(undefined)} />}
    </Page>
  );
}
