import { Anchor, Checkbox, Stack, Text, Title } from "@mantine/core";
import { FieldRow, TextField, useField } from "../kit";
import { AddressFields } from "../kit/form/AddressFields";
import type { Offer } from "./visitor";

function TermsField({ url }: { url: string }) {
  const { value, error, onChange } = useField<boolean>("accepts_terms");
  const label = (
    <>
      I accept the{" "}
      <Anchor href={url} target="_blank" rel="noreferrer" inherit underline="always">
        terms of service
      </Anchor>
    </>
  );
  return (
    <Checkbox {...{ label, error }} checked={value ?? false} onChange={(event) => onChange(event.target.checked)} />
  );
}

export function DetailsFields({ offer }: { offer: Offer }) {
  return (
    <>
      <FieldRow>
        <TextField name="name" label="Your name" autoComplete="name" required />
        <TextField name="email" label="E-mail address" type="email" autoComplete="email" required />
      </FieldRow>
      <Stack gap={0} mt="xs">
        <Title order={2}>Your company</Title>
        <Text size="sm" c="dimmed">
          This address is printed on your invoices, and is the emergency address of your number.
        </Text>
      </Stack>
      <AddressFields name="address" required />
      <TextField name="vat_id" label="VAT ID" description="If you have one, start with its country code." />
      {offer.terms_url && <TermsField url={offer.terms_url} />}
    </>
  );
}
