import { Divider } from "@mantine/core";
import { CreditCard } from "lucide-react";
import { type Schemas, api } from "../../api";
import { amountError, nameError } from "../../customers/account";
import { CopyField, FieldRow, MoneyField, MultiSelectField, NumberField, PickerField } from "../../kit";
import { SecretField, formatMoney } from "../../kit";
import { tenantName } from "../../kit/names";
import { ResourceTable } from "../../system/ResourceTable";
import { ApiUrlField, NameField, StoredSecretField, useIsUrlChanged } from "../fields";

type Gateway = Schemas["PaymentGateway"];

const PATH = "/v1/payment-gateways/{key}";
const SCHEMES = [
  { value: "sepa", label: "SEPA (EUR)" },
  { value: "bacs", label: "Bacs (GBP)" },
  { value: "ach", label: "ACH (USD)" },
];

function Fields({ gateway: { name, currency }, isNew }: { gateway: Gateway; isNew: boolean }) {
  const isNeeded = useIsUrlChanged() || isNew;
  return (
    <>
      {isNew && <NameField example="stripe" />}
      <StoredSecretField name="secret_key" label="Stripe secret key" isNeeded={isNeeded} />
      <CopyField
        label="Webhook URL"
        description="Add it as an endpoint in Stripe's dashboard. Stripe must be able to reach this host."
        value={nameError(name) ? "" : `${location.origin}/v1/payment-gateways/${name}/webhook`}
      />
      <SecretField
        name="webhook_secret"
        label="Webhook signing secret"
        placeholder={isNew ? undefined : "Unchanged"}
        description="Stripe shows it for that endpoint. Without it, Tandem learns of payments only by polling."
      />
      <Divider label="Use" labelPosition="left" />
      <FieldRow>
        <PickerField name="reseller" kind="tenant" label="For the customers of" placeholder="No reseller" />
        <PickerField name="currency" kind="currency" label="Currency" placeholder="All currencies" />
        <MoneyField name="minimum" label="Minimum payment" currency={currency} />
        <ApiUrlField fallback="https://api.stripe.com" />
      </FieldRow>
      <FieldRow>
        <MultiSelectField
          name="direct_debit.schemes"
          label="Direct debit"
          description="The schemes that are activated at Stripe."
          options={SCHEMES}
        />
        <NumberField name="direct_debit.notice_days" label="Days of notice" description="Empty for the scheme's own." />
      </FieldRow>
    </>
  );
}

export function Gateways() {
  return (
    <ResourceTable<Gateway>
      list="/v1/payment-gateways"
      label="Payment gateways"
      noun="gateway"
      description="Customers pay by card on Stripe's pages, so card data never reaches Tandem."
      icon={CreditCard}
      keyOf={(gateway) => gateway.name}
      columns={[
        { header: "Name", sort: "name", cell: (gateway) => gateway.name },
        {
          header: "Used by",
          cell: ({ reseller }) => (reseller ? <>Customers of {tenantName(reseller)}</> : "Direct customers"),
        },
        { header: "Currency", cell: (gateway) => gateway.currency || "All" },
        { header: "Server", secondary: true, cell: (gateway) => gateway.url || "Stripe" },
        { header: "Minimum", align: "right", secondary: true, cell: (one) => formatMoney(one.minimum, one.currency) },
      ]}
      blank={{ kind: "stripe", minimum: "1.00" }}
      validate={({ name, minimum }, saved) => ({ name: !saved && nameError(name), minimum: amountError(minimum) })}
      save={(gateway, isNew) => {
        // The server keeps the setting if it is omitted.
        const body = { ...gateway, direct_debit: gateway.direct_debit?.schemes?.length ? gateway.direct_debit : {} };
        return (isNew ? api.create : api.put)(PATH, { path: { key: body.name ?? "" }, body });
      }}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Connect your Stripe account. Until then, staff enter all top-ups and bank transfers by hand."
      removal="Its customers can no longer pay by card, and its payments can no longer be refunded from here."
      fields={(gateway, isNew) => <Fields gateway={gateway} isNew={isNew} />}
    />
  );
}
