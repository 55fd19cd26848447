import { type Schemas, api, useGet, useMay, useTenant } from "../../api";
import { PhoneLocationField, locationOf } from "../../emergency/fields";
import { t } from "../../i18n";
import { Form, Loaded, Page, PickerField, Section, formatMac, tenantPath, useForm, useParam } from "../../kit";
import { DeleteButton } from "../DeleteButton";
import { Registrations } from "../extensions/Registrations";
import { KeyEditor } from "./KeyEditor";
import { ModelFields } from "./ModelFields";
import { DEVICE, VENDORS, modelKey, modelLabel } from "./models";
import { Provisioning } from "./Provisioning";

type Device = Schemas["Device"];

/** For a model that the console does not list, the server's count of surplus keys can reveal the capacity. */
function capacityOf({ vendor = "", model = "" }: Device, saved: Device): number | undefined {
  const isSaved = vendor === saved.vendor && model === saved.model;
  if (isSaved && saved.surplus_keys) return (saved.keys?.length ?? 0) - saved.surplus_keys;
  return VENDORS[vendor]?.models[modelKey(model)];
}

function PhoneForm({ phone }: { phone: Device }) {
  const path = { tenant: useTenant(), key: phone.mac ?? "" };
  const form = useForm({
    initial: phone,
    draft: `phones/${path.tenant}/${path.key}`,
    onSubmit: (values) => {
      const body = { ...values, model: modelKey(values.model ?? ""), location: locationOf(values, phone) };
      return api.put(DEVICE, { path, body });
    },
    success: t("Phone saved"),
  });
  return (
    <Form form={form}>
      <Section title={t("Phone")}>
        <ModelFields required />
        <PickerField
          name="extension"
          kind="extension"
          label={t("Extension")}
          placeholder={t("None: the phone is in stock")}
        />
        <PhoneLocationField />
      </Section>
      <KeyEditor line={form.values.extension} capacity={capacityOf(form.values, phone)} />
    </Form>
  );
}

export default function PhonePage() {
  const [tenant, mac] = [useTenant(), useParam("mac")];
  const path = { tenant, key: mac };
  const query = useGet(DEVICE, { path });
  const deletion = useMay()(`DELETE ${DEVICE}`) && query.data && (
    <DeleteButton
      what={t("phone {mac}", { mac: formatMac(mac) })}
      message={t("The phone can no longer register or fetch its configuration.")}
      page="phones"
      remove={() => api.delete(DEVICE, { path })}
    />
  );
  return (
    <Page
      width="narrow"
      title={modelLabel(query.data?.vendor, query.data?.model) || t("Desk phone")}
      description={t("MAC address {mac}", { mac: formatMac(mac) })}
      breadcrumbs={[{ label: t("Desk phones"), href: tenantPath(tenant, "phones") }]}
      actions={deletion}
    >
      <Loaded query={query}>
        {(phone) => (
          <>
            <Provisioning phone={phone} />
            <PhoneForm phone={phone} />
            {phone.extension && <Registrations number={phone.extension} />}
          </>
        )}
      </Loaded>
    </Page>
  );
}
