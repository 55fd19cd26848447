import { Switch } from "@mantine/core";
import { Percent } from "lucide-react";
import type { ReactNode } from "react";
import type { Query, Schemas } from "../../api";
import { CHARGE_KINDS } from "../../customers/fields/TaxFields";
import { language, t } from "../../i18n";
import { DataTable, formatAmount, formatNumber, humanize, useUrlState } from "../../kit";
import { Detail } from "../../shop/Detail";

type Row = Schemas["TaxReportView"];

const KINDS: Record<Row["kind"], string> = { tax: t("Tax"), surcharge: t("Surcharge"), calls: t("Revenue") };
const KEY: (keyof Row)[] = ["issuer", "kind", "name", "place", "percent", "monthly", "category", "country"];
const COUNTRIES = new Intl.DisplayNames(language, { type: "region" });

function nameOf({ kind, name, category }: Row): ReactNode {
  if (kind === "calls")
    return name === "calls" ? t("Other calls") : (CHARGE_KINDS.find(({ value }) => value === name)?.label ?? name);
  return (
    <>
      {name ?? t("No tax")}
      <Detail>{category && category !== "standard" && humanize(category)}</Detail>
    </>
  );
}

function rateOf({ kind, percent, monthly, currency }: Row): ReactNode {
  if (kind === "tax") return percent ? `${Number(percent)} %` : t("Not known yet");
  return monthly && t("{monthly} a line", { monthly: formatAmount(monthly, currency) });
}

const amountOf = ({ kind, amount, currency, issuer_tax, issuer_currency }: Row): ReactNode =>
  kind !== "calls" ? (
    <>
      {formatAmount(amount, currency)}
      <Detail>{kind === "tax" && issuer_tax && issuer_currency && formatAmount(issuer_tax, issuer_currency)}</Detail>
    </>
  ) : null;

export function TaxReport({ query }: { query: Query }): ReactNode {
  const [jurisdictions, setJurisdictions] = useUrlState("jurisdictions");
  const [by, setBy] = useUrlState("by");
  const isByCountry = by === "country";
  return (
    <DataTable
      id="tax"
      list="/v1/reports/tax"
      label={t("Tax report")}
      query={{ ...query, jurisdictions: Boolean(jurisdictions), by: isByCountry ? by : undefined }}
      search={false}
      live={false}
      toolbar={
        <>
          <Switch
            label={t("Call revenue by jurisdiction")}
            my={8}
            checked={Boolean(jurisdictions)}
            onChange={(event) => setJurisdictions(event.currentTarget.checked ? "yes" : null)}
          />
          <Switch
            label={t("By country")}
            m={8}
            checked={isByCountry}
            onChange={(event) => setBy(event.currentTarget.checked ? "country" : null)}
          />
        </>
      }
      rowKey={(row) => [...KEY.map((field) => row[field]), row.currency, row.issuer_currency].join("/")}
      columns={[
        { header: t("Issuer"), cell: (row) => row.issuer },
        isByCountry && { header: t("Country"), cell: ({ country }) => country && COUNTRIES.of(country) },
        { header: t("Kind"), secondary: true, cell: (row) => KINDS[row.kind] },
        { header: t("Name"), cell: nameOf },
        { header: t("Place"), cell: (row) => row.place },
        { header: t("Rate|tax"), cell: rateOf },
        { header: t("Lines"), align: "right", cell: (row) => formatNumber(row.lines, 2) },
        { header: t("Documents"), secondary: true, align: "right", cell: (row) => row.documents },
        { header: t("Net"), align: "right", cell: (row) => formatAmount(row.net, row.currency) },
        { header: t("Amount"), align: "right", cell: amountOf },
      ]}
      empty={{
        icon: Percent,
        title: t("No invoices are dated in this period"),
        description: t("A month's invoices are dated on the first day of the next."),
      }}
    />
  );
}
