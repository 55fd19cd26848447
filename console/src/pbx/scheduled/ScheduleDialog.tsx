import { api, randomHex, useTenant } from "../../api";
import { t } from "../../i18n";
import { FieldRow, FormDialog, PickerField, SelectField, SwitchField, TextField, useForm } from "../../kit";
import { PhoneField } from "../../kit/form/PhoneField";
import { timesError } from "../calendar/calendar";
import { CalendarField } from "../calendar/CalendarField";
import { toOptions } from "../fields";
import { phoneNumberError, toNumber } from "../names";
import { BoundGreeting } from "../routing/BranchFields";
import { useExtensionNames } from "../useExtensionLabel";
import { PURPOSES, SCHEDULED_CALL, type ScheduledCall, fromValues, toValues } from "./scheduledCall";

const TARGETS = {
  wake_up: null,
  play: <BoundGreeting key="play" name="targets.play" label={t("Audio")} required isOwnOnly />,
  number: <PhoneField key="number" name="targets.number" label={t("Number to connect")} required />,
  room: <PickerField key="room" name="targets.room" kind="conference" label={t("Conference")} required />,
  queue: <PickerField key="queue" name="targets.queue" kind="queue" label={t("Queue")} required />,
  ring_group: <PickerField key="group" name="targets.ring_group" kind="ringGroup" label={t("Ring group")} required />,
  rota: <PickerField key="rota" name="targets.rota" kind="rota" label={t("On-call rota")} required />,
  flow: <PickerField key="flow" name="targets.flow" kind="flow" label={t("Call flow")} required />,
  fax: (
    <PickerField
      key="fax"
      name="targets.fax"
      kind="prompt"
      label={t("Document")}
      placeholder={t("A PDF from Greetings and music")}
      required
    />
  ),
};

export function ScheduleDialog({ call, onClose }: { call: ScheduledCall; onClose: () => void }) {
  const tenant = useTenant();
  const extensions = useExtensionNames();
  const initial = toValues(call);
  const form = useForm({
    initial,
    draft: `scheduled-calls/${tenant}/${call.id ?? "new"}`,
    validate: ({ calls, at, by, isRepeating, repeats }) => ({
      "repeats.times": isRepeating && timesError(repeats.times),
      calls: phoneNumberError(calls),
      at: at !== initial.at && new Date(at ?? "").getTime() < Date.now() && t("Choose a time in the future."),
      by: !by && extensions?.has(toNumber(calls)) === false && t("Choose the extension that pays for the call."),
    }),
    onSubmit: async (values) => {
      // A call cannot lose its timetable, so a single call takes its place.
      const replaced = call.repeats && !values.isRepeating ? call.id : undefined;
      const id = (!replaced && call.id) || `call-${randomHex(8)}`;
      const saved = await api.put(SCHEDULED_CALL, { path: { tenant, id }, body: fromValues(values) });
      if (replaced) await api.delete(SCHEDULED_CALL, { path: { tenant, id: replaced } });
      return saved;
    },
    success: t("Call scheduled"),
    onSuccess: onClose,
  });
  const { at, isRepeating } = form.values;
  return (
    <FormDialog
      form={form}
      title={t("Schedule a call")}
      submitLabel={at || isRepeating ? t("Schedule") : t("Call now")}
      size="lg"
      onClose={onClose}
    >
      <FieldRow>
        <PhoneField
          name="calls"
          label={t("Number to call")}
          description={t("An extension or a phone number.")}
          required
          data-autofocus
        />
        <TextField
          name="at"
          type="datetime-local"
          label={isRepeating ? t("Not before") : t("Time")}
          description={
            isRepeating ? t("Optional, in your local time.") : t("Your local time. Leave it empty to call now.")
          }
        />
        <SelectField name="purpose" label={t("On answer")} options={toOptions(PURPOSES)} required />
        {TARGETS[form.values.purpose]}
      </FieldRow>
      <SwitchField name="isRepeating" label={t("Repeat every week")} />
      {isRepeating && (
        <CalendarField
          name="repeats"
          kind="times"
          label={t("Times")}
          onHolidays={t("There is no call on these days.")}
        />
      )}
      <PickerField
        name="by"
        kind="extension"
        label={t("Calling extension")}
        description={t("It places the call and pays for it.")}
        placeholder={t("The called extension")}
      />
    </FormDialog>
  );
}
