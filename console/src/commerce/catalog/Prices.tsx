// A reseller's own prices for the provider's plans and products.

import { Text } from "@mantine/core";
import { Tags } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, isNotFound, useAll, useGet, useMay, useTenant } from "../../api";
import { amountErrors } from "../../customers/account";
import { t } from "../../i18n";
import { FormDialog, Loaded, MoneyField, Page, SimpleTable, formatMoney, useForm } from "../../kit";
import { useName } from "../../kit/names";
import { type Fee, type Item, planItem, productItem } from "./priceItems";

const PATH = "/v1/tenants/{tenant}/prices/{key}";

function PriceDialog({ item, currency, onClose }: { item: Item; currency: string; onClose: () => void }) {
  const path = { tenant: useTenant(), key: item.name };
  const reset = () => api.delete(PATH, { path }).catch((error: unknown) => isNotFound(error) || Promise.reject(error));
  const form = useForm({
    initial: Object.fromEntries(item.fees.map(({ field, own }) => [field, own])),
    validate: (values) => amountErrors(values, ...Object.keys(values)),
    onSubmit: async (fees) => {
      if (Object.values(fees).some(Boolean)) await api.put(PATH, { path, body: { ...fees, kind: item.kind } });
      else if (item.fees.some(({ own }) => own)) await reset();
    },
    success: t("Prices saved"),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      needs={`PUT ${PATH}`}
      form={form}
      title={t("Prices of {title}", { title: item.title })}
      onClose={onClose}
    >
      <Text size="sm" c="dimmed">
        {t("An empty field means the list price. A new monthly fee applies from next month.")}
      </Text>
      {item.fees.map(({ field, label, list, cost }) => (
        <MoneyField
          key={field}
          name={field}
          label={label}
          currency={currency}
          placeholder={list}
          description={t("List price {list}, wholesale price {cost}", {
            list: formatMoney(list, currency),
            cost: formatMoney(cost, currency),
          })}
        />
      ))}
    </FormDialog>
  );
}

function FeeCell({ fee, currency }: { fee: Fee; currency: string }) {
  const price = fee.own ?? fee.list;
  const margin = Number(price) - Number(fee.cost);
  return (
    <div>
      <Text span inherit fw={fee.own ? 600 : undefined}>
        {formatMoney(price, currency)}
      </Text>
      {margin !== 0 && (
        <Text size="xs" c={margin < 0 ? "var(--tone-bad)" : "dimmed"}>
          {margin < 0 ? t("Loss") : t("Margin")} {formatMoney(Math.abs(margin), currency)}
        </Text>
      )}
    </div>
  );
}

function PriceTable({ items, currency }: { items: Item[]; currency: string }) {
  const [open, setOpen] = useState<Item>();
  const column = (header: string, field: Fee["field"]) => ({
    header,
    align: "right" as const,
    cell: ({ fees }: Item) => {
      const fee = fees.find((one) => one.field === field);
      return fee && <FeeCell fee={fee} currency={currency} />;
    },
  });
  return (
    <>
      <SimpleTable
        label={t("Prices")}
        rows={items}
        rowKey={(item) => `${item.kind}/${item.name}`}
        onRowClick={setOpen}
        columns={[
          { header: t("Item"), cell: (item) => item.title },
          { header: t("Type"), cell: (item) => item.type },
          {
            header: t("Prices"),
            secondary: true,
            cell: ({ fees }) => (fees.some(({ own }) => own) ? t("Own") : t("List")),
          },
          column(t("Once"), "setup"),
          column(t("Monthly"), "monthly"),
          column(t("Per extension"), "per_extension"),
          column(t("Porting"), "porting"),
        ]}
        empty={{
          icon: Tags,
          title: t("Nothing to sell yet"),
          description: t("The provider has no plan or product in {currency}.", { currency }),
        }}
      />
      {open && <PriceDialog item={open} currency={currency} onClose={() => setOpen(undefined)} />}
    </>
  );
}

function PriceList({ tenant, currency = "" }: { tenant: string; currency?: string }) {
  const prices = useAll("/v1/tenants/{tenant}/prices", { path: { tenant } });
  const offers = useGet("/v1/offers");
  // An operator is offered the products of all currencies, and only their own list names the currency.
  const foreign = useAll("/v1/products", { enabled: useMay()("GET /v1/products") })
    .data?.filter((product) => product.currency !== currency)
    .map((product) => product.name);
  const table = ({ plans, products }: Schemas["OffersView"], own: Schemas["ResalePrice"][]) => {
    const items = [
      ...plans.filter((plan) => plan.currency === currency).map((plan) => planItem(plan, own)),
      ...products.filter(({ name }) => !foreign?.includes(name)).map((product) => productItem(product, own)),
    ];
    return <PriceTable items={items} currency={currency} />;
  };
  return <Loaded query={offers}>{(offered) => <Loaded query={prices}>{(own) => table(offered, own)}</Loaded>}</Loaded>;
}

export default function Prices() {
  const tenant = useTenant();
  const who = useName("tenant", tenant);
  const reseller = useGet("/v1/tenants/{tenant}", { path: { tenant } });
  const description = t("The customers that {who} resells to pay these prices. Select an item to change them.", {
    who,
  });
  return (
    <Page title={t("Resale prices")} description={description}>
      <Loaded query={reseller}>{({ currency }) => <PriceList tenant={tenant} currency={currency} />}</Loaded>
    </Page>
  );
}
