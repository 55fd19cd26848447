import { Button } from "@mantine/core";
import { MessageSquare, Plus } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useAllows } from "../api";
import { badAmount } from "../carriers/checks";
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
        ? others.some((other) => other.prefix === prefix) && "This prefix already has a price."
        : "Enter + and digits, such as +447.",
      per_part: badAmount(per_part),
    }),
    onSubmit: (edited) => save(props, [...others, edited]),
    success: "SMS price saved",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={price ? `SMS price for ${price.prefix}` : "Add SMS price"} onClose={onClose}>
      <FieldRow>
        <TextField name="prefix" label="Prefix" required placeholder="+447" data-autofocus />
        <MoneyField name="per_part" label="Price per part" required currency={props.deck.currency} />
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
      Add SMS price
    </Button>
  );
  const remove = (price: Price) => (
    <ConfirmButton
      size="xs"
      title={`Delete the SMS price for ${price.prefix}?`}
      message="A shorter prefix then prices these numbers. Without one, customers cannot send SMS to them."
      success="SMS price deleted"
      onConfirm={() => save(props, without(props, price))}
    >
      Delete
    </ConfirmButton>
  );
  const base = markup ? ` Other numbers have the SMS prices of ${markup.on}, plus the markup.` : "";
  return (
    <Section title="SMS prices" description={`The longest matching prefix applies.${base}`} actions={add}>
      <SimpleTable
        rows={sms ?? []}
        label="SMS prices"
        rowKey={(price) => price.prefix}
        onRowClick={mayEdit ? (price) => setEditing({ price }) : undefined}
        columns={[
          { header: "Prefix", cell: ({ prefix }) => (prefix === "+" ? "All numbers" : prefix) },
          { header: "Price per part", align: "right", cell: (price) => formatMoney(price.per_part, currency, 6) },
          mayEdit && { header: "", cell: remove },
        ]}
        empty={{
          icon: MessageSquare,
          title: "No SMS prices yet",
          description: "Customers on this deck can send SMS only to numbers that have a price.",
        }}
      />
      {editing && <PriceDialog {...props} price={editing.price} onClose={() => setEditing(undefined)} />}
    </Section>
  );
}
