import { type Schemas, api, useTenant } from "../../api";
import { PhoneLocationField } from "../../emergency/fields";
import { FormDialog, PickerField, TextField, tenantPath, useForm, useNavigate } from "../../kit";
import { ModelFields } from "./ModelFields";
import { DEVICE, macKey, modelKey } from "./models";

type Device = Schemas["Device"];

export function NewPhone({ extension, onClose }: { extension?: string; onClose: () => void }) {
  const [tenant, navigate] = [useTenant(), useNavigate()];
  const form = useForm<Device, Device>({
    initial: { extension },
    draft: `phones/${tenant}/new`,
    validate: ({ mac = "" }) => ({
      mac: !/^[0-9a-f]{12}$/.test(macKey(mac)) && "Enter 12 hexadecimal digits, such as 00:15:65:AA:BB:CC.",
    }),
    onSubmit: ({ mac = "", model = "", ...rest }) =>
      api.create(DEVICE, { path: { tenant, key: macKey(mac) }, body: { ...rest, model: modelKey(model) } }, "mac"),
    success: "Phone added",
    onSuccess: ({ mac }) => navigate(tenantPath(tenant, "phones", mac)),
  });
  return (
    <FormDialog form={form} title="Add desk phone" submitLabel="Create phone" size="lg" onClose={onClose}>
      <TextField
        name="mac"
        label="MAC address"
        description="It is printed on the back of the phone."
        placeholder="00:15:65:AA:BB:CC"
        required
        data-autofocus
      />
      <ModelFields required />
      <PickerField name="extension" kind="extension" label="Extension" placeholder="None: the phone is in stock" />
      <PhoneLocationField />
    </FormDialog>
  );
}
