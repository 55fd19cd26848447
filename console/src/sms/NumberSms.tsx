import { t } from "../i18n";
import { MultiPickerField, Section, SwitchField } from "../kit";

/** The SMS settings in a DID's form, whose field `hasSms` stands for the presence of `sms`. */
export function NumberSms({ isOn }: { isOn: boolean }) {
  return (
    <Section title="SMS" description={t("Administrators and programs with an API token can read and send all SMS.")}>
      <SwitchField name="hasSms" label={t("Send and receive SMS")} />
      {isOn && (
        <MultiPickerField
          name="sms.extensions"
          kind="extension"
          label={t("Extensions")}
          description={t("They read and send this number's SMS in the chat and on their phones.")}
        />
      )}
    </Section>
  );
}
