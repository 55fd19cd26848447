import { Signpost } from "lucide-react";
import { type Schemas, api } from "../../api";
import { nameError } from "../../customers/account";
import { FieldRow, type FormState, TextField } from "../../kit";
import { ResourceTable } from "../../system/ResourceTable";
import { ApiUrlField, KindControl, NameField, StoredSecretField, useIsUrlChanged } from "../fields";

type Service = Schemas["RedirectService"];

const PATH = "/v1/redirect-services/{key}";
const KINDS = { yealink: "Yealink YMCS", grandstream: "Grandstream GDMS" };
const SERVERS = { yealink: "Yealink's service for Europe", grandstream: "Grandstream's service for the USA" };

function Fields({ form, isNew }: { form: FormState<Service>; isNew: boolean }) {
  const { name, kind = "yealink" } = form.values;
  const isNeeded = useIsUrlChanged() || isNew;
  return (
    <>
      {isNew && (
        <KindControl
          label="Vendor"
          labels={KINDS}
          value={kind}
          onChange={(next) => form.set("", { name, kind: next })}
        />
      )}
      {isNew && <NameField example={kind} />}
      <FieldRow>
        <TextField name="client_id" label="Client ID" required />
        <StoredSecretField name="client_secret" label="Client secret" isNeeded={isNeeded} />
      </FieldRow>
      {kind === "grandstream" && (
        <FieldRow columns={3}>
          <TextField name="username" label="User name" required />
          <StoredSecretField name="password" label="Password" isNeeded={isNeeded} />
          <TextField name="site" label="Site ID" required />
        </FieldRow>
      )}
      <ApiUrlField fallback={SERVERS[kind]} />
    </>
  );
}

export function RedirectServices() {
  return (
    <ResourceTable<Service>
      list="/v1/redirect-services"
      label="Redirect services"
      noun="redirect service"
      description="Tandem registers each ordered handset at its vendor, so that the phone provisions itself."
      icon={Signpost}
      keyOf={(service) => service.name}
      columns={[
        { header: "Name", sort: "name", cell: (service) => service.name },
        { header: "Vendor", cell: ({ kind = "yealink" }) => KINDS[kind] },
        { header: "Server", secondary: true, cell: ({ url, kind = "yealink" }) => url || SERVERS[kind] },
      ]}
      blank={{ kind: "yealink" }}
      validate={(service, saved) => ({ name: !saved && nameError(service.name) })}
      save={(body, isNew) => (isNew ? api.create : api.put)(PATH, { path: { key: body.name ?? "" }, body })}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Without one, somebody must enter the provisioning URL on each handset."
      removal="Handsets that are ordered from now on need their provisioning URL entered by hand."
      fields={(_, isNew, form) => <Fields form={form} isNew={isNew} />}
    />
  );
}
