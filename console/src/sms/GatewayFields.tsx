import { Divider } from "@mantine/core";
import { type Schemas, useAll } from "../api";
import { ApiUrlField, KindControl, NameField, StoredSecretField, toOptions, useIsUrlChanged } from "../commerce/fields";
import { nameError } from "../customers/account";
import { CopyField, FieldRow, type FormState, NumberField, SelectField } from "../kit";
import { TagsField, TextAreaField, TextField } from "../kit";

export type Gateway = Schemas["SmsGateway"];

export const KINDS = { smpp: "SMPP", telnyx: "Telnyx", twilio: "Twilio" };

const RECEIPT_IDS = toOptions({
  same: "As in the response",
  decimal: "Decimal (responses are hexadecimal)",
  hex: "Hexadecimal (responses are decimal)",
});

interface Props {
  gateway: Gateway;
  isNew: boolean;
}

function SmppFields({ gateway, isNew }: Props) {
  const isNeeded = useIsUrlChanged() || isNew;
  return (
    <>
      <TextField
        name="url"
        label="SMSC"
        required
        placeholder="smpps://smsc.carrier.example:3550"
        description="smpps:// uses TLS. smpp:// sends the password and all messages unencrypted."
      />
      <FieldRow>
        <TextField name="account" label="System ID" required />
        <StoredSecretField name="secret" label="Password" isNeeded={isNeeded} />
        <TextField name="system_type" label="System type" placeholder="None" />
        <NumberField name="enquire_link_s" label="Keepalive interval in seconds" min={1} max={3600} />
      </FieldRow>
      <SelectField
        name="receipt_ids"
        label="Message IDs in receipts"
        options={RECEIPT_IDS}
        description="Try another form if messages arrive but are never shown as delivered."
      />
      {gateway.url?.startsWith("smpps:") && (
        <TextAreaField name="ca" label="CA certificate" description="In PEM form. Needed only for a private CA." />
      )}
    </>
  );
}

function HttpFields({ gateway: { name, kind, public_url = "" }, isNew }: Props) {
  const [isNeeded, isTwilio] = [useIsUrlChanged() || isNew, kind === "twilio"];
  // Twilio repeats a failed webhook only if the URL's fragment asks for that.
  const retries = isTwilio ? "#rc=5&rp=ct,rt,5xx" : "";
  const webhook = `${public_url.replace(/\/+$/, "")}/v1/sms-gateways/${name}/webhook${retries}`;
  return (
    <>
      <FieldRow>
        {isTwilio && <TextField name="account" label="Account SID" required placeholder="AC…" />}
        <StoredSecretField name="secret" label={isTwilio ? "Auth token" : "API key"} isNeeded={isNeeded} />
        {!isTwilio && <TextField name="public_key" label="Public key" required />}
        <TextField name="public_url" label="Public URL" required description="The carrier reaches Tandem here." />
        <ApiUrlField fallback={isTwilio ? "https://api.twilio.com" : "https://api.telnyx.com/v2"} />
      </FieldRow>
      <CopyField
        label="Webhook URL"
        description={`Enter it for inbound messages in ${isTwilio ? "each Twilio number" : "the messaging profile"}.`}
        value={nameError(name) || !public_url ? "" : webhook}
      />
    </>
  );
}

function RoutingFields() {
  const suppliers = (useAll("/v1/number-suppliers").data ?? []).map(({ name = "" }) => ({ value: name, label: name }));
  return (
    <>
      <Divider label="Routing and pace" labelPosition="left" />
      <FieldRow>
        <TagsField name="senders" label="Sender prefixes" placeholder="+447" description="If empty, all DIDs." />
        <TagsField
          name="prefixes"
          label="Destination prefixes"
          placeholder="+44"
          description="If empty, all numbers."
        />
        <NumberField name="per_second" label="Submissions per second" min={1} max={1000} />
        <NumberField name="window" label="Unanswered submissions at once" min={1} max={100} />
      </FieldRow>
      {suppliers.length > 0 && (
        <SelectField
          name="supplier"
          label="Only for DIDs from"
          placeholder="Any supplier"
          options={suppliers}
          clearable
        />
      )}
    </>
  );
}

export function GatewayFields({ form, isNew }: { form: FormState<Gateway>; isNew: boolean }) {
  const gateway = form.values;
  const { name, senders, prefixes, supplier, per_second, window, enquire_link_s, receipt_ids } = gateway;
  const common = { name, senders, prefixes, supplier, per_second, window, enquire_link_s, receipt_ids };
  const setKind = (kind: string) =>
    form.set("", { ...common, kind, ...(kind !== "smpp" && { public_url: location.origin }) });
  const Connection = gateway.kind === "smpp" ? SmppFields : HttpFields;
  return (
    <>
      {isNew && <KindControl label="Protocol" labels={KINDS} value={gateway.kind} onChange={setKind} />}
      {isNew && <NameField example="carrier-a" />}
      <Connection gateway={gateway} isNew={isNew} />
      <RoutingFields />
    </>
  );
}
