import { Alert } from "@mantine/core";
import { TriangleAlert } from "lucide-react";
import type { Schemas } from "../../api";
import { FieldRow, type FormErrors, TagsField, TextField } from "../../kit";
import type { Country } from "../countries";

type DialRules = Schemas["DialRules"];

export const rulesOf = ({ callingCode, international, national, emergency }: Country): DialRules => ({
  country: callingCode,
  international,
  national,
  emergency,
});

export function dialRuleErrors(rules: DialRules | null | undefined): FormErrors {
  if (!rules) return {};
  const prefixError = (prefix = "") => !/^\d{0,8}$/.test(prefix) && "Enter up to 8 digits.";
  const bad = rules.emergency?.find((number) => !/^\d{1,8}$/.test(number));
  return {
    "dial_rules.country": !/^\d{1,3}$/.test(rules.country ?? "") && "Enter 1 to 3 digits without a plus sign.",
    "dial_rules.international": prefixError(rules.international),
    "dial_rules.national": prefixError(rules.national),
    "dial_rules.emergency": bad !== undefined && `${bad} is not a number of 1 to 8 digits.`,
  };
}

export function EmergencyWarning() {
  return (
    <Alert color="yellow" role="status" icon={<TriangleAlert size={18} />}>
      Without dial rules, this customer cannot make emergency calls.
    </Alert>
  );
}

/** The `dial_rules` of the surrounding form. */
export function DialRuleFields() {
  return (
    <>
      <FieldRow columns={3}>
        <TextField name="dial_rules.country" label="Country code" leftSection="+" inputMode="numeric" required />
        <TextField name="dial_rules.international" label="International prefix" inputMode="numeric" />
        <TextField name="dial_rules.national" label="National prefix" inputMode="numeric" />
      </FieldRow>
      <TagsField
        name="dial_rules.emergency"
        label="Emergency numbers"
        description="They are free, and bypass all limits. Without any, the country's apply. Check local rules."
      />
    </>
  );
}
