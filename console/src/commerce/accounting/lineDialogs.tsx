// The dialogs that say what a line of a statement is.

import { Text } from "@mantine/core";
import type { ReactNode } from "react";
import { type Schemas, api, useAll, useAllows } from "../../api";
import { amountError } from "../../customers/account";
import { t } from "../../i18n";
import { DescriptionList, FieldRow, FormDialog, MoneyField, PickerField, SelectField, SwitchField } from "../../kit";
import { TextField, useForm } from "../../kit";
import { toOptions } from "../fields";
import { Outcome, PURPOSES, type Transfer, amountOf } from "./transfer";

interface Props {
  transfer: Transfer;
  onClose: () => void;
}

const MEANINGS: Record<Schemas["LinePurpose"], string> = {
  payout: t("A payment gateway has paid out card payments."),
  fee: t("The line is booked as an expense."),
  other: t("Business that Tandem does not book, such as rent or interest."),
  entered: t("Staff have booked this money as a top-up. For an entered bank transfer, assign the line instead."),
  duplicate: t("An earlier file has the same line. This copy leaves the bank account's balance."),
  collection: t("The bank has credited a collection file."),
  returned_debit: t("Assign the line to its customer instead."),
};

function Line({ transfer }: { transfer: Transfer }) {
  return (
    <>
      <DescriptionList
        items={[
          { label: t("Amount"), value: amountOf(transfer) },
          { label: transfer.outgoing ? t("Payee") : t("Payer"), value: transfer.payer },
          { label: t("Text"), value: transfer.text },
        ]}
      />
      <Text size="sm">
        <Outcome transfer={transfer} />
      </Text>
    </>
  );
}

export function AssignDialog({ transfer, onClose }: Props): ReactNode {
  const { id, outgoing, suggested_tenant, suggested_invoice } = transfer;
  const form = useForm<{ tenant: string; invoice?: string; new_payment?: boolean }>({
    initial: { tenant: suggested_tenant ?? "", invoice: suggested_invoice ?? undefined },
    onSubmit: ({ new_payment, ...part }) =>
      api.post("/v1/bank-transfers/{id}/assign", { path: { id }, body: { parts: [part], new_payment } }),
    success: t("Bank transfer booked"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Assign a bank transfer")} submitLabel={t("Book transfer")} onClose={onClose}>
      <Line transfer={transfer} />
      <PickerField
        name="tenant"
        kind="tenant"
        label={t("Customer")}
        description={outgoing ? t("The customer whose refund this line pays. Refund the payment first.") : undefined}
        required
      />
      {outgoing && (
        <TextField name="invoice" label={t("Invoice")} description={t("For a returned direct debit with a fee.")} />
      )}
      {!outgoing && (
        <>
          <TextField
            name="invoice"
            label={t("Invoice")}
            description={t(
              "It is settled first, and then the oldest unpaid invoices. Any surplus is added to the balance.",
            )}
          />
          <SwitchField
            name="new_payment"
            label={t("The customer has paid twice")}
            description={t("Otherwise this line and an equal transfer that was entered by hand count once.")}
          />
        </>
      )}
    </FormDialog>
  );
}

/** A role that cannot list the gateways gets the one for the line's currency. */
function PayoutFields({ currency }: { currency: string }) {
  const mayList = useAllows("GET /v1/payment-gateways");
  const gateways = useAll("/v1/payment-gateways", { enabled: mayList, live: false }).data ?? [];
  return (
    <FieldRow columns={mayList ? 2 : 1}>
      {mayList && (
        <SelectField
          name="gateway"
          label={t("Gateway")}
          placeholder={t("Automatic")}
          options={gateways.map(({ name = "" }) => ({ value: name, label: name }))}
          clearable
        />
      )}
      <MoneyField name="fee" label={t("Fees that it has kept")} currency={currency} />
    </FieldRow>
  );
}

export function ClassifyDialog({ transfer, onClose }: Props): ReactNode {
  const { id, currency, gateway, fee } = transfer;
  const form = useForm<Partial<Schemas["ClassificationBody"]>>({
    initial: { purpose: transfer.purpose ?? undefined, gateway, fee },
    validate: (values) => ({ fee: values.purpose === "payout" && amountError(values.fee) }),
    onSubmit: ({ purpose = "other", ...payout }) =>
      api.post("/v1/bank-transfers/{id}/classify", {
        path: { id },
        body: { purpose, ...(purpose === "payout" && payout) },
      }),
    success: t("Line classified"),
    onSuccess: onClose,
  });
  const { purpose } = form.values;
  return (
    <FormDialog form={form} title={t("Classify a line")} submitLabel={t("Classify")} onClose={onClose}>
      <Line transfer={transfer} />
      <SelectField
        name="purpose"
        label={t("Purpose")}
        description={purpose ? MEANINGS[purpose] : t("What the line is, if it is no customer's payment.")}
        options={toOptions(PURPOSES)}
        required
      />
      {purpose === "payout" && <PayoutFields currency={currency} />}
    </FormDialog>
  );
}
