import type { ReactElement } from "react";
import { t } from "../../i18n";
import { SwitchField } from "../../kit";
import { PhoneField } from "../../kit/form/PhoneField";

/** The settings that an extension's mailbox and a shared one have in common. `within` is their path in the form. */
export function AccessFields({ within = "" }: { within?: string }): ReactElement {
  return (
    <>
      <PhoneField
        name={`${within}reception`}
        label={t("Number for key 0")}
        description={t("Callers who press 0 during the greeting go there. Defaults to your internal number 0, if any.")}
      />
      <SwitchField
        name={`${within}remote_access`}
        label={t("Allow access from outside")}
        description={t(
          "Press * during the greeting, and enter the PIN. It must have 6 digits or more, without a pattern.",
        )}
      />
    </>
  );
}
