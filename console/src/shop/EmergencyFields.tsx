import { t } from "../i18n";
import { SwitchField, useField } from "../kit";
import { AddressFields } from "../kit/form/AddressFields";

export const EMERGENCY_HELP = t(
  "For emergency calls that present this number from a phone without a location. Emergency " +
    "services can look the address up only after it is registered with the carrier.",
);

/** The `emergency_address` of the surrounding form. Its `hasAddress` says whether the number has one. */
export function EmergencyFields({ required }: { required?: boolean }) {
  const hasAddress = useField<boolean>("hasAddress").value;
  return (
    <>
      {!required && <SwitchField name="hasAddress" label={t("This number has an emergency address")} />}
      {(required || hasAddress) && <AddressFields name="emergency_address" required />}
    </>
  );
}
