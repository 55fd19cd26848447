import { type Schemas, useTenant } from "../../api";
import { ConferencePanel } from "../../desk/ConferencePanel";
import { t } from "../../i18n";
import { FieldRow, MultiPickerField, NumberField, SecretField, Section, SwitchField } from "../../kit";
import { PhoneListField } from "../../kit/form/PhoneField";
import { pinError } from "../fields";
import { toNumber } from "../names";
import { RecordSwitch } from "../RecordSwitch";
import { RoutedForm, useRoutedForm } from "../routing/RoutedPage";
import { CONFERENCE } from "./conference";
import { RoomPage } from "./RoomPage";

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
      <Section title={t("Dial-out")}>
        <PhoneListField
          name="calls"
          label={t("Dial-out list")}
          description={t("These extensions and phone numbers are called when the first participant joins.")}
          placeholder={t("Add a number")}
        />
      </Section>
    </RoutedForm>
  );
}

export default function ConferencePage() {
  const tenant = useTenant();
  return (
    <RoomPage type={CONFERENCE} blank={BLANK}>
      {(room) => (
        <>
          {room.name && <ConferencePanel tenant={tenant} room={room.name} />}
          <ConferenceForm room={room} />
        </>
      )}
    </RoomPage>
  );
}
