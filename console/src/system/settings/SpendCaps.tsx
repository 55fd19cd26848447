import { Gauge } from "lucide-react";
import { type Schemas, api } from "../../api";
import { badAmount } from "../../carriers/checks";
import { FieldRow, MoneyField, PickerField, formatMoney } from "../../kit";
import { ResourceTable } from "../ResourceTable";

const PATH = "/v1/spend-caps/{key}";

export function SpendCaps() {
  return (
    <ResourceTable<Schemas["SpendCap"]>
      list="/v1/spend-caps"
      label="Spend caps"
      noun="spend cap"
      description="A cap limits the total cost of calls of all customers in one currency, by UTC day and month."
      icon={Gauge}
      keyOf={(cap) => cap.currency}
      columns={[
        { header: "Currency", sort: "currency", cell: (cap) => cap.currency },
        { header: "Daily cap", align: "right", cell: (cap) => formatMoney(cap.daily, cap.currency) },
        { header: "Monthly cap", align: "right", cell: (cap) => formatMoney(cap.monthly, cap.currency) },
      ]}
      blank={{}}
      validate={({ daily, monthly }) => ({ daily: badAmount(daily), monthly: badAmount(monthly) })}
      save={(body, isNew) => {
        const input = { path: { key: body.currency ?? "" }, body };
        return isNew ? api.create(PATH, input, "currency") : api.put(PATH, input);
      }}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Only each customer's own balance and limits apply."
      removal="Only each customer's own balance and limits apply."
      fields={({ currency }, isNew) => (
        <>
          {isNew && <PickerField name="currency" kind="currency" label="Currency" required />}
          <FieldRow>
            <MoneyField name="daily" label="Daily cap" placeholder="No cap" currency={currency} />
            <MoneyField name="monthly" label="Monthly cap" placeholder="No cap" currency={currency} />
          </FieldRow>
        </>
      )}
    />
  );
}
