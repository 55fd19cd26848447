import { type Schemas, api, useTenant } from "../../api";
import { PhoneLocationField } from "../../emergency/fields";
import { t } from "../../i18n";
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
      mac: !/^[0-9a-f]{12}$/.test(macKey(mac)) && t("Enter 12 hexadecimal digits, such as 00:15:65:AA:BB:CC."),
    }),
    onSubmit: ({ mac = "", model = "", ...rest }) =>
      api.create(DEVICE, { path: { tenant, key: macKey(mac) }, body: { ...rest, model: modelKey(model) } }, "mac"),
    success: t("Phone added"),
    onSuccess: ({ mac }) => navigate(tenantPath(tenant, "phones", mac)),
  });
  return (
    <FormDialog form={form} title={t("Add desk phone")} submitLabel={t("Create phone")} size="lg" onClose={onClose}>
      <TextField
        name="mac"
        label={t("MAC address")}
        description={t("It is printed on the back of the phone.")}
        placeholder="00:15:65:AA:BB:CC"
        required
        data-autofocus
      />
      <ModelFields required />
      <PickerField
        name="extension"
        kind="extension"
        label={t("Extension")}
        placeholder={t("None: the phone is in stock")}
      />
      <PhoneLocationField />
    </FormDialog>
  );
}
