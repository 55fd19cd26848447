// The provider's firmware URLs, one for each phone model.

import { HardDriveDownload } from "lucide-react";
import { type Schemas, api } from "../../../api";
import { nameError } from "../../../customers/account";
import { TextField } from "../../../kit";
import { ResourceTable } from "../../../system/ResourceTable";
import { ModelFields } from "../ModelFields";
import { modelKey, modelLabel } from "../models";

type Firmware = Schemas["Firmware"];

const PATH = "/v1/firmware/{key}";
const URL_HINTS: Record<string, string> = {
  grandstream: "The folder of the files. For an adapter other than a V2, use the scheme of the provisioning URL.",
  gigaset: "The file. Its name must have -V and the version, as in Gigaset-Nx70-V2.65.0.bin.",
};

function save(values: Firmware, isNew: boolean) {
  const body = { ...values, model: modelKey(values.model ?? "") };
  return (isNew ? api.create : api.put)(PATH, { path: { key: values.name ?? "" }, body });
}

export default function FirmwareList() {
  return (
    <ResourceTable<Firmware>
      isPage
      list="/v1/firmware"
      label="Phone firmware"
      noun="firmware"
      description="The provisioned phones of a model fetch their firmware from its URL. Tandem does not host the files."
      icon={HardDriveDownload}
      keyOf={({ name }) => name}
      columns={[
        { header: "Name", sort: "name", cell: ({ name }) => name },
        { header: "Model", sort: "model", cell: ({ vendor, model }) => modelLabel(vendor, model) },
        { header: "URL", secondary: true, cell: ({ url }) => url },
      ]}
      blank={{}}
      validate={({ name }, saved) => ({ name: !saved && nameError(name) })}
      save={save}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Phones keep their own firmware settings."
      removal="The phones keep the firmware that they have."
      fields={({ vendor = "" }, isNew) => (
        <>
          {isNew && <TextField name="name" label="Name" placeholder="ht802" required data-autofocus />}
          <ModelFields required />
          <TextField name="url" label="URL" description={URL_HINTS[vendor] ?? "The firmware's file."} required />
        </>
      )}
    />
  );
}
