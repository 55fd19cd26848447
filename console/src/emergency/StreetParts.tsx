// The street of a location in parts, which carriers get with an emergency call in place of the street line.

import { Accordion, Button, Checkbox, Stack, Text } from "@mantine/core";
import { useRef, useState } from "react";
import type { Schemas } from "../api";
import { t } from "../i18n";
import { FieldRow, type FormErrors, type FormState, TextField, useField } from "../kit";
import { StreetGuess } from "./StreetGuess";

type Location = Schemas["Location"];

/** The streets for which the user has confirmed the parts, and from which they were copied. Neither is sent. */
export type LocationValues = Location & { confirmedStreet?: string; copiedStreet?: string };

/** The second line counts, because the parts have the floor and the unit. */
const streetOf = ({ address }: Location) => [address?.street, address?.street_2].join("\n");
const hasParts = ({ street_parts }: Location) => Object.values(street_parts ?? {}).some(Boolean);

function mayBeStale(values: LocationValues, saved?: Location): boolean {
  if (!hasParts(values)) return false;
  if (values.copiedStreet !== undefined) return values.copiedStreet !== values.address?.street;
  return saved !== undefined && hasParts(saved) && streetOf(values) !== streetOf(saved);
}

export function streetPartErrors(values: LocationValues, saved?: Location): FormErrors {
  const { road = "", house_number = "" } = values.street_parts ?? {};
  const isUnconfirmed = mayBeStale(values, saved) && values.confirmedStreet !== streetOf(values);
  return {
    "street_parts.road": hasParts(values) && !road.trim() && t("{label} is required.", { label: t("Street name") }),
    "street_parts.house_number": /\D/.test(house_number) && t("Enter only digits. The rest is the number suffix."),
    confirmedStreet: isUnconfirmed && t("The street has changed. Correct and confirm its parts, or remove them."),
  };
}

function Confirmation({ street }: { street: string }) {
  const { value, error, onChange } = useField<string>("confirmedStreet");
  return (
    <Checkbox
      label={t("These parts match the changed street.")}
      error={error}
      aria-invalid={Boolean(error)}
      checked={value === street}
      onChange={(event) => onChange(event.currentTarget.checked ? street : undefined)}
    />
  );
}

export function StreetPartsFields({ form, saved }: { form: FormState<LocationValues>; saved?: Location }) {
  const { values, errors } = form;
  const [isOpen, setOpen] = useState(false);
  const needsConfirmation = mayBeStale(values, saved);
  const hasError = Object.keys(errors).some((path) => path.startsWith("street_parts"));
  if (!isOpen && (needsConfirmation || hasError)) setOpen(true);
  const control = useRef<HTMLButtonElement>(null);
  const street = values.address?.street ?? "";
  const copy = (parts: Schemas["StreetParts"]): void => {
    form.set("street_parts", parts);
    form.set("copiedStreet", street);
    setOpen(true);
    // The button that has the focus disappears.
    control.current?.focus();
  };
  return (
    <>
      <Accordion variant="contained" value={isOpen ? "parts" : null} onChange={(value) => setOpen(value !== null)}>
        <Accordion.Item value="parts">
          <Accordion.Control ref={control} fz="sm">
            {hasParts(values) ? t("Street in parts (in use)") : t("Street in parts (optional)")}
          </Accordion.Control>
          <Accordion.Panel>
            <Stack>
              <Text size="sm" c="dimmed">
                {t("Carriers get these parts with an emergency call. Without them, Tandem splits the street itself.")}
              </Text>
              <FieldRow>
                <TextField name="street_parts.house_number" label={t("House number")} inputMode="numeric" />
                <TextField name="street_parts.house_suffix" label={t("Number suffix")} />
                <TextField name="street_parts.road" label={t("Street name")} />
                <TextField name="street_parts.road_type" label={t("Street type")} />
                <TextField name="street_parts.direction_before" label={t("Direction before the name")} />
                <TextField name="street_parts.direction_after" label={t("Direction after the name")} />
                <TextField name="street_parts.floor" label={t("Floor")} />
                <TextField name="street_parts.unit" label={t("Flat or suite")} />
              </FieldRow>
              {needsConfirmation && <Confirmation street={streetOf(values)} />}
              {hasParts(values) && (
                <Button size="xs" variant="default" mr="auto" onClick={() => form.set("street_parts", {})}>
                  {t("Remove the parts")}
                </Button>
              )}
            </Stack>
          </Accordion.Panel>
        </Accordion.Item>
      </Accordion>
      {!hasParts(values) && street.trim() && <StreetGuess street={street} onCopy={copy} />}
    </>
  );
}
