import { api, useTenant } from "../api";
import { SMS_PARTS_MAX, smsSize } from "../chat/smsParts";
import { FormDialog, SelectField, TextAreaField, TextField, formatPhone, plural, useForm } from "../kit";

function sizeOf(text: string): string {
  const { parts, left } = smsSize(text);
  return `${plural(parts, "part")}, with room for ${plural(left, "more character")}. Each part is charged.`;
}

export function SendSms({ numbers, onClose }: { numbers: string[]; onClose: () => void }) {
  const tenant = useTenant();
  const form = useForm<{ from?: string; to?: string; text?: string }>({
    initial: { from: numbers[0] },
    validate: ({ text = "" }) => ({
      text: smsSize(text).parts > SMS_PARTS_MAX && `Shorten the message to ${SMS_PARTS_MAX} parts.`,
    }),
    onSubmit: ({ from = "", to = "", text = "" }) =>
      api.post("/v1/tenants/{tenant}/sms", { path: { tenant }, body: { from, to, text } }),
    success: "SMS accepted",
    onSuccess: onClose,
  });
  const options = numbers.map((value) => ({ value, label: formatPhone(value) }));
  return (
    <FormDialog form={form} title="Send SMS" submitLabel="Send" onClose={onClose}>
      <SelectField name="from" label="From" options={options} required />
      <TextField name="to" label="To" inputMode="tel" placeholder="+44 7700 900123" required data-autofocus />
      <TextAreaField name="text" label="Message" description={sizeOf(form.values.text ?? "")} required />
    </FormDialog>
  );
}
