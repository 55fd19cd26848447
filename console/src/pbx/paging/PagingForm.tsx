import type { ReactNode } from "react";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { FieldRow, MultiPickerField, SecretField, Section, SwitchField } from "../../kit";
import { pinError } from "../fields";
import { RecordSwitch } from "../RecordSwitch";
import { BoundGreeting } from "../routing/BranchFields";
import { RoutedForm, useRoutedForm } from "../routing/RoutedPage";
import { PAGING_GROUP } from "./pagingGroup";

export function PagingForm({ room }: { room: Schemas["Room"] }): ReactNode {
  const form = useRoutedForm(PAGING_GROUP, {
    initial: { ...room, hasMessage: Boolean(room.plays) },
    validate: ({ pin }) => ({ pin: pinError(pin) }),
    toBody: ({ calls = [], members = 2, hasMessage, ...values }) => ({
      ...values,
      calls,
      pages: true,
      // The API keeps an omitted recording, and removes an empty one.
      plays: hasMessage ? values.plays : room.plays && "",
      // The room must admit the caller and each member.
      members: Math.max(members, calls.length + 1),
      // The server takes a moderator PIN only with a PIN.
      moderator_pin: values.pin ? values.moderator_pin : undefined,
    }),
  });
  return (
    <RoutedForm type={PAGING_GROUP} form={form}>
      <Section>
        <MultiPickerField
          name="calls"
          kind="extension"
          label={t("Members")}
          description={t("The members' phones answer automatically, and hear only the caller.")}
          placeholder={t("Add an extension")}
          required
        />
        <RecordSwitch label={t("Record calls")} />
      </Section>
      <Section title={t("When somebody dials the group")}>
        <SwitchField
          name="hasMessage"
          label={t("Play a recorded message")}
          description={t("The phones play it in place of the caller's voice, as for a lockdown or an evacuation.")}
        />
        {form.values.hasMessage && (
          <BoundGreeting
            name="plays"
            label={t("Message")}
            description={t("Choose a chime or a message, or upload or record one with +.")}
            required
            isOwnOnly
          />
        )}
        <SwitchField
          name="emergency"
          label={t("Emergency page")}
          description={t("It passes do not disturb, ends other pages, and also rings phones that are in a call.")}
        />
      </Section>
      <Section title={t("Access")} description={t("Without a PIN, anyone who reaches the number can page.")}>
        <FieldRow>
          <SecretField name="pin" label="PIN" placeholder={t("No PIN")} inputMode="numeric" />
          <MultiPickerField name="moderators" kind="extension" label={t("Extensions that need no PIN")} />
        </FieldRow>
      </Section>
    </RoutedForm>
  );
}
