import { Alert, Switch } from "@mantine/core";
import { TriangleAlert } from "lucide-react";
import { useState } from "react";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { FieldRow, type FormErrors, TagsField, TextField, useFormContext } from "../../kit";
import { getPath } from "../../kit/form/paths";
import type { Country } from "../countries";

type DialRules = Schemas["DialRules"];

const SERVICE_NUMBERS = "dial_rules.service_numbers";

/** The rules of a country, with the service numbers of the `former` rules. */
export function rulesOf(country: Country, former: DialRules | null | undefined): DialRules {
  const { callingCode, international, national, emergency } = country;
  return { country: callingCode, international, national, emergency, service_numbers: former?.service_numbers };
}

export function dialRuleErrors(rules: DialRules | null | undefined): FormErrors {
  if (!rules) return {};
  const prefixError = (prefix = "") => !/^\d{0,8}$/.test(prefix) && t("Enter up to 8 digits.");
  const bad = rules.emergency?.find((number) => !/^\d{1,8}$/.test(number));
  const badService = rules.service_numbers?.find((number) => !/^\d{2,6}$/.test(number));
  return {
    "dial_rules.country": !/^\d{1,3}$/.test(rules.country ?? "") && t("Enter 1 to 3 digits without a plus sign."),
    "dial_rules.international": prefixError(rules.international),
    "dial_rules.national": prefixError(rules.national),
    "dial_rules.emergency": bad !== undefined && t("{bad} is not a number of 1 to 8 digits.", { bad }),
    [SERVICE_NUMBERS]: badService !== undefined && t("{bad} is not a number of 2 to 6 digits.", { bad: badService }),
  };
}

export function EmergencyWarning() {
  return (
    <Alert color="yellow" role="status" icon={<TriangleAlert size={18} />}>
      {t("Without dial rules, this customer cannot make emergency calls.")}
    </Alert>
  );
}

/** An omitted list means the country's numbers, and an empty one means none. */
function ServiceNumbers() {
  const { values, set } = useFormContext();
  const own = getPath(values, SERVICE_NUMBERS) as DialRules["service_numbers"];
  const [former, setFormer] = useState<string[]>([]);
  const toggle = () => {
    if (own) setFormer(own);
    set(SERVICE_NUMBERS, own ? undefined : former);
  };
  return (
    <>
      <Switch
        label={t("Use the country's service numbers")}
        description={
          <>
            {t("These are public short numbers, such as helplines. Premium-rate ones are left out.")}{" "}
            {t("A customer with a fallback trunk gets none of them: turn this off and list those that it needs.")}
          </>
        }
        checked={!own}
        onChange={toggle}
      />
      {own && (
        <TagsField
          name={SERVICE_NUMBERS}
          label={t("Service numbers")}
          description={t("Only these reach the carrier, as dialled. With an empty list, crisis lines do not work.")}
        />
      )}
    </>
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
      <ServiceNumbers />
    </>
  );
}
