// The overrides of provisioning templates: the provider's, or one tenant's.

import { Textarea } from "@mantine/core";
import { SlidersHorizontal } from "lucide-react";
import { useState } from "react";
import { type Schemas, api } from "../../../api";
import { nameError } from "../../../customers/account";
import { FieldRow, SelectField, TextField, formatMac, useField, useParam } from "../../../kit";
import { ResourceTable } from "../../../system/ResourceTable";
import { APPS, VENDOR_OPTIONS, macKey, modelKey } from "../models";

type Override = Schemas["PhoneOverride"];

const OF_PROVIDER = "/v1/phone-overrides/{key}";
const OF_TENANT = "/v1/tenants/{tenant}/phone-overrides/{key}";
const VENDORS = [...VENDOR_OPTIONS, ...Object.entries(APPS).map(([value, { label }]) => ({ value, label }))];
const EXAMPLES: Record<string, string> = {
  yealink: "local_time.ntp_server1",
  grandstream: "P30",
  snom: "ntp_server",
  poly: "tcpIpApp.sntp.address",
  cisco: "Primary_NTP_Server",
  fanvil: "phone/date/SNTPServer",
};

/** Reads lines of `name = value`. */
function parse(text: string): Record<string, string> {
  const lines = text.split("\n").filter((line) => line.trim());
  const pairs = lines.map((line): [string, string] => {
    const at = line.indexOf("=");
    return at < 0 ? [line.trim(), ""] : [line.slice(0, at).trim(), line.slice(at + 1).trim()];
  });
  return Object.fromEntries(pairs);
}

function SettingsField({ vendor = "" }: { vendor?: string }) {
  const { value = {}, error, onChange } = useField<Record<string, string>>("settings", { label: "Settings" });
  const [typed, setTyped] = useState<string>();
  const saved = Object.entries(value).map(([name, text]) => `${name} = ${text}`);
  const example = EXAMPLES[vendor];
  return (
    <Textarea
      autosize
      minRows={5}
      label="Settings"
      description="One on each line, by the vendor's name. A phone's page shows the resulting file."
      placeholder={example && `${example} = ntp.example.net`}
      spellCheck={false}
      error={error}
      value={typed ?? saved.join("\n")}
      onChange={({ currentTarget }) => {
        setTyped(currentTarget.value);
        onChange(parse(currentTarget.value));
      }}
    />
  );
}

export default function OverrideList() {
  const tenant = useParam("tenant");
  const save = (values: Override, isNew: boolean) => {
    const key = values.name ?? "";
    const body = { ...values, model: modelKey(values.model ?? ""), device: macKey(values.device ?? "") };
    const send = isNew ? api.create : api.put;
    return tenant ? send(OF_TENANT, { path: { tenant, key }, body }) : send(OF_PROVIDER, { path: { key }, body });
  };
  return (
    <ResourceTable<Override>
      isPage
      list={tenant ? "/v1/tenants/{tenant}/phone-overrides" : "/v1/phone-overrides"}
      tenant={tenant}
      label="Phone overrides"
      noun="override"
      description={
        tenant
          ? "Settings for this customer's phones. They win over the provider's overrides."
          : "Settings for the phones of all customers. Phones get a change with their daily fetch."
      }
      icon={SlidersHorizontal}
      keyOf={({ name }) => name}
      columns={[
        { header: "Name", sort: "name", cell: ({ name }) => name },
        { header: "Vendor", cell: ({ vendor }) => VENDORS.find(({ value }) => value === vendor)?.label ?? vendor },
        { header: "Phones", cell: ({ device, model }) => (device ? formatMac(device) : model?.toUpperCase() || "All") },
        { header: "Settings", align: "right", cell: ({ settings = {} }) => Object.keys(settings).length },
      ]}
      blank={{}}
      validate={({ name }, saved) => ({ name: !saved && nameError(name) })}
      save={save}
      remove={(key) =>
        tenant ? api.delete(OF_TENANT, { path: { tenant, key } }) : api.delete(OF_PROVIDER, { path: { key } })
      }
      absence="Phones get the settings of the built-in templates."
      removal="Most phones keep a setting that only the override had, until they are reset."
      fields={({ vendor }, isNew) => (
        <>
          {isNew && <TextField name="name" label="Name" placeholder="ntp" required />}
          <FieldRow>
            <SelectField name="vendor" label="Vendor" options={VENDORS} required />
            <TextField name="model" label="Model" placeholder="All models" />
          </FieldRow>
          {tenant && <TextField name="device" label="MAC address" placeholder="All phones" />}
          <SettingsField vendor={vendor} />
        </>
      )}
    />
  );
}
