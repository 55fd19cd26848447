import { api } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, FieldRow, FormDialog, MoneyField, SelectField, SwitchField } from "../../kit";
import { TextField, useForm } from "../../kit";
import { badAmount } from "../checks";
import { PrefixesField } from "../fields";
import { CLASSES, type Deck, JURISDICTIONS, type Rate, keyOf } from "./rates";

const BLANK: Rate = { prefix: "", per_minute: "" };
const CLASS_OPTIONS = Object.entries(CLASSES).flatMap(([value, label]) => (value === "stream" ? [] : { value, label }));
const JURISDICTION_OPTIONS = Object.entries(JURISDICTIONS).map(([value, label]) => ({ value, label }));

interface Props {
  name: string;
  deck: Deck;
  /** The rate to edit. Saving a marked-up rate of the base deck overrides it. */
  rate?: Rate;
  onClose: () => void;
}

export function RateDialog({ name, deck, rate, onClose }: Props) {
  const { currency, rates = [] } = deck;
  const others = rates.filter((other) => !rate || keyOf(other) !== keyOf(rate));
  const save = (rates: Rate[]) => api.put("/v1/rate-decks/{key}", { path: { key: name }, body: { ...deck, rates } });
  const ratesWith = (edited: Rate) => [...others, edited.barred ? { ...edited, per_minute: "0" } : edited];
  const form = useForm({
    initial: rate ?? BLANK,
    validate: ({ prefix, increments, ...prices }) => ({
      prefix: /^\+\d{0,15}$/.test(prefix)
        ? others.some((other) => keyOf(other) === keyOf({ prefix, ...prices })) &&
          t("This prefix already has a rate for these calls.")
        : t("Enter + and digits, such as +44."),
      origins: !!prices.origins?.some((origin) => !/^\+\d{1,15}$/.test(origin)) && t("Enter prefixes such as +33."),
      increments: !/^\d+\/\d+$/.test(increments ?? "1/1") && t("Enter two numbers of seconds, such as 60/1."),
      per_minute: badAmount(prices.per_minute),
      off_peak: badAmount(prices.off_peak),
      connect: badAmount(prices.connect),
      minimum: badAmount(prices.minimum),
    }),
    onSubmit: (edited) => save(ratesWith(edited)),
    effect: (edited) => ({ url: `/v1/rate-decks/${name}`, body: { ...deck, rates: ratesWith(edited) } }),
    success: t("Rate saved"),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      form={form}
      title={rate ? t("Rate for {prefix}", { prefix: rate.prefix }) : t("Add rate")}
      size="lg"
      onClose={onClose}
    >
      <FieldRow>
        <TextField name="prefix" label={t("Prefix")} required placeholder="+44" data-autofocus />
        <TextField name="name" label={t("Destination")} placeholder={t("United Kingdom")} />
        <MoneyField
          name="per_minute"
          label={t("Price per minute")}
          required={!form.values.barred}
          currency={currency}
        />
        <TextField name="increments" label={t("Billing increments")} placeholder="1/1" />
        <MoneyField name="off_peak" label={t("Off-peak price")} placeholder={t("Same price")} currency={currency} />
        <MoneyField name="connect" label={t("Connection fee")} currency={currency} />
        <MoneyField name="minimum" label={t("Minimum charge")} currency={currency} />
        <SelectField
          name="class"
          label={t("Number class")}
          options={CLASS_OPTIONS}
          clearable
          placeholder={t("Automatic")}
        />
        <SelectField name="jurisdiction" label={t("US jurisdiction")} options={JURISDICTION_OPTIONS} clearable />
      </FieldRow>
      <PrefixesField
        name="origins"
        label={t("Origins")}
        description={t("The rate applies to caller IDs that start so.")}
      />
      <SwitchField
        name="barred"
        label={t("Barred")}
        description={t("Calls are refused, or LCR skips this deck's carrier.")}
      />
      {others.length < rates.length && (
        <ConfirmButton
          w="fit-content"
          title={t("Delete the rate for {prefix}?", { prefix: rate?.prefix })}
          message={t("A shorter prefix then prices these numbers. Without one, they cannot be called.")}
          success={t("Rate deleted")}
          onConfirm={() => save(others).then(onClose)}
        >
          {t("Delete rate")}
        </ConfirmButton>
      )}
    </FormDialog>
  );
}
