import { Textarea } from "@mantine/core";
import { Building2 } from "lucide-react";
import { type Schemas, api } from "../../api";
import { TextField, useField } from "../../kit";
import { ResourceTable } from "../ResourceTable";

const PATH = "/v1/issuers/{key}";

function AddressField() {
  const props = { label: "Company name and address", required: true };
  const { value = [], error, onChange } = useField<string[]>("address", props);
  return (
    <Textarea
      {...props}
      description="Up to six lines."
      autosize
      minRows={4}
      error={error}
      value={value.join("\n")}
      onChange={({ currentTarget }) => onChange(currentTarget.value ? currentTarget.value.split("\n") : [])}
    />
  );
}

export function Issuers() {
  return (
    <ResourceTable<Schemas["Issuer"]>
      list="/v1/issuers"
      label="Invoice issuers"
      noun="invoice issuer"
      description="An issuer is your company as it appears on invoices. Each customer's account names its issuer."
      icon={Building2}
      keyOf={(issuer) => issuer.name}
      columns={[
        { header: "Name", sort: "name", cell: (issuer) => issuer.name },
        { header: "Address", cell: (issuer) => issuer.address?.join(", ") },
        { header: "Footer", secondary: true, cell: (issuer) => issuer.foot },
      ]}
      blank={{}}
      save={(issuer, isNew) => {
        const body = { ...issuer, address: issuer.address?.filter((line) => line.trim()) };
        return (isNew ? api.create : api.put)(PATH, { path: { key: issuer.name ?? "" }, body });
      }}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Add your company's address before you invoice a customer."
      removal="An issuer that a customer's account names cannot be deleted."
      fields={(_, isNew) => (
        <>
          {isNew && <TextField name="name" label="Name" required placeholder="head-office" data-autofocus />}
          <AddressField />
          <TextField name="foot" label="Footer" description="For example, the tax number and the bank account." />
        </>
      )}
    />
  );
}
