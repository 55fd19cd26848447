// The numbers that route to one destination.

import { Autocomplete, Button, Group, Text } from "@mantine/core";
import { useState } from "react";
import { api, useMay, useTenant } from "../../api";
import { t, uncapitalize } from "../../i18n";
import { FormDialog, Section, TextLink, formatPhone, tenantPath, useField, useForm } from "../../kit";
import { useNames } from "../../kit/names";
import { digitsError, toNumber } from "../names";
import { type Destination, describe, isDid, isSame, split } from "./destination";
import { NUMBER, numbersOf, refuseUsedNumber, useNumbers } from "./numbers";

function NumberChoice({ choices }: { choices: string[] }) {
  const label = t("Number");
  const { value = "", ...field } = useField<string>("number", { label, required: true });
  const description = t("Choose one of your numbers, or type a new internal number.");
  return <Autocomplete {...{ label, description, value }} {...field} required limit={50} data={choices} />;
}

function AssignDialog({ to, onClose }: { to: Destination; onClose: () => void }) {
  const tenant = useTenant();
  const numbers = useNumbers().data ?? [];
  const find = (typed?: string) => numbers.find(({ number }) => number === toNumber(typed));
  const form = useForm<{ number?: string }>({
    initial: {},
    validate: ({ number }) => ({
      number: !find(number) && (isDid(number) ? t("This is not one of your phone numbers.") : digitsError(number)),
    }),
    onSubmit: async ({ number }) => {
      const key = toNumber(number);
      if (!find(key)) await refuseUsedNumber(tenant, key);
      await api.put(NUMBER, { path: { tenant, key }, body: { to } });
    },
    success: t("Number assigned"),
    onSuccess: onClose,
  });
  const taken = find(form.values.number);
  const names = useNames();
  const current = taken && describe(tenant, taken.to);
  return (
    <FormDialog form={form} title={t("Assign a number")} submitLabel={t("Assign")} onClose={onClose}>
      <NumberChoice choices={numbers.filter((one) => !isSame(one.to, to)).map(({ number }) => formatPhone(number))} />
      {current && (
        <Text size="sm">
          {t("Its calls will come here, and not go to {noun} {key}.", {
            noun: uncapitalize(current.noun),
            key: names(split(taken?.to)[0], current.key),
          })}
        </Text>
      )}
    </FormDialog>
  );
}

export function NumbersSection({ to, empty = t("No number routes here yet.") }: { to: Destination; empty?: string }) {
  const tenant = useTenant();
  const { data } = useNumbers();
  const [isAssigning, setAssigning] = useState(false);
  const numbers = numbersOf(data, to);
  const assign = useMay()(`PUT ${NUMBER}`) && (
    <Button variant="default" size="xs" onClick={() => setAssigning(true)}>
      {t("Assign a number")}
    </Button>
  );
  const links = (
    <Group gap="md" component="span">
      {numbers.map((number) => (
        <TextLink key={number} href={tenantPath(tenant, "numbers", number)}>
          {formatPhone(number)}
        </TextLink>
      ))}
    </Group>
  );
  return (
    <Section title={t("Numbers")} description={data && numbers.length === 0 ? empty : links} actions={assign}>
      {isAssigning && <AssignDialog to={to} onClose={() => setAssigning(false)} />}
    </Section>
  );
}
