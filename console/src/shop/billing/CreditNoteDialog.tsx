// Credits an amount or single lines of an invoice. The server computes the taxes, and what is left to credit.

import { Checkbox, Group, SegmentedControl, Stack, Text } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import type { ReactNode } from "react";
import { type Schemas, api, useGet, usePreview } from "../../api";
import { t } from "../../i18n";
import { DescriptionList, ErrorAlert, FormDialog, type FormErrors, MoneyField, TextField } from "../../kit";
import { formatAmount, useField, useForm } from "../../kit";
import { useName } from "../../kit/names";
import { amountError, isPositive } from "../money";
import type { Invoice } from "./payment";

type Preview = Schemas["CreditNotePreviewView"];
type Credit = Omit<Schemas["CreditNoteBody"], "reason">;

interface Values {
  by: "amount" | "lines";
  amount?: string;
  /** By `keyOf`. A line without an amount is credited with all that is left of it. */
  rows: Record<string, { isChosen?: boolean; amount?: string } | undefined>;
  reason: string;
}

const INVOICE = "/v1/tenants/{tenant}/invoices/{number}";
const TYPING_MS = 250;
const MODES = [
  { value: "amount", label: t("An amount") },
  { value: "lines", label: t("Single lines") },
];

const keyOf = (line: number) => `line${line}`;

function creditOf({ by, amount, rows }: Values, rest?: Preview): Credit {
  if (by === "amount") return { amount };
  const chosen = (rest?.left ?? []).map((_, index) => index + 1).filter((line) => rows[keyOf(line)]?.isChosen);
  return { lines: chosen.map((line) => ({ line, amount: rows[keyOf(line)]?.amount })) };
}

function errorsOf({ amount, lines }: Credit, currency: string, rest?: Preview): FormErrors {
  if (!lines) return { amount: amountError(amount ?? undefined, currency, { max: rest?.creditable }) };
  const parts = lines.map(({ line, amount: part }) => [
    `rows.${keyOf(line)}.amount`,
    amountError(part ?? undefined, currency, { max: rest?.left[line - 1] }),
  ]);
  return { ...Object.fromEntries(parts), rows: lines.length === 0 && t("Choose at least one line.") };
}

interface LineProps {
  name: string;
  line: Schemas["InvoiceLine"];
  left: string;
  currency: string;
}

function Line({ name, line: { description, amount }, left, currency }: LineProps): ReactNode {
  const { value: isChosen = false, onChange } = useField<boolean>(`${name}.isChosen`);
  const whole = formatAmount(amount, currency);
  return (
    <Group role="group" aria-label={description} justify="space-between" align="flex-start" gap="xs">
      <Checkbox
        flex="1 1 220px"
        label={description}
        description={
          Number(left) === Number(amount)
            ? whole
            : t("{left} left of {whole}", { left: formatAmount(left, currency), whole })
        }
        disabled={!isPositive(left)}
        checked={isChosen}
        onChange={(event) => onChange(event.currentTarget.checked)}
      />
      {isChosen && (
        <div style={{ width: 180 }}>
          <MoneyField name={`${name}.amount`} label={t("Only a part")} placeholder={t("All")} currency={currency} />
        </div>
      )}
    </Group>
  );
}

function Lines({ invoice: { tenant, number, currency }, rest }: { invoice: Invoice; rest: Preview }): ReactNode {
  const { data, error } = useGet(INVOICE, { path: { tenant, number }, live: false });
  // The API has no schema for the content, and an invoice of an early release has no lines.
  const lines = data?.document.lines as Schemas["InvoiceLine"][] | undefined;
  return (
    <Stack gap="xs">
      <ErrorAlert error={error} />
      {data && !lines && <Text size="sm">{t("This invoice has no single lines. Credit an amount.")}</Text>}
      {lines?.map((line, index) => (
        <Line key={index} name={`rows.${keyOf(index + 1)}`} left={rest.left[index] ?? "0"} {...{ line, currency }} />
      ))}
    </Stack>
  );
}

function Totals({ invoice: { tenant, number }, credit }: { invoice: Invoice; credit: Credit }): ReactNode {
  const [settled] = useDebouncedValue(JSON.stringify(credit), TYPING_MS);
  const body = { ...(JSON.parse(settled) as Credit), reason: "" };
  const { data, error } = usePreview(`${INVOICE}/credit-note-preview`, { path: { tenant, number }, body });
  if (!data) return <ErrorAlert error={error} />;
  const taxes = data.taxes.map(({ name, place, percent, tax }) => ({
    label: `${name}${place ? ` (${place})` : ""}, ${Number(percent)} %`,
    value: formatAmount(-Number(tax), data.currency),
  }));
  return (
    <div role="group" aria-label={t("Preview")}>
      <DescriptionList
        items={[
          ...taxes,
          { label: t("Total, with tax"), value: <b>{formatAmount(data.total, data.currency)}</b> },
          { label: t("Left before this note"), value: formatAmount(data.creditable, data.currency) },
        ]}
      />
    </div>
  );
}

export function CreditNoteDialog({ invoice, onClose }: { invoice: Invoice; onClose: () => void }): ReactNode {
  const { tenant, number, currency } = invoice;
  const [path, who] = [{ tenant, number }, useName("tenant", tenant)];
  const { data: rest, error } = usePreview(`${INVOICE}/credit-note-preview`, { path, body: { reason: "" } });
  const form = useForm<Values>({
    initial: { by: "amount", amount: rest?.creditable, rows: {}, reason: "" },
    validate: (values) => errorsOf(creditOf(values, rest), currency, rest),
    onSubmit: (values) =>
      api.post(`${INVOICE}/credit-notes`, { path, body: { ...creditOf(values, rest), reason: values.reason } }),
    success: t("Credit note issued"),
    onSuccess: onClose,
  });
  const { by, amount } = form.values;
  const credit = creditOf(form.values, rest);
  const isComplete = (by === "lines" || amount) && !Object.values(errorsOf(credit, currency, rest)).some(Boolean);
  const limit = rest ? t(", up to {creditable}", { creditable: formatAmount(rest.creditable, currency) }) : "";
  const title = t("Credit invoice {number}", { number });
  return (
    <FormDialog {...{ form, title, onClose }} submitLabel={t("Issue credit note")} size="lg">
      <Text size="sm">
        {t("The total is added to the balance of {who}. An issued credit note cannot be changed.", { who })}
      </Text>
      <ErrorAlert error={error} />
      <SegmentedControl
        aria-label={t("Credit|verb")}
        data={MODES}
        value={by}
        onChange={(next) => form.set("by", next)}
      />
      {by === "amount" && (
        <MoneyField
          name="amount"
          label={t("Amount")}
          currency={currency}
          description={t("Including tax{limit}.", { limit })}
          required
        />
      )}
      {by === "lines" && rest && <Lines invoice={invoice} rest={rest} />}
      {rest && isComplete && <Totals key={by} invoice={invoice} credit={credit} />}
      <TextField
        name="reason"
        label={t("Reason")}
        description={t("It is printed on the credit note.")}
        required
        data-autofocus
      />
    </FormDialog>
  );
}
