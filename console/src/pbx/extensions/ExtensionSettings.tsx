import { Autocomplete, Switch } from "@mantine/core";
import { api, apiUrl, useMay, useSession, useTenant } from "../../api";
import { EmergencySection } from "../../emergency/ExtensionSection";
import { locationOf } from "../../emergency/fields";
import { t } from "../../i18n";
import {
  FieldRow,
  Form,
  PickerField,
  SchemaFields,
  Section,
  SwitchField,
  TagsField,
  TextField,
  useField,
  useForm,
} from "../../kit";
import { formatPhone, useFormContext } from "../../kit";
import { PhoneField } from "../../kit/form/PhoneField";
import { AdminFields } from "../../kit/rights";
import { useFeatureCodes } from "../codes/useFeatureCodes";
import { DtmfTonesSwitch } from "../DtmfTonesSwitch";
import { AccessFields } from "../mailboxes/AccessFields";
import { ProbationNote } from "../mailboxes/ProbationNote";
import { toNumber } from "../names";
import { isDid } from "../routing/destination";
import { useNumbers } from "../routing/numbers";
import { NumbersSection } from "../routing/NumbersSection";
import { EXTENSION, type Extension } from "./extension";
import { Logins } from "./Logins";
import { Permissions } from "./Permissions";

function CallerId() {
  const label = t("Outbound caller ID");
  const { value = "", ...field } = useField<string>("caller_id", { label });
  const dids = (useNumbers().data ?? [])
    .map(({ number = "" }) => number)
    .filter(isDid)
    .map(formatPhone);
  const description = t("Defaults to the extension's own phone number, or else to the main number.");
  return (
    <Autocomplete {...{ label, description, value }} {...field} placeholder={t("Default")} limit={50} data={dids} />
  );
}

const MISSED = ["busy", "no_answer", "unreachable"] as const;

/** Voicemail is a forwarding target. The switch leaves forwards to other targets alone. */
function Voicemail() {
  const { email, voicemail } = useFormContext().values as Extension;
  const { value: forward, onChange } = useField<Extension["forward"]>("forward");
  const toggle = (isOn: boolean) => {
    const [from, to] = isOn ? ["", "voicemail"] : ["voicemail", ""];
    const changed = MISSED.filter((when) => (forward?.[when] ?? "") === from).map((when) => [when, to]);
    onChange({ ...forward, ...Object.fromEntries(changed) });
  };
  return (
    <Section title={t("Voicemail")}>
      <Switch
        label={t("Send missed calls to voicemail")}
        description={t("When the extension is busy, offline or does not answer, unless such calls are forwarded.")}
        checked={MISSED.some((when) => forward?.[when] === "voicemail")}
        onChange={(event) => toggle(event.currentTarget.checked)}
      />
      <TextField
        name="email"
        type="email"
        label={t("E-mail address")}
        description={t("Receives the extension's voicemail and faxes.")}
      />
      <TagsField name="voicemail.emails" label={t("More addresses for voicemail")} placeholder={t("Add an address")} />
      <ProbationNote addresses={[email, ...(voicemail?.emails ?? [])]} />
      <AccessFields within="voicemail." />
    </Section>
  );
}

function Advanced() {
  const auth = useField<Extension["auth"]>("auth");
  return (
    <Section title={t("Advanced")}>
      <AdminFields>
        <SwitchField
          name="srtp"
          label={t("Offer SRTP")}
          description={t("Encrypts the audio of calls to this extension. Use it with TLS.")}
        />
      </AdminFields>
      <DtmfTonesSwitch />
      <AdminFields>
        <Switch
          label={t("Use MD5 authentication only")}
          description={t("For phones and gateways that fail when SHA-256 is offered.")}
          checked={auth.value === "md5"}
          onChange={(event) => auth.onChange(event.currentTarget.checked ? "md5" : undefined)}
        />
        <PickerField
          name="guest"
          kind="extension"
          label={t("Hot-desk guest")}
          description={t("The colleague who is logged in at this extension's phones.")}
          placeholder={t("Nobody")}
        />
        {useSession().role === "operator" && <SchemaFields schema="Extension" only={["pbx"]} />}
      </AdminFields>
    </Section>
  );
}

function toBody(values: Extension, saved: Extension): Extension {
  const numbers = { mobile: toNumber(values.mobile), caller_id: toNumber(values.caller_id) };
  // The server keeps the networks if they are omitted.
  const pbx = values.pbx && { ...values.pbx, networks: values.pbx.networks ?? [] };
  const call_barring = values.call_barring?.map((rule) => rule.trim()).filter(Boolean);
  const body = { ...values, ...numbers, pbx, call_barring, location: locationOf(values, saved) };
  // The API refuses `ring_mobile` in these cases, and turns it off if it is omitted.
  if (!body.mobile || pbx) delete body.ring_mobile;
  return body;
}

export function ExtensionSettings({ extension }: { extension: Extension }) {
  const path = { tenant: useTenant(), key: extension.number ?? "" };
  const code = useFeatureCodes().of("group_pickup");
  const form = useForm({
    initial: extension,
    draft: `extensions/${path.tenant}/${path.key}`,
    onSubmit: (values) => api.put(EXTENSION, { path, body: toBody(values, extension) }),
    effect: (values) => ({ url: apiUrl(EXTENSION, { path }), body: toBody(values, extension) }),
    success: t("Extension saved"),
  });
  return (
    <>
      <NumbersSection to={{ extension: path.key }} empty={t("No phone number routes directly to this extension.")} />
      <Form form={form} readOnly={!useMay()(`PUT ${EXTENSION}`)}>
        <Section title={t("General")}>
          <TextField name="name" label={t("Display name")} />
          <FieldRow>
            <AdminFields>
              <CallerId />
            </AdminFields>
            <TextField
              name="group"
              label={t("Pickup group")}
              description={code && t("Members answer each other's calls with {code}.", { code })}
              placeholder={t("None")}
            />
          </FieldRow>
          <AdminFields>
            <PhoneField
              name="mobile"
              label={t("Mobile number")}
              description={t("The user moves a live call there with *40. The extension pays for that call.")}
              placeholder={t("None")}
            />
          </AdminFields>
          <SwitchField
            name="unlisted"
            label={t("Hide from dial-by-name")}
            description={t("Callers who know the extension can still dial it.")}
          />
        </Section>
        <AdminFields>
          <EmergencySection saved={extension} />
          <Voicemail />
          <Permissions />
          <Logins />
        </AdminFields>
        <Advanced />
      </Form>
    </>
  );
}
