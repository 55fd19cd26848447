// An attempt's cost to the customer and the provider, with a refund.

import { Button } from "@mantine/core";
import { useState } from "react";
import { useAll, useGet } from "../../api";
import { useManages } from "../../customers/account";
import { EntryDialog } from "../../customers/page/EntryDialog";
import { t } from "../../i18n";
import { DescriptionList, Section, formatDuration, formatMoney, formatPhone } from "../../kit";
import { PROVIDER, useName } from "../../kit/names";
import { May } from "../../kit/rights";
import type { Cdr } from "../display";

const EXACT = 6;

/** The charge less the carrier's cost, or the reason why it is unknown. */
function Margin({ cdr }: { cdr: Cdr }) {
  const isForeign = cdr.carrier_currency !== cdr.currency;
  const customer = useGet("/v1/tenants/{tenant}", { path: { tenant: cdr.tenant }, live: false }).data;
  const rates = useAll("/v1/exchange-rates", { enabled: isForeign, live: false }).data;
  const reseller = useName("tenant", customer?.reseller ?? "");
  if (!customer || (isForeign && !rates)) return formatMoney(null, null);
  if (customer.reseller) return t("See the ledger of the reseller {reseller}, which pays for this call", { reseller });
  const rateOf = (name: string) => Number(rates?.find((one) => one.name === name)?.rate);
  const [ours, theirs] = [cdr.currency, cdr.carrier_currency];
  const rate = isForeign ? rateOf(`${theirs}-${ours}`) || 1 / rateOf(`${ours}-${theirs}`) : 1;
  if (!rate) return t("Needs an exchange rate from {theirs} to {ours}", { theirs, ours });
  return formatMoney(Number(cdr.cost ?? 0) - Number(cdr.carrier_cost) * rate, ours, EXACT);
}

export function Charges({ cdr }: { cdr: Cdr }) {
  const [isRefunding, setRefunding] = useState(false);
  const mayRefund = useManages(cdr.tenant) && Number(cdr.cost) > 0;
  const { tariff, currency } = cdr;
  const money = (amount?: string | null) => formatMoney(amount, currency, EXACT);
  const refund = (
    <May to="POST /v1/tenants/{tenant}/ledger">
      <Button variant="default" onClick={() => setRefunding(true)}>
        {t("Refund call")}
      </Button>
    </May>
  );
  return (
    <Section
      title={t("Cost")}
      description={t("For the call to {number}.", { number: formatPhone(cdr.to) })}
      actions={mayRefund && refund}
    >
      <DescriptionList
        items={[
          { label: t("Charged"), value: money(cdr.cost ?? "0") },
          !!tariff && {
            label: t("Rate"),
            value: t("{amount} per minute for {prefix}", { amount: money(tariff.per_minute), prefix: tariff.prefix }),
          },
          !!tariff && { label: t("Rate deck"), value: tariff.rate_deck },
          !!tariff && { label: t("Billing increments"), value: tariff.increments },
          Number(tariff?.connect) > 0 && { label: t("Connection fee"), value: money(tariff?.connect) },
          Number(tariff?.minimum) > 0 && { label: t("Minimum charge"), value: money(tariff?.minimum) },
          !!tariff?.free_s && { label: t("Covered by free minutes"), value: formatDuration(tariff.free_s) },
          !!cdr.carrier_cost && {
            label: t("Carrier cost"),
            value: formatMoney(cdr.carrier_cost, cdr.carrier_currency, EXACT),
          },
          !!cdr.carrier_cost && cdr.tenant !== PROVIDER && { label: t("Margin"), value: <Margin cdr={cdr} /> },
        ]}
      />
      {isRefunding && (
        <EntryDialog
          tenant={cdr.tenant}
          currency={currency}
          entry={{
            kind: "refund",
            cdr: cdr.id,
            amount: cdr.cost ?? "",
            reason: t("Call to {to}", { to: formatPhone(cdr.to) }),
          }}
          onClose={() => setRefunding(false)}
        />
      )}
    </Section>
  );
}
