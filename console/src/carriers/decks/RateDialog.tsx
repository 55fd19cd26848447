import { api } from "../../api";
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
  const form = useForm({
    initial: rate ?? BLANK,
    validate: ({ prefix, increments, ...prices }) => ({
      prefix: /^\+\d{0,15}$/.test(prefix)
        ? others.some((other) => keyOf(other) === keyOf({ prefix, ...prices })) &&
          "This prefix already has a rate for these calls."
        : "Enter + and digits, such as +44.",
      origins: !!prices.origins?.some((origin) => !/^\+\d{1,15}$/.test(origin)) && "Enter prefixes such as +33.",
      increments: !/^\d+\/\d+$/.test(increments ?? "1/1") && "Enter two numbers of seconds, such as 60/1.",
      per_minute: badAmount(prices.per_minute),
      off_peak: badAmount(prices.off_peak),
      connect: badAmount(prices.connect),
      minimum: badAmount(prices.minimum),
    }),
    onSubmit: (edited) => save([...others, edited.barred ? { ...edited, per_minute: "0" } : edited]),
    success: "Rate saved",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={rate ? `Rate for ${rate.prefix}` : "Add rate"} size="lg" onClose={onClose}>
      <FieldRow>
        <TextField name="prefix" label="Prefix" required placeholder="+44" data-autofocus />
        <TextField name="name" label="Destination" placeholder="United Kingdom" />
        <MoneyField name="per_minute" label="Price per minute" required={!form.values.barred} currency={currency} />
        <TextField name="increments" label="Billing increments" placeholder="1/1" />
        <MoneyField name="off_peak" label="Off-peak price" placeholder="Same price" currency={currency} />
        <MoneyField name="connect" label="Connection fee" currency={currency} />
        <MoneyField name="minimum" label="Minimum charge" currency={currency} />
        <SelectField name="class" label="Number class" options={CLASS_OPTIONS} clearable placeholder="Automatic" />
        <SelectField name="jurisdiction" label="US jurisdiction" options={JURISDICTION_OPTIONS} clearable />
      </FieldRow>
      <PrefixesField name="origins" label="Origins" description="The rate applies to caller IDs that start so." />
      <SwitchField name="barred" label="Barred" description="Calls are refused, or LCR skips this deck's carrier." />
      {others.length < rates.length && (
        <ConfirmButton
          w="fit-content"
          title={`Delete the rate for ${rate?.prefix}?`}
          message="A shorter prefix then prices these numbers. Without one, they cannot be called."
          success="Rate deleted"
          onConfirm={() => save(others).then(onClose)}
        >
          Delete rate
        </ConfirmButton>
      )}
    </FormDialog>
  );
}
