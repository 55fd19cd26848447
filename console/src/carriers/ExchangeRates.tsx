import { ArrowLeftRight } from "lucide-react";
import { type Schemas, api } from "../api";
import { FieldRow, PickerField, TextField } from "../kit";
import { ResourceTable } from "../system/ResourceTable";
import { badAmount } from "./checks";

type ExchangeRate = Schemas["ExchangeRate"];

/** The form has a picker for each half of the currency pair. */
type Values = ExchangeRate & { from?: string; to?: string };

const currencies = ({ name = "" }: ExchangeRate) => name.split("-");

export default function ExchangeRates() {
  return (
    <ResourceTable<ExchangeRate, Values>
      isPage
      list="/v1/exchange-rates"
      label="Exchange rates"
      noun="exchange rate"
      description="LCR and the margins in reports use these rates to compare currencies. One rate serves both
          directions. Customers' charges are never converted."
      icon={ArrowLeftRight}
      keyOf={(rate) => rate.name}
      columns={[
        { header: "Currencies", sort: "name", cell: (rate) => currencies(rate).join(" to ") },
        { header: "Rate", cell: (one) => `1 ${currencies(one)[0]} = ${one.rate} ${currencies(one)[1]}` },
      ]}
      blank={{}}
      validate={({ from, to, rate }) => ({
        to: !!to && to === from && "Choose two different currencies.",
        rate: badAmount(rate),
      })}
      save={({ from, to, name, rate }) => {
        const input = { path: { key: name ?? `${from}-${to}` }, body: { rate } };
        return name ? api.put("/v1/exchange-rates/{key}", input) : api.create("/v1/exchange-rates/{key}", input, "to");
      }}
      remove={(key) => api.delete("/v1/exchange-rates/{key}", { path: { key } })}
      absence="Add a rate if you buy and sell calls in different currencies."
      removal="LCR and reports no longer compare prices in these currencies."
      fields={(values, isNew) => {
        const [from, to] = isNew ? [values.from, values.to] : currencies(values);
        return (
          <>
            {isNew && (
              <FieldRow>
                <PickerField name="from" kind="currency" label="From currency" required />
                <PickerField name="to" kind="currency" label="To currency" required />
              </FieldRow>
            )}
            <TextField
              name="rate"
              label="Rate"
              required
              inputMode="decimal"
              placeholder="0.92"
              description={from && to && `The price of 1 ${from} in ${to}.`}
            />
          </>
        );
      }}
    />
  );
}
