import { type Schemas, api, errorText, useGet, useSession, useTenant } from "../../api";
import { useManages } from "../../customers/account";
import { rich, t } from "../../i18n";
import { ConfirmButton, DescriptionList, Loaded, Page, Section, SimpleTable, TextLink } from "../../kit";
import { formatAmount, formatDateTime, formatMac, formatPhone, tenantPath, useParam } from "../../kit";
import { DestinationLink } from "../../pbx/numbers/fields";
import { Detail } from "../Detail";
import { isPositive } from "../money";
import { NextPlan } from "../NextPlan";
import { Notice } from "../Notice";
import { ORDER_STATES, OrderBadge } from "../states";
import { Shipment } from "./Shipment";

type Order = Schemas["OrderView"];

const PENDING_POLL_MS = 2_000;

function Outcome({ order }: { order: Order }) {
  const { tenant, state, failure, setup, currency, items, awaits_payment_until: deadline } = order;
  const hasNumber = items.some(({ kind }) => kind === "number");
  if (state === "cancelled")
    return <Notice tone="info">{t("The order was cancelled, and has no one-time fees.")}</Notice>;
  if (state === "failed") {
    return (
      <Notice tone="bad" title={t("The order failed, and nothing was charged")}>
        {failure && errorText(failure)}{" "}
        {hasNumber && <TextLink href={tenantPath(tenant, "numbers", "buy")}>{t("Choose another number")}</TextLink>}
      </Notice>
    );
  }
  if (state === "completed") {
    return (
      <Notice tone="good" title={t("The order is complete")}>
        {isPositive(setup)
          ? t("{amount} was charged to your balance.", { amount: formatAmount(setup, currency) })
          : t("It had no one-time fees.")}
      </Notice>
    );
  }
  if (deadline) {
    return (
      <Notice tone="warning" title={t("The order waits for your payment")}>
        {rich("It is cancelled on {time}, unless you <link>pay</link> before then.", {
          time: formatDateTime(deadline),
          link: (text) => <TextLink href={tenantPath(tenant, "billing")}>{text}</TextLink>,
        })}
      </Notice>
    );
  }
  return (
    <Notice tone="info" title={t("The number is being activated")}>
      {t("You can leave this page. The one-time fees are reserved, and are charged only when the order completes.")}
    </Notice>
  );
}

function Item({ order, item }: { order: Order; item: Schemas["OrderItemView"] }) {
  const { title, number, mac, note, waiting, supplier } = item;
  const label = number ? formatPhone(number) : title;
  const page = number ? ["numbers", number] : mac && ["phones", mac];
  const facts = [number && title, mac && formatMac(mac), supplier && t("from {supplier}", { supplier })];
  return (
    <>
      {page && order.state === "completed" ? (
        <TextLink href={tenantPath(order.tenant, ...page)}>{label}</TextLink>
      ) : (
        label
      )}
      <Detail>{facts.filter(Boolean).join(" · ")}</Detail>
      <Detail>{waiting && (note ? errorText(note) : t("The activation is in progress."))}</Detail>
    </>
  );
}

function Content({ order }: { order: Order }) {
  const { items, currency, author, created, finished, state } = order;
  const [origin, name] = author.split(/:(.*)/);
  return (
    <>
      <Outcome order={order} />
      <NextPlan tenant={order.tenant} next={order.next_plan} />
      <SimpleTable
        label={t("Items")}
        rows={items}
        rowKey={(item) => items.indexOf(item)}
        columns={[
          { header: t("Item"), cell: (item) => <Item order={order} item={item} /> },
          items.some(({ to }) => to) && {
            header: t("Destination"),
            cell: ({ to }) => to && <DestinationLink to={to} />,
          },
          { header: t("One-time"), align: "right", cell: ({ setup }) => formatAmount(setup, currency) },
          { header: t("Monthly"), align: "right", cell: ({ monthly }) => formatAmount(monthly, currency) },
        ]}
      />
      {order.shipment && <Shipment path={{ tenant: order.tenant, id: order.id }} shipment={order.shipment} />}
      <Section title={t("Details")}>
        <DescriptionList
          items={[
            { label: t("Placed"), value: formatDateTime(created) },
            {
              label: t("Placed by"),
              value: origin === "user" ? name : origin === "token" ? t("An API token") : t("The system"),
            },
            !!finished && { label: ORDER_STATES[state][0], value: formatDateTime(finished) },
            items.length > 1 && { label: t("One-time total"), value: formatAmount(order.setup, currency) },
            items.length > 1 && { label: t("Monthly total"), value: formatAmount(order.monthly, currency) },
          ]}
        />
      </Section>
    </>
  );
}

function Cancellation({ order: { tenant, id, reference, state, items } }: { order: Order }) {
  const [manages, { role }] = [useManages(tenant), useSession()];
  const mayUndo = items.some(({ kind }) => kind === "hardware") ? role === "operator" : manages;
  const cancel = (undo?: true) =>
    api.post("/v1/tenants/{tenant}/orders/{id}/cancel", { path: { tenant, id }, query: { undo } });
  if (state === "pending") {
    return (
      <ConfirmButton
        needs="POST /v1/tenants/{tenant}/orders/{id}/cancel"
        title={t("Cancel order {id}?", { id: reference })}
        message={t("Its numbers are given up, and nothing is charged.")}
        success={t("Order cancelled")}
        onConfirm={() => cancel()}
      >
        {t("Cancel order")}
      </ConfirmButton>
    );
  }
  if (state !== "completed" || !mayUndo || items.every(({ kind }) => kind === "plan")) return null;
  return (
    <ConfirmButton
      needs="POST /v1/tenants/{tenant}/orders/{id}/cancel"
      title={t("Undo order {id}?", { id: reference })}
      message={t(
        "Its numbers, add-ons and desk phones are removed, and its one-time fees go back to the balance, " +
          "less the share of their invoice that is already credited.",
      )}
      success={t("Order undone")}
      onConfirm={() => cancel(true)}
    >
      {t("Undo order")}
    </ConfirmButton>
  );
}

export default function OrderPage() {
  const path = { tenant: useTenant(), id: useParam("id") };
  const query = useGet("/v1/tenants/{tenant}/orders/{id}", { path });
  const order = query.data;
  useGet("/v1/tenants/{tenant}/orders/{id}", { path, every: PENDING_POLL_MS, enabled: order?.state === "pending" });
  return (
    <Page
      width="narrow"
      title={order ? t("Order {id}", { id: order.reference }) : t("Order")}
      breadcrumbs={[{ label: t("Orders"), href: tenantPath(path.tenant, "orders") }]}
      badge={order && <OrderBadge order={order} />}
      actions={order && <Cancellation order={order} />}
    >
      <Loaded query={query}>{(data) => <Content order={data} />}</Loaded>
    </Page>
  );
}
