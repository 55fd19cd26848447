import { Button } from "@mantine/core";
import { MessageSquare, Plus } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useAllows } from "../api";
import { badAmount } from "../carriers/checks";
import { t } from "../i18n";
import { ConfirmButton, FieldRow, FormDialog, MoneyField, Section, SimpleTable } from "../kit";
import { TextField, formatMoney, useForm } from "../kit";

type Price = Schemas["SmsRate"];

interface Props {
  name: string;
  deck: Schemas["RateDeck"];
}

const without = ({ deck }: Props, price?: Price) => (deck.sms ?? []).filter(({ prefix }) => prefix !== price?.prefix);
const save = ({ name, deck }: Props, sms: Price[]) =>
  api.put("/v1/rate-decks/{key}", { path: { key: name }, body: { ...deck, sms } });

function PriceDialog({ price, onClose, ...props }: Props & { price?: Price; onClose: () => void }) {
  const others = without(props, price);
  const form = useForm({
    initial: price ?? { prefix: "", per_part: "" },
    validate: ({ prefix, per_part }) => ({
      prefix: /^\+\d{0,15}$/.test(prefix)
        ? others.some((other) => other.prefix === prefix) && t("This prefix already has a price.")
        : t("Enter + and digits, such as +447."),
      per_part: badAmount(per_part),
    }),
    onSubmit: (edited) => save(props, [...others, edited]),
    success: t("SMS price saved"),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      form={form}
      title={price ? t("SMS price for {prefix}", { prefix: price.prefix }) : t("Add SMS price")}
      onClose={onClose}
    >
      <FieldRow>
        <TextField name="prefix" label={t("Prefix")} required placeholder="+447" data-autofocus />
        <MoneyField name="per_part" label={t("Price per part")} required currency={props.deck.currency} />
      </FieldRow>
    </FormDialog>
  );
}

/** The SMS prices of a rate deck. */
export function SmsPrices(props: Props) {
  const { sms, currency, markup } = props.deck;
  const [editing, setEditing] = useState<{ price?: Price }>();
  const mayEdit = useAllows("PUT /v1/rate-decks/{key}");
  const add = mayEdit && (
    <Button leftSection={<Plus size={16} />} onClick={() => setEditing({})}>
      {t("Add SMS price")}
    </Button>
  );
  const remove = (price: Price) => (
    <ConfirmButton
      size="xs"
      title={t("Delete the SMS price for {prefix}?", { prefix: price.prefix })}
      message={t("A shorter prefix then prices these numbers. Without one, customers cannot send SMS to them.")}
      success={t("SMS price deleted")}
      onConfirm={() => save(props, without(props, price))}
    >
      {t("Delete")}
    </ConfirmButton>
  );
  const base = markup ? ` ${t("Other numbers have the SMS prices of {on}, plus the markup.", { on: markup.on })}` : "";
  return (
    <Section
      title={t("SMS prices")}
      description={t("The longest matching prefix applies.{base}", { base })}
      actions={add}
    >
      <SimpleTable
        rows={sms ?? []}
        label={t("SMS prices")}
        rowKey={(price) => price.prefix}
        onRowClick={mayEdit ? (price) => setEditing({ price }) : undefined}
        columns={[
          { header: t("Prefix"), cell: ({ prefix }) => (prefix === "+" ? t("All numbers") : prefix) },
          { header: t("Price per part"), align: "right", cell: (price) => formatMoney(price.per_part, currency, 6) },
          mayEdit && { header: "", cell: remove },
        ]}
        empty={{
          icon: MessageSquare,
          title: t("No SMS prices yet"),
          description: t("Customers on this deck can send SMS only to numbers that have a price."),
        }}
      />
      {editing && <PriceDialog {...props} price={editing.price} onClose={() => setEditing(undefined)} />}
    </Section>
  );
}
