// Reverses a ledger entry that staff have made.

import { Button, Text } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { type Schemas, api } from "../../api";
import { t } from "../../i18n";
import { DescriptionList, FormDialog, StatusBadge, TextField, formatAmount, formatDateTime, useForm } from "../../kit";
import { May } from "../../kit/rights";
import { useManages } from "../account";

type Entry = Schemas["LedgerEntryView"];

interface Props {
  tenant: string;
  currency: string;
  entry: Entry;
  /** The name of the entry's kind. */
  kind: string;
}

function ReverseDialog({ tenant, currency, entry, kind, onClose }: Props & { onClose: () => void }) {
  const form = useForm({
    initial: { reason: "" },
    onSubmit: (body) => api.post("/v1/tenants/{tenant}/ledger/{id}/reverse", { path: { tenant, id: entry.id }, body }),
    success: t("Entry reversed"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Reverse an entry")} submitLabel={t("Reverse entry")} onClose={onClose}>
      <DescriptionList
        items={[
          { label: t("Time"), value: formatDateTime(entry.time) },
          { label: t("Type"), value: kind },
          { label: t("Details"), value: entry.reason },
          { label: t("Amount"), value: formatAmount(entry.amount, currency) },
        ]}
      />
      <Text size="sm">
        {t("The ledger keeps the entry, and gets an opposite one. Invoices that it has settled are unpaid again.")}
      </Text>
      <TextField
        name="reason"
        label={t("Reason")}
        description={t("The customer sees it in the ledger.")}
        required
        data-autofocus
      />
    </FormDialog>
  );
}

/** Says that an entry is reversed, or lets staff reverse it. */
export function Reversal(props: Props): ReactNode {
  const { reversed, reversible } = props.entry;
  const [isOpen, setOpen] = useState(false);
  const isReversible = useManages(props.tenant) && reversible;
  return (
    <>
      {reversed && <StatusBadge>{t("Reversed")}</StatusBadge>}
      {!reversed && isReversible && (
        <May to="POST /v1/tenants/{tenant}/ledger/{id}/reverse">
          <Button size="xs" variant="default" onClick={() => setOpen(true)}>
            {t("Reverse")}
          </Button>
        </May>
      )}
      {isOpen && <ReverseDialog {...props} onClose={() => setOpen(false)} />}
    </>
  );
}
