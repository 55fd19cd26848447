import { Alert } from "@mantine/core";
import { type Schemas, api, useGet, useMay, useTenant } from "../../api";
import { PhoneLocationField, locationOf } from "../../emergency/fields";
import { t } from "../../i18n";
import { Form, Loaded, Page, PickerField, Section, SwitchField } from "../../kit";
import { formatMac, tenantPath, useForm, useParam } from "../../kit";
import { May } from "../../kit/rights";
import { DeleteButton } from "../DeleteButton";
import { Registrations } from "../extensions/Registrations";
import { Lines } from "./Lines";
import { ModelFields } from "./ModelFields";
import { DEVICE, adapterOf, isDect, isMobileApp, keyCounts, modelKey, modelLabel } from "./models";
import { CONFIGURATION, Preview } from "./overrides/Preview";
import { KeyProfileField, ModuleFields, PhoneKeys } from "./PhoneKeys";
import { Provisioning } from "./Provisioning";
import { TransportField } from "./TransportField";

type Device = Schemas["Device"];

function PhoneForm({ phone }: { phone: Device }) {
  const path = { tenant: useTenant(), key: phone.mac ?? "" };
  const form = useForm({
    initial: phone,
    draft: `phones/${path.tenant}/${path.key}`,
    onSubmit: (values) => {
      const body = {
        ...values,
        model: modelKey(values.model ?? ""),
        location: locationOf(values, phone),
        // The API keeps what a request omits.
        lines: values.lines ?? [],
        key_profile: values.key_profile ?? "",
      };
      return api.put(DEVICE, { path, body });
    },
    success: t("Phone saved"),
  });
  const { values } = form;
  const isApp = isMobileApp(phone.vendor);
  const hasKeys = !isApp && !isDect(values) && !adapterOf(values);
  return (
    <Form needs={`PUT ${DEVICE}`} form={form}>
      <Section title={t("Phone")}>
        {!isApp && <ModelFields required />}
        <PickerField
          name="extension"
          kind="extension"
          label={t("Extension")}
          placeholder={t("None: the phone is in stock")}
        />
        {!isApp && <Lines phone={values} />}
        <PhoneLocationField />
        <TransportField
          name="transport"
          label={t("Transport")}
          description={t("“Automatic” follows the account settings.")}
        />
        <SwitchField
          name="managed_security"
          label={t("Managed security")}
          description={
            isApp
              ? t("The app encrypts audio if its extension has SRTP.")
              : t("The phone gets its own admin password, and encrypts audio on each line whose extension has SRTP.")
          }
        />
        {hasKeys && <KeyProfileField />}
        {(hasKeys || Boolean(values.expansion_modules?.length)) && <ModuleFields vendor={values.vendor} />}
      </Section>
      {hasKeys && <PhoneKeys phone={values} />}
      {hasKeys && !keyCounts(values) && Boolean(phone.surplus_keys) && (
        <Alert color="yellow">
          {t("The phone has no room for {count, plural, one {# key} other {# keys}}.", { count: phone.surplus_keys })}
        </Alert>
      )}
    </Form>
  );
}

export default function PhonePage() {
  const [tenant, mac] = [useTenant(), useParam("mac")];
  const path = { tenant, key: mac };
  const query = useGet(DEVICE, { path });
  const may = useMay();
  const deletion = may(`DELETE ${DEVICE}`) && query.data && (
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
      history={{ kind: "device", key: mac }}
      title={modelLabel(query.data?.vendor, query.data?.model) || t("Desk phone")}
      description={t("MAC address {mac}", { mac: formatMac(mac) })}
      breadcrumbs={[{ label: t("Desk phones"), href: tenantPath(tenant, "phones") }]}
      actions={deletion}
    >
      <Loaded query={query}>
        {(phone) => (
          <>
            <May to={`PUT ${DEVICE}`}>
              <Provisioning phone={phone} />
            </May>
            <PhoneForm phone={phone} />
            {phone.extension && <Registrations number={phone.extension} />}
            {phone.extension && may(`GET ${CONFIGURATION}`) && <Preview mac={mac} />}
          </>
        )}
      </Loaded>
    </Page>
  );
}
