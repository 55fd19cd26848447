import { api, randomHex, useTenant } from "../../api";
import { t } from "../../i18n";
import { FieldRow, FormDialog, PickerField, SelectField, TextField, useForm } from "../../kit";
import { PhoneField } from "../../kit/form/PhoneField";
import { toOptions } from "../fields";
import { phoneNumberError, toNumber } from "../names";
import { useExtensionNames } from "../useExtensionLabel";
import { PURPOSES, SCHEDULED_CALL, type ScheduledCall, fromValues, toValues } from "./scheduledCall";

const TARGETS = {
  wake_up: null,
  number: <PhoneField key="number" name="targets.number" label={t("Number to connect")} required />,
  room: <PickerField key="room" name="targets.room" kind="conference" label={t("Conference")} required />,
  queue: <PickerField key="queue" name="targets.queue" kind="queue" label={t("Queue")} required />,
  ring_group: <PickerField key="group" name="targets.ring_group" kind="ringGroup" label={t("Ring group")} required />,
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
    validate: ({ calls, at, by }) => ({
      calls: phoneNumberError(calls),
      at: at !== initial.at && new Date(at ?? "").getTime() < Date.now() && t("Choose a time in the future."),
      by: !by && extensions?.has(toNumber(calls)) === false && t("Choose the extension that pays for the call."),
    }),
    onSubmit: (values) =>
      api.put(SCHEDULED_CALL, { path: { tenant, id: call.id ?? `call-${randomHex(8)}` }, body: fromValues(values) }),
    success: t("Call scheduled"),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      form={form}
      title={t("Schedule a call")}
      submitLabel={form.values.at ? t("Schedule") : t("Call now")}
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
          label={t("Time")}
          description={t("Your local time. Leave it empty to call now.")}
        />
        <SelectField name="purpose" label={t("On answer")} options={toOptions(PURPOSES)} required />
        {TARGETS[form.values.purpose]}
      </FieldRow>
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
