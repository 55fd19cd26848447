// Gives one setting the same value at many extensions.

import { type Schemas, apiUrl, refresh, useTenant } from "../../api";
import { send } from "../../api/transport";
import { QuietHoursFields } from "../../desk/handling/QuietHours";
import { quietHoursBody } from "../../desk/handling/save";
import { t } from "../../i18n";
import { FormDialog, NumberField, PickerField, SelectField, SwitchField, TextField, useForm } from "../../kit";
import { PhoneField } from "../../kit/form/PhoneField";
import { hoursError } from "../calendar/calendar";
import { toOptions } from "../fields";
import { useExtensionNames } from "../useExtensionLabel";
import { OutboundCalls, RECORDING } from "./Permissions";
import { extensionsIn } from "./ranges";

const SETTINGS = {
  allow: t("Allowed destinations"),
  caller_id: t("Outbound caller ID"),
  record: t("Call recording"),
  group: t("Pickup group"),
  location: t("Emergency location"),
  calls: t("Concurrent call limit"),
  unlisted: t("Hide from dial-by-name"),
  quiet_hours: t("Quiet hours"),
};

type Setting = keyof typeof SETTINGS;
type Values = Pick<Schemas["Extension"], Setting> & { range?: string; setting?: Setting };

/** The API keeps these settings if they are omitted. */
const CLEARED: Values = { location: "", unlisted: false };

function ValueField({ name }: { name: Setting }) {
  const props = { name, label: SETTINGS[name], placeholder: t("Default") };
  return {
    allow: <OutboundCalls />,
    caller_id: <PhoneField {...props} />,
    record: <SelectField {...props} options={toOptions(RECORDING)} />,
    group: <TextField {...props} />,
    location: <PickerField {...props} kind="location" />,
    calls: <NumberField {...props} />,
    unlisted: <SwitchField {...props} />,
    quiet_hours: <QuietHoursFields />,
  }[name];
}

export default function BulkChange({ initial = {}, onClose }: { initial?: Values; onClose: () => void }) {
  const tenant = useTenant();
  const all = [...(useExtensionNames()?.keys() ?? [])];
  const form = useForm<Values>({
    initial,
    validate: ({ range = "", setting, quiet_hours }) => ({
      range: extensionsIn(range, all).length === 0 && t("No matches"),
      "quiet_hours.hours.open": setting === "quiet_hours" && hoursError(quiet_hours?.hours?.open),
    }),
    onSubmit: async ({ range = "", setting, ...values }) => {
      if (!setting) return;
      const value = setting === "quiet_hours" ? quietHoursBody(values.quiet_hours) : values[setting];
      const patch = { [setting]: value ?? CLEARED[setting] ?? null };
      const body = { numbers: extensionsIn(range, all), patch };
      const url = apiUrl("/v1/tenants/{tenant}/extension-changes", { path: { tenant } });
      await send(url, { method: "POST", body }).finally(refresh);
    },
    success: t("Extensions changed"),
    onSuccess: onClose,
  });
  const { range = "", setting } = form.values;
  const count = extensionsIn(range, all).length;
  const submitLabel = t("Change {count, plural, one {# extension} other {# extensions}}", { count });
  return (
    <FormDialog form={form} title={t("Change several")} submitLabel={submitLabel} size="lg" onClose={onClose}>
      <TextField name="range" label={t("Extensions")} placeholder="201-225, 230" required data-autofocus />
      <SelectField name="setting" label={t("Setting")} options={toOptions(SETTINGS)} required />
      {setting && <ValueField key={setting} name={setting} />}
    </FormDialog>
  );
}
