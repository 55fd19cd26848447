import { Button, Group } from "@mantine/core";
import { CreditCard, Plus } from "lucide-react";
import { type Schemas, api, useTenant } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, EmptyState, FieldRow, Form, MoneyField, Section, SimpleTable, StatusBadge } from "../../kit";
import { SwitchField, tenantPath, useAction, useForm, useNavigate, useNow } from "../../kit";
import { May } from "../../kit/rights";
import { amountError } from "../money";
import { DirectDebit } from "./DirectDebit";
import { PAYMENT_SETTINGS, type Settings, cardLabel, follow } from "./payment";

type Card = Schemas["Card"];

function CardActions({ card, settings: { cards, auto_top_up, mandate } }: { card: Card; settings: Settings }) {
  const tenant = useTenant();
  const body = { auto_top_up, default_card: card.id };
  const prefer = useAction(() => api.put(PAYMENT_SETTINGS, { path: { tenant }, body }), {
    success: t("Default card changed"),
  });
  const withoutCard = mandate?.usable ? t("Automatic top-ups need a saved card.") : t("Automatic payments stop.");
  return (
    <Group gap="xs" justify="flex-end">
      {card.id !== cards[0]?.id && (
        <May to={`PUT ${PAYMENT_SETTINGS}`}>
          <Button size="xs" variant="default" loading={prefer.isPending} onClick={() => prefer.run()}>
            {t("Make default")}
          </Button>
        </May>
      )}
      <ConfirmButton
        needs="DELETE /v1/tenants/{tenant}/cards/{id}"
        size="xs"
        aria-label={t("Remove {card}", { card: cardLabel(card) })}
        title={t("Remove {card}?", { card: cardLabel(card) })}
        message={cards.length > 1 ? t("Automatic payments use your remaining default card.") : withoutCard}
        success={t("Card removed")}
        onConfirm={() => api.delete("/v1/tenants/{tenant}/cards/{id}", { path: { tenant, id: card.id } })}
      >
        {t("Remove")}
      </ConfirmButton>
    </Group>
  );
}

function Cards({ settings }: { settings: Settings }) {
  const [tenant, navigate, now] = [useTenant(), useNavigate(), useNow(60_000)];
  const returnTo = `${tenantPath(tenant, "billing")}?tab=methods`;
  const body = { return_url: location.origin + returnTo };
  const adding = useAction(async () =>
    follow(await api.post("/v1/tenants/{tenant}/cards", { path: { tenant }, body }), returnTo, navigate),
  );
  const add = (
    <May to="POST /v1/tenants/{tenant}/cards">
      <Button
        variant="default"
        leftSection={<Plus size={16} />}
        loading={adding.isPending}
        onClick={() => adding.run()}
      >
        {t("Add card")}
      </Button>
    </May>
  );
  const name = (card: Card) => (
    <Group gap="xs">
      {cardLabel(card)}
      {card.id === settings.cards[0]?.id && <StatusBadge tone="info">{t("Default")}</StatusBadge>}
      {new Date(card.expiry_year, card.expiry_month).getTime() < now && (
        <StatusBadge tone="bad">{t("Expired")}</StatusBadge>
      )}
    </Group>
  );
  return (
    <Section
      title={t("Saved cards")}
      description={t("Only the payment provider stores the card numbers.")}
      actions={add}
    >
      <SimpleTable
        label={t("Saved cards")}
        rows={settings.cards}
        rowKey={({ id }) => id}
        columns={[
          { header: t("Card"), cell: name },
          { header: t("Expires"), cell: (card) => `${String(card.expiry_month).padStart(2, "0")}/${card.expiry_year}` },
          { header: "", cell: (card) => <CardActions card={card} settings={settings} /> },
        ]}
        empty={{
          icon: CreditCard,
          title: t("No saved cards"),
          description: settings.mandate?.usable
            ? t("Automatic top-ups need a saved card.")
            : t("Automatic payments need a saved card."),
        }}
      />
    </Section>
  );
}

function topUpErrors({ below, amount, daily_limit }: Partial<Schemas["AutoTopUp"]>, { currency, minimum }: Settings) {
  const amountFault = amountError(amount, currency, { min: minimum });
  return {
    "auto_top_up.below": !!below && !/^-?\d+(\.\d{1,6})?$/.test(below) && t("Enter an amount, such as 5."),
    "auto_top_up.amount": amountFault,
    "auto_top_up.daily_limit": amountError(daily_limit, currency, { min: amountFault ? undefined : amount }),
  };
}

function AutomaticPayments({ settings }: { settings: Settings }) {
  const { currency, auto_pay, auto_top_up, cards, mandate } = settings;
  const tenant = useTenant();
  const form = useForm({
    initial: { auto_pay, auto_top_up, topsUp: Boolean(auto_top_up) },
    validate: (values) => (values.topsUp ? topUpErrors(values.auto_top_up ?? {}, settings) : {}),
    onSubmit: ({ topsUp, ...body }) =>
      api.put(PAYMENT_SETTINGS, { path: { tenant }, body: { ...body, auto_top_up: topsUp ? body.auto_top_up : null } }),
    success: t("Automatic payments saved"),
  });
  const byCard = cards[0]
    ? t("They use your {cards}.", { cards: cardLabel(cards[0]) })
    : t("They start when you have saved a card.");
  const description = mandate?.usable ? t("Invoices are paid by direct debit, and top-ups by card.") : byCard;
  const amount = (name: string) => ({ name: `auto_top_up.${name}`, currency, required: true });
  return (
    <Form needs={`PUT ${PAYMENT_SETTINGS}`} form={form} worksWhenFrozen>
      <Section title={t("Automatic payments")} description={description}>
        <SwitchField
          name="auto_pay"
          label={t("Pay invoices automatically")}
          description={t("The unpaid part of each invoice is collected.")}
        />
        <SwitchField
          name="topsUp"
          label={t("Top up automatically")}
          description={t("Calls do not stop for lack of credit.")}
        />
        {form.values.topsUp && (
          <FieldRow columns={3}>
            <MoneyField {...amount("below")} label={t("When the balance is below")} />
            <MoneyField {...amount("amount")} label={t("Top up by")} />
            <MoneyField
              {...amount("daily_limit")}
              label={t("Daily limit")}
              description={t("The most that is charged in 24 hours.")}
            />
          </FieldRow>
        )}
      </Section>
    </Form>
  );
}

export function PaymentMethods({ settings }: { settings: Settings }) {
  const hasDebits = Boolean(settings.mandate ?? settings.debit_scheme) || settings.signed_mandates;
  if (!settings.available && hasDebits) return <DirectDebit settings={settings} />;
  if (!settings.available) {
    return (
      <Section>
        <EmptyState
          icon={CreditCard}
          title={t("Card payments are not available")}
          description={t("This account is paid by bank transfer, or as agreed with the provider.")}
        />
      </Section>
    );
  }
  return (
    <>
      <Cards settings={settings} />
      {hasDebits && <DirectDebit settings={settings} />}
      <AutomaticPayments settings={settings} />
    </>
  );
}
