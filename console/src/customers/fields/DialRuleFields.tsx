import { Alert } from "@mantine/core";
import { TriangleAlert } from "lucide-react";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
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
  const prefixError = (prefix = "") => !/^\d{0,8}$/.test(prefix) && t("Enter up to 8 digits.");
  const bad = rules.emergency?.find((number) => !/^\d{1,8}$/.test(number));
  return {
    "dial_rules.country": !/^\d{1,3}$/.test(rules.country ?? "") && t("Enter 1 to 3 digits without a plus sign."),
    "dial_rules.international": prefixError(rules.international),
    "dial_rules.national": prefixError(rules.national),
    "dial_rules.emergency": bad !== undefined && t("{bad} is not a number of 1 to 8 digits.", { bad }),
  };
}

export function EmergencyWarning() {
  return (
    <Alert color="yellow" role="status" icon={<TriangleAlert size={18} />}>
      {t("Without dial rules, this customer cannot make emergency calls.")}
    </Alert>
  );
}

/** The `dial_rules` of the surrounding form. */
export function DialRuleFields() {
  return (
    <>
      <FieldRow columns={3}>
        <TextField name="dial_rules.country" label={t("Country code")} leftSection="+" inputMode="numeric" required />
        <TextField name="dial_rules.international" label={t("International prefix")} inputMode="numeric" />
        <TextField name="dial_rules.national" label={t("National prefix")} inputMode="numeric" />
      </FieldRow>
      <TagsField
        name="dial_rules.emergency"
        label={t("Emergency numbers")}
        description={t("They are free, and bypass all limits. Without any, the country's apply. Check local rules.")}
      />
    </>
  );
}
