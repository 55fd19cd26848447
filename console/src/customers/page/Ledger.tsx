// Every change of an account's balance.

import { Button, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { ReceiptText } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useAllows, useSession } from "../../api";
import { t } from "../../i18n";
import { DataTable, TextLink, formatAmount, formatDateTime, formatMoney, formatPhone, humanize } from "../../kit";
import { formatDuration, tenantPath } from "../../kit";
import { May } from "../../kit/rights";
import { RerateDialog } from "./RerateDialog";
import { Reversal } from "./reversal";

type Entry = Schemas["LedgerEntryView"];

const KINDS = [
  { value: "top_up", label: t("Top-up") },
  { value: "call", label: t("Call") },
  { value: "sms", label: "SMS" },
  { value: "refund", label: t("Refund") },
  { value: "adjustment", label: t("Adjustment") },
  { value: "invoice", label: t("Monthly fees") },
  { value: "deferred", label: t("Fees in advance") },
  { value: "order", label: t("Order") },
  { value: "charge", label: t("One-off charge") },
  { value: "surcharge", label: t("Surcharge") },
  { value: "tax", label: t("Tax") },
  { value: "included_tax", label: t("Tax included in prices") },
  { value: "write_off", label: t("Write-off") },
  { value: "rounding", label: t("Rounding") },
  { value: "credit_note", label: t("Credit note") },
  { value: "payment_reversal", label: t("Payment reversal") },
  { value: "issuer_transfer", label: t("Transfer between issuers") },
  { value: "opening", label: t("Opening credit") },
];

const kindOf = ({ kind }: Entry) => KINDS.find(({ value }) => value === kind)?.label ?? humanize(kind);

/** Calls cost fractions of a cent, and the rounding of an invoice evens those out. */
const amountOf = ({ kind, amount }: Entry, currency: string) =>
  ["call", "sms", "rounding"].includes(kind) ? formatMoney(amount, currency, 6) : formatAmount(amount, currency);

function authorOf({ author }: Entry): string {
  const [, kind, name = ""] = /^(\w+):(.*)$/.exec(author) ?? [];
  if (kind === "user") return name;
  return kind === "token" ? t("API token {name}", { name }) : t("Automatic");
}

/** Names the call by its CDR, unless that has expired, is another tenant's, or cannot be read. */
function CallLink({ tenant, id }: { tenant: string; id: string }) {
  const [call] = id.split("-");
  const { data } = useQuery({
    queryKey: ["ledger call", tenant, call],
    queryFn: () => api.get("/v1/tenants/{tenant}/cdrs", { path: { tenant }, query: { call } }).catch(() => null),
    enabled: useAllows("GET /v1/tenants/{tenant}/cdrs"),
    meta: { constant: true },
    refetchOnWindowFocus: false,
  });
  const cdr = data?.items.find((one) => one.id === id);
  return (
    <TextLink href={tenantPath(tenant, "calls", call)}>
      {cdr ? `${formatPhone(cdr.from)} → ${formatPhone(cdr.to)} · ${formatDuration(cdr.duration_s)}` : t("Show call")}
    </TextLink>
  );
}

function Details({ tenant, entry: { reason, cdr } }: { tenant: string; entry: Entry }) {
  return (
    <>
      {reason && `${reason.replace(/\+\d{7,}/g, (number) => formatPhone(number))} `}
      {cdr && <CallLink tenant={tenant} id={cdr} />}
    </>
  );
}

function RerateButton(props: { tenant: string }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <May to="POST /v1/tenants/{tenant}/rerate">
        <Button variant="default" onClick={() => setOpen(true)}>
          {t("Re-rate calls")}
        </Button>
      </May>
      {isOpen && <RerateDialog {...props} onClose={() => setOpen(false)} />}
    </>
  );
}

export function Ledger({ tenant, currency }: { tenant: string; currency: string }) {
  const isOperator = useSession().role === "operator";
  const amount = (entry: Entry) => (
    <Text span inherit c={Number(entry.amount) > 0 ? "var(--tone-good)" : undefined}>
      {Number(entry.amount) > 0 && "+"}
      {amountOf(entry, currency)}
    </Text>
  );
  return (
    <DataTable
      id="ledger"
      list="/v1/tenants/{tenant}/ledger"
      label={t("Ledger")}
      search={t("Reason or author")}
      filters={[{ field: "kind", label: t("Type"), options: KINDS }]}
      toolbar={isOperator && <RerateButton tenant={tenant} />}
      rowKey={(entry) => entry.id}
      columns={[
        { header: t("Time"), cell: (entry) => formatDateTime(entry.time) },
        { header: t("Type"), cell: kindOf },
        {
          header: t("Details"),
          cell: (entry) => (entry.reason || entry.cdr) && <Details tenant={tenant} entry={entry} />,
        },
        { header: t("By|author"), secondary: true, cell: authorOf },
        { header: t("Amount"), align: "right", cell: amount },
        { header: t("Balance"), align: "right", cell: (entry) => formatAmount(entry.balance, currency) },
        { header: "", cell: (entry) => <Reversal {...{ tenant, currency, entry }} kind={kindOf(entry)} /> },
      ]}
      empty={{
        icon: ReceiptText,
        title: t("No entries yet"),
        description: t("Each charge, top-up and refund appears here."),
      }}
    />
  );
}
