import type { ReactNode } from "react";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { FieldRow, MultiPickerField, SecretField, Section } from "../../kit";
import { pinError } from "../fields";
import { RecordSwitch } from "../RecordSwitch";
import { RoutedForm, useRoutedForm } from "../routing/RoutedPage";
import { PAGING_GROUP } from "./pagingGroup";

export function PagingForm({ room }: { room: Schemas["Room"] }): ReactNode {
  const form = useRoutedForm(PAGING_GROUP, {
    initial: room,
    validate: ({ pin }) => ({ pin: pinError(pin) }),
    toBody: ({ calls = [], members = 2, ...values }) => ({
      ...values,
      calls,
      pages: true,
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
      <Section title={t("Access")} description={t("Without a PIN, anyone who reaches the number can page.")}>
        <FieldRow>
          <SecretField name="pin" label="PIN" placeholder={t("No PIN")} inputMode="numeric" />
          <MultiPickerField name="moderators" kind="extension" label={t("Extensions that need no PIN")} />
        </FieldRow>
      </Section>
    </RoutedForm>
  );
}
