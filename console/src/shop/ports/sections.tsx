// The sections of the port order form.

import { Button, Text } from "@mantine/core";
import { useAll, useSession, useTenant } from "../../api";
import { t } from "../../i18n";
import { FieldRow, SecretField, Section, SelectField, SwitchField, TextAreaField, TextField } from "../../kit";
import { formatPhone, useField } from "../../kit";
import { AddressFields } from "../../kit/form/AddressFields";
import { DestinationField } from "../../pbx/DestinationField";
import { BoundDestination } from "../../pbx/numbers/fields";
import type { Destination } from "../../pbx/routing/destination";
import { FileField } from "./FileField";
import { saveLetter } from "./letter";
import { type Port, REMAINING_NUMBERS, type Values, answerKey, isE164 } from "./portForm";

/** A longer list gets one destination. Each number's own can be set when it has moved. */
const ROUTED_SINGLY_MAX = 50;

function OwnDestination({ number, fallback }: { number: string; fallback?: Destination }) {
  const { value, ...field } = useField<Destination>(`destinations.${number}`);
  return <DestinationField tenant={useTenant()} label={formatPhone(number)} {...field} value={value ?? fallback} />;
}

interface NumbersProps {
  values: Values;
  numbers: string[];
  isIn: boolean;
  /** The order has been submitted, so its numbers cannot change. */
  isFixed: boolean;
}

export function NumbersSection({ values, numbers, isIn, isFixed }: NumbersProps) {
  const valid = numbers.filter(isE164);
  const canRouteEach = isIn && valid.length > 1 && valid.length <= ROUTED_SINGLY_MAX;
  const help =
    valid.length > 0
      ? t("{count, plural, one {# number} other {# numbers}} recognised.", { count: valid.length })
      : t("Type or paste them, one per line. Write a range as its first and last number, with a dash between them.");
  return (
    <Section
      title={t("1. Numbers")}
      description={isIn && t("They keep working at your current carrier until the cut-over.")}
    >
      {isFixed ? (
        <Text size="sm">{numbers.map(formatPhone).join(", ")}</Text>
      ) : (
        <TextAreaField name="numbers" label={t("Numbers to port")} description={help} required />
      )}
      {isIn && <BoundDestination />}
      {canRouteEach && <SwitchField name="routesEach" label={t("Choose a destination for each number")} />}
      {canRouteEach && values.routesEach && (
        <FieldRow>
          {valid.map((number) => (
            <OwnDestination key={number} number={number} fallback={values.to} />
          ))}
        </FieldRow>
      )}
      <FieldRow>
        <TextField
          name="requested"
          type="date"
          label={t("Preferred date")}
          description={t("Leave it empty for the earliest date.")}
        />
        {useSession().role === "operator" && isIn && !isFixed && <SupplierField />}
      </FieldRow>
    </Section>
  );
}

function SupplierField() {
  const suppliers = useAll("/v1/number-suppliers", { live: false }).data ?? [];
  const options = suppliers.map(({ name = "" }) => ({ value: name, label: name }));
  return (
    <SelectField
      name="supplier"
      label={t("Supplier")}
      placeholder={t("The first that serves the numbers")}
      options={options}
      clearable
    />
  );
}

function ScopeFields({ keepsNumbers }: { keepsNumbers: boolean }) {
  return (
    <FieldRow>
      <TextField
        name="holder.billing_number"
        label={t("Billing number")}
        description={t("The main number on your bill. Leave it empty if it is the first of your list.")}
      />
      <SelectField
        name="holder.remaining_numbers"
        label={t("Other numbers of this account")}
        placeholder={REMAINING_NUMBERS.none}
        options={Object.entries(REMAINING_NUMBERS).map(([value, label]) => ({ value, label }))}
      />
      {keepsNumbers && (
        <TextField
          name="holder.new_billing_number"
          label={t("New billing number")}
          description={t("If the billing number moves, name one of the numbers that stay.")}
        />
      )}
    </FieldRow>
  );
}

export function RequirementsSection({ port: { requirements, holder } }: { port: Port }) {
  if (requirements.length === 0) return null;
  return (
    <Section title={t("Regulatory information")} description={t("The carrier needs it to port your numbers.")}>
      {requirements.map((one) => {
        const props = { label: one.name, description: one.description, required: false };
        return one.document ? (
          <FileField key={one.id} name={`files.${answerKey(one)}`} stored={holder.answers?.[one.id]} {...props} />
        ) : (
          <TextField key={one.id} name={`answers.${answerKey(one)}`} {...props} />
        );
      })}
    </Section>
  );
}

interface CarrierProps {
  isIn: boolean;
  hasPin?: boolean;
  /** Some numbers stay with the losing carrier. */
  keepsNumbers: boolean;
}

export function CarrierSection({ isIn, hasPin, keepsNumbers }: CarrierProps) {
  const pinHelp = hasPin
    ? t("Leave it empty to keep the stored PIN.")
    : t("Some carriers issue a PIN or PAC on request.");
  return (
    <Section title={isIn ? t("2. Current carrier") : t("2. Gaining carrier")}>
      <FieldRow>
        <TextField name="holder.carrier" label={t("Carrier")} />
        {isIn && (
          <TextField name="holder.account_number" label={t("Account number")} description={t("It is on your bill.")} />
        )}
        {isIn && <SecretField name="holder.pin" label={t("Port-out PIN")} description={pinHelp} />}
      </FieldRow>
      {isIn && <ScopeFields keepsNumbers={keepsNumbers} />}
    </Section>
  );
}

export function HolderSection() {
  return (
    <Section
      title={t("3. Account holder")}
      description={t("Copy the name and service address exactly from your bill, or the carrier objects.")}
    >
      <AddressFields name="holder.address" required />
      <FieldRow>
        <TextField
          name="holder.contact"
          label={t("Authorised person")}
          description={t("The person who signs the LOA.")}
          required
        />
        <TextField
          name="holder.email"
          type="email"
          label={t("E-mail address")}
          description={t("It gets a mail on each change.")}
        />
      </FieldRow>
    </Section>
  );
}

export function DocumentsSection(props: { port?: Port; values: Values; numbers: string[] }) {
  const { port, values, numbers } = props;
  const file = (name: "loa" | "bill") => {
    const stored = port?.documents.find(({ kind }) => kind === name)?.name;
    return { name, stored, required: !stored && !values.isDraft };
  };
  const letter = (
    <Button size="xs" variant="default" onClick={() => saveLetter(values.holder, numbers)}>
      {t("Download a letter to sign")}
    </Button>
  );
  return (
    <Section
      title={t("4. Documents")}
      description={t("Upload PDF, PNG or JPEG files of up to 10 MB.")}
      actions={letter}
    >
      <FieldRow>
        <FileField
          {...file("loa")}
          label={t("Signed LOA")}
          description={t("The letter of authorisation names the holder and the numbers, and permits the port.")}
        />
        <FileField
          {...file("bill")}
          label={t("Recent bill")}
          description={t("A bill of your current carrier that shows the holder.")}
        />
      </FieldRow>
      <Text size="sm" c="dimmed">
        {t("Do not cancel your current contract before the port is complete, or you may lose the numbers.")}
      </Text>
    </Section>
  );
}
