import { Modal, Radio, Stack, Text } from "@mantine/core";
import { api, useGet } from "../../api";
import { t } from "../../i18n";
import {
  FormDialog,
  Loaded,
  MoneyField,
  SwitchField,
  decimalsOf,
  formatAmount,
  tenantPath,
  useField,
  useForm,
  useNavigate,
} from "../../kit";
import { amountError, isPositive } from "../money";
import classes from "../shop.module.css";
import { type Invoice, PAYMENT_SETTINGS, type Payment, type Settings, cardLabel, follow } from "./payment";

interface Props {
  tenant: string;
  /** The invoice to pay. Without one, the payment is a top-up. */
  invoice?: Invoice;
  /** The suggested amount of a top-up. */
  atLeast?: number;
  /** The console path that shows the result. The default is the billing page. */
  returnTo?: string;
  onClose: () => void;
}

interface Values {
  amount?: string;
  card: string;
  save_card?: boolean;
}

const NEW_CARD = "new";

function CardChoice({ cards }: Pick<Settings, "cards">) {
  const { value, error, onChange } = useField<string>("card");
  const options = [...cards.map((card) => [card.id, cardLabel(card)]), [NEW_CARD, t("Another card")]];
  return (
    <Radio.Group label={t("Pay with")} {...{ value, error, onChange }}>
      <Stack gap="xs" mt={4}>
        {options.map(([id, label]) => (
          <Radio.Card key={id} value={id} className={classes.choice}>
            <Radio.Indicator size="xs" />
            <Text size="sm">{label}</Text>
          </Radio.Card>
        ))}
      </Stack>
    </Radio.Group>
  );
}

function PayForm(props: Props & { title: string; settings: Settings }) {
  const { tenant, invoice, atLeast, title, settings, onClose, returnTo = tenantPath(tenant, "billing") } = props;
  const { currency, minimum, step, cards } = settings;
  const navigate = useNavigate();
  const due = Number(invoice?.open ?? atLeast ?? 0);
  // Without the margin, an error of the division would add a step to an amount that is a multiple of it.
  const covering = Math.ceil(due / Number(step) - 1e-6) * Number(step);
  const suggested = due > 0 ? Math.max(covering, Number(minimum)).toFixed(decimalsOf(currency)) : undefined;
  const form = useForm<Values, Payment>({
    initial: { amount: suggested, card: cards[0]?.id ?? NEW_CARD },
    validate: ({ amount }) => ({ amount: amountError(amount, currency, { min: minimum }) }),
    onSubmit: ({ amount, card, save_card }) => {
      const method = card === NEW_CARD ? { save_card, return_url: location.origin + returnTo } : { card };
      const body = { amount, invoice: invoice?.number, ...method };
      return api.post("/v1/tenants/{tenant}/payments", { path: { tenant }, body });
    },
    onSuccess: (payment) => {
      follow(payment, returnTo, navigate);
      if (!payment.checkout_url) onClose();
    },
  });
  const { amount, card } = form.values;
  const sum = amount && !amountError(amount, currency) ? formatAmount(amount, currency) : "";
  const help = [
    invoice
      ? t("{amount} is unpaid.", { amount: formatAmount(invoice.open, currency) })
      : t("Unpaid invoices are settled first, and the rest is credit."),
    isPositive(minimum) && t("The minimum is {amount}.", { amount: formatAmount(minimum, currency) }),
  ];
  const submitLabel = card === NEW_CARD ? t("Continue to payment") : sum ? t("Pay {sum}", { sum }) : t("Pay");
  return (
    <FormDialog {...{ form, title, submitLabel, onClose }} worksWhenFrozen>
      <MoneyField
        name="amount"
        label={t("Amount")}
        currency={currency}
        description={help.filter(Boolean).join(" ")}
        required
        data-autofocus
      />
      {cards.length > 0 && <CardChoice cards={cards} />}
      {card === NEW_CARD && (
        <>
          <SwitchField
            name="save_card"
            label={t("Save the card")}
            description={settings.auto_pay && t("Unpaid invoices are collected from your default card.")}
          />
          <Text size="sm" c="dimmed">
            {t("You enter the card on the payment provider's secure page, and then return here.")}
          </Text>
        </>
      )}
    </FormDialog>
  );
}

/** Pays an invoice or tops the balance up, through Checkout or with a saved card. */
export function PayDialog(props: Props) {
  const query = useGet(PAYMENT_SETTINGS, { path: { tenant: props.tenant } });
  const title = props.invoice ? t("Pay invoice {number}", { number: props.invoice.number }) : t("Top up the balance");
  if (query.data) return <PayForm {...props} title={title} settings={query.data} />;
  return (
    <Modal opened title={title} onClose={props.onClose}>
      <Loaded query={query}>{() => null}</Loaded>
    </Modal>
  );
}
