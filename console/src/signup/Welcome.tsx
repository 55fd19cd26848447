// The last page of a sign-up, to which the gateway returns. It follows the first payment and the first order.

import { Button, Card, Loader, SimpleGrid, Stack, Text } from "@mantine/core";
import { CircleAlert, CreditCard, PhoneIncoming } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useGet, useSession, useTenant } from "../api";
import { t } from "../i18n";
import {
  EmptyState,
  LinkButton,
  Loaded,
  Page,
  StatusBadge,
  formatAmount,
  formatDateTime,
  formatPhone,
  tenantPath,
  useAction,
} from "../kit";
import { PageLink } from "../kit/links";
import { usePhone } from "../phone";
import { WELCOME_PATH } from "./visitor";

type Order = Schemas["OrderView"];
type Payment = Schemas["PaymentView"];

const POLL_MS = 1_000;

const NEXT_STEPS = [
  { page: "extensions", title: t("Add your team"), text: t("Give each colleague an extension.") },
  { page: "port-orders/new", title: t("Port your numbers"), text: t("Bring your existing numbers.") },
  { page: "shop", title: t("Visit the shop"), text: t("Order handsets and more numbers.") },
];

const numberOf = (order?: Order) => order?.items.find((item) => item.number)?.number;

const Waiting = ({ title, text }: { title: string; text: string }) => (
  <Stack align="center" gap={6} py={40} ta="center" role="status">
    <Loader mb={6} />
    <Text fw={600}>{title}</Text>
    <Text c="dimmed" size="sm">
      {text}
    </Text>
  </Stack>
);

/** Opens the payment's page again, or starts a new payment of the same amount if that page has closed. */
async function resume(tenant: string, { state, checkout_url: url, amount }: Payment) {
  const body = { amount, save_card: true, return_url: location.origin + WELCOME_PATH };
  const open =
    state === "pending"
      ? url
      : (await api.post("/v1/tenants/{tenant}/payments", { path: { tenant }, body })).checkout_url;
  if (open) location.assign(open);
}

function Unpaid({ order, payment }: { order: Order; payment: Payment }) {
  const tenant = useTenant();
  const pay = useAction(() => resume(tenant, payment));
  const [query] = useState(() => new URLSearchParams(location.search));
  const isSubmitted = query.get("payment") === payment.id && !query.has("checkout");
  if (payment.state === "pending" && isSubmitted) {
    return (
      <Waiting
        title={t("Confirming your payment")}
        text={t("This page continues as soon as your bank has answered.")}
      />
    );
  }
  if (payment.state === "pending" && !payment.checkout_url) {
    return <Waiting title={t("Preparing your payment")} text={t("Our payment provider has not answered yet.")} />;
  }
  const reserved = numberOf(order) ? formatPhone(numberOf(order)) : t("your order");
  return (
    <EmptyState
      icon={CreditCard}
      title={payment.state === "failed" ? t("Your payment failed") : t("Finish your payment")}
      description={t("{failure} We keep {reserved} for you until {time}.", {
        failure: payment.failure ?? "",
        reserved,
        time: formatDateTime(order.awaits_payment_until),
      })}
      action={
        <Button loading={pay.isPending} onClick={() => pay.run(undefined)}>
          {t("Pay {amount}", { amount: formatAmount(payment.amount, payment.currency) })}
        </Button>
      }
    />
  );
}

function Ended({ order }: { order: Order }) {
  const tenant = useTenant();
  const isFailed = order.state === "failed";
  return (
    <EmptyState
      icon={CircleAlert}
      title={isFailed ? t("We could not complete your order") : t("Your first order was cancelled")}
      description={
        order.failure
          ? t(
              "{failure}. It costs you nothing, and any payment stays in your account as credit. Choose your " +
                "plan and a number in the shop.",
              { failure: order.failure },
            )
          : t(
              "It costs you nothing, and any payment stays in your account as credit. Choose your plan and a " +
                "number in the shop.",
            )
      }
      action={
        <LinkButton href={tenantPath(tenant, "shop")}>
          {t("Open the shop")}
        </LinkButton>
      }
    />
  );
}

function Ready({ number }: { number?: string | null }) {
  const tenant = useTenant();
  const { available, phase } = usePhone();
  if (!number) {
    const choose = (
      <LinkButton href={tenantPath(tenant, "numbers", "buy")}>
        {t("Choose a number")}
      </LinkButton>
    );
    return (
      <EmptyState
        icon={PhoneIncoming}
        title={t("Your account is ready")}
        description={t("You need a number to receive calls.")}
        action={choose}
      />
    );
  }
  const isConnecting = phase === "connecting";
  return (
    <Stack align="center" gap="xs" py={40} ta="center" role="status">
      <Text fw={600}>{t("Your number is live")}</Text>
      <Text fz={{ base: 28, sm: 40 }} fw={700} lh={1.2}>
        {formatPhone(number)}
      </Text>
      <Text c="dimmed" size="sm">
        {t("Call it from your mobile. It rings here in your browser, on any page of this console.")}
      </Text>
      {available && (
        <StatusBadge tone={isConnecting ? "neutral" : "good"}>
          {isConnecting ? t("Your phone is connecting") : t("Your phone is ready")}
        </StatusBadge>
      )}
    </Stack>
  );
}

function Progress({ order, payment }: { order?: Order; payment?: Payment }) {
  if (!order || order.state === "completed") return <Ready number={numberOf(order)} />;
  if (order.state !== "pending") return <Ended order={order} />;
  if (order.awaits_payment_until && payment && payment.state !== "succeeded") return <Unpaid {...{ order, payment }} />;
  const note = order.items.find((item) => item.note)?.note;
  return <Waiting title={t("Activating your order")} text={note ?? t("You also get an e-mail when it is complete.")} />;
}

function NextSteps() {
  const tenant = useTenant();
  return (
    <SimpleGrid cols={{ base: 1, sm: 3 }}>
      {NEXT_STEPS.map(({ page, title, text }) => (
        <Card key={page} component={PageLink} href={`${tenantPath(tenant)}/${page}`}>
          <Text fw={600}>{title}</Text>
          <Text size="sm" c="dimmed">
            {text}
          </Text>
        </Card>
      ))}
    </SimpleGrid>
  );
}

export default function Welcome() {
  const { name } = useSession();
  const path = { tenant: useTenant() };
  const [isSettled, setSettled] = useState(false);
  const every = isSettled ? undefined : POLL_MS;
  const orders = useGet("/v1/tenants/{tenant}/orders", { path, every });
  const payments = useGet("/v1/tenants/{tenant}/payments", { path, every });
  // Lists start with the newest record.
  const order = orders.data?.items.at(-1);
  if (!isSettled && orders.data && order?.state !== "pending") setSettled(true);
  const payment = payments.data?.items.find(({ method }) => method === "checkout");
  return (
    <Page title={name ? t("Welcome, {name}", { name }) : t("Welcome")} width="narrow">
      <Card>
        <Loaded query={orders}>
          {() => <Loaded query={payments}>{() => <Progress {...{ order, payment }} />}</Loaded>}
        </Loaded>
      </Card>
      {isSettled && <NextSteps />}
    </Page>
  );
}
