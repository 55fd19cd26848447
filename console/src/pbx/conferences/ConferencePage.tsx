import { Alert } from "@mantine/core";
import { type Schemas, useGet, useTenant } from "../../api";
import { ConferencePanel } from "../../desk/ConferencePanel";
import { t } from "../../i18n";
import { FieldRow, Loaded, MultiPickerField, NumberField, SecretField, Section, SwitchField } from "../../kit";
import { PhoneListField } from "../../kit/form/PhoneField";
import { useUrlState } from "../../kit/hooks";
import { pinError } from "../fields";
import { toNumber } from "../names";
import { RecordSwitch } from "../RecordSwitch";
import { RoutedForm, RoutedPage, useRoutedForm, useSavedName } from "../routing/RoutedPage";
import { CONFERENCE } from "./conference";

type Room = Schemas["Room"];

const BLANK: Room = { members: 50, chimes: true };

function ConferenceForm({ room }: { room: Room }) {
  const form = useRoutedForm(CONFERENCE, {
    initial: { ...BLANK, ...room },
    validate: ({ pin, moderator_pin, members = 0 }) => ({
      members: (members < 2 || members > 500) && t("Choose from 2 to 500."),
      pin: pinError(pin) || (Boolean(moderator_pin) && !pin && t("A moderator PIN needs a participant PIN.")),
      moderator_pin: pinError(moderator_pin),
    }),
    toBody: (values) => ({ ...values, calls: values.calls?.map(toNumber) }),
  });
  return (
    <RoutedForm type={CONFERENCE} form={form}>
      <Section title={t("Access")}>
        <FieldRow>
          <SecretField name="pin" label={t("Participant PIN")} placeholder={t("No PIN")} inputMode="numeric" />
          <SecretField name="moderator_pin" label={t("Moderator PIN")} placeholder={t("No PIN")} inputMode="numeric" />
          <MultiPickerField
            name="moderators"
            kind="extension"
            label={t("Moderators")}
            description={t("These extensions need no PIN.")}
          />
          <NumberField name="members" label={t("Maximum participants")} description={t("From 2 to 500.")} required />
        </FieldRow>
      </Section>
      <Section title={t("Audio")}>
        <SwitchField name="chimes" label={t("Play a tone when someone joins or leaves")} />
        <SwitchField
          name="names"
          label={t("Announce names")}
          description={t("Each participant records a name before joining.")}
        />
        <RecordSwitch label={t("Record the conference")} />
      </Section>
      <Section title={t("Dial-out and paging")}>
        <PhoneListField
          name="calls"
          label={t("Dial-out list")}
          description={t("These extensions and phone numbers are called when the first participant joins.")}
          placeholder={t("Add a number")}
        />
        <SwitchField
          name="pages"
          label={t("Paging group")}
          description={t("The phones on the dial-out list answer automatically, and hear only the caller.")}
        />
      </Section>
    </RoutedForm>
  );
}

export default function ConferencePage() {
  const [tenant, name] = [useTenant(), useSavedName()];
  // The search's task "Create a paging group" links here.
  const blank = useUrlState("type")[0] === "paging" ? { ...BLANK, pages: true } : BLANK;
  const query = useGet("/v1/tenants/{tenant}/rooms/{key}", {
    path: { tenant, key: name ?? "" },
    enabled: Boolean(name),
  });
  const saved = (room: Room) => (
    <>
      {Array.isArray(room.pins_refused) && room.pins_refused.length > 0 && (
        <Alert color="yellow" title={t("Locked after too many wrong PINs")}>
          {t("Callers cannot join with a PIN for up to 30 minutes. A new PIN ends the lockout.")}
        </Alert>
      )}
      <ConferencePanel tenant={tenant} room={room.name ?? ""} />
      <ConferenceForm room={room} />
    </>
  );
  return (
    <RoutedPage type={CONFERENCE}>
      {name ? <Loaded query={query}>{saved}</Loaded> : <ConferenceForm room={blank} />}
    </RoutedPage>
  );
}
