import { Alert } from "@mantine/core";
import { type Schemas, useGet, useTenant } from "../../api";
import { ConferencePanel } from "../../desk/ConferencePanel";
import {
  FieldRow,
  Loaded,
  MultiPickerField,
  NumberField,
  SecretField,
  Section,
  SwitchField,
  TagsField,
} from "../../kit";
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
      members: (members < 2 || members > 500) && "Choose from 2 to 500.",
      pin: pinError(pin) || (Boolean(moderator_pin) && !pin && "A moderator PIN needs a participant PIN."),
      moderator_pin: pinError(moderator_pin),
    }),
    toBody: (values) => ({ ...values, calls: values.calls?.map(toNumber) }),
  });
  return (
    <RoutedForm type={CONFERENCE} form={form}>
      <Section title="Access">
        <FieldRow>
          <SecretField name="pin" label="Participant PIN" placeholder="No PIN" inputMode="numeric" />
          <SecretField name="moderator_pin" label="Moderator PIN" placeholder="No PIN" inputMode="numeric" />
          <MultiPickerField
            name="moderators"
            kind="extension"
            label="Moderators"
            description="These extensions need no PIN."
          />
          <NumberField name="members" label="Maximum participants" description="From 2 to 500." required />
        </FieldRow>
      </Section>
      <Section title="Audio">
        <SwitchField name="chimes" label="Play a tone when someone joins or leaves" />
        <SwitchField
          name="names"
          label="Announce names"
          description="Each participant records a name before joining."
        />
        <RecordSwitch label="Record the conference" />
      </Section>
      <Section title="Dial-out and paging">
        <TagsField
          name="calls"
          label="Dial-out list"
          description="These extensions and phone numbers are called when the first participant joins."
          placeholder="Add a number"
        />
        <SwitchField
          name="pages"
          label="Paging group"
          description="The phones on the dial-out list answer automatically, and hear only the caller."
        />
      </Section>
    </RoutedForm>
  );
}

export default function ConferencePage() {
  const [tenant, name] = [useTenant(), useSavedName()];
  const query = useGet("/v1/tenants/{tenant}/rooms/{key}", {
    path: { tenant, key: name ?? "" },
    enabled: Boolean(name),
  });
  const saved = (room: Room) => (
    <>
      {Array.isArray(room.pins_refused) && room.pins_refused.length > 0 && (
        <Alert color="yellow" title="Locked after too many wrong PINs">
          Callers cannot join with a PIN for up to 30 minutes. A new PIN ends the lockout.
        </Alert>
      )}
      <ConferencePanel tenant={tenant} room={room.name ?? ""} />
      <ConferenceForm room={room} />
    </>
  );
  return (
    <RoutedPage type={CONFERENCE}>
      {name ? <Loaded query={query}>{saved}</Loaded> : <ConferenceForm room={BLANK} />}
    </RoutedPage>
  );
}
