import { Siren } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, api } from "../../api";
import { type FormErrors, TagsField, TextField } from "../../kit";
import { ResourceTable } from "../../system/ResourceTable";

type CountryNumbers = Schemas["CountryNumbers"];

const numbersError = (all: string[] = []) => all.some((one) => !/^\d{2,6}$/.test(one)) && "Enter 2 to 6 digits each.";

const errorsOf = ({ country = "", emergency, free }: CountryNumbers): FormErrors => ({
  country: !/^[1-9]\d{0,2}$/.test(country) && "Enter the calling code without +, such as 41.",
  emergency: numbersError(emergency),
  free: numbersError(free),
});

const save = (body: CountryNumbers, isNew: boolean) =>
  (isNew ? api.create : api.put)("/v1/country-numbers/{key}", { path: { key: body.country ?? "" }, body });

export default function PublicNumbers(): ReactNode {
  return (
    <ResourceTable<CountryNumbers>
      isPage
      list="/v1/country-numbers"
      label="Public numbers"
      noun="country"
      description="Emergency numbers and free numbers that Tandem does not know, for all customers in a country."
      icon={Siren}
      keyOf={(one) => one.country}
      columns={[
        { header: "Country code", cell: (one) => `+${one.country}` },
        { header: "Emergency numbers", cell: (one) => one.emergency?.join(", ") },
        { header: "Free numbers", cell: (one) => one.free?.join(", ") },
      ]}
      blank={{}}
      validate={errorsOf}
      save={save}
      remove={(key) => api.delete("/v1/country-numbers/{key}", { path: { key } })}
      absence="Each customer has the built-in numbers of its country."
      removal="Customers in this country can no longer dial these numbers, unless they are built in."
      fields={(_, isNew) => (
        <>
          <TextField name="country" label="Country code" placeholder="41" disabled={!isNew} required data-autofocus />
          <TagsField name="emergency" label="Emergency numbers" description="A call presents the caller's location." />
          <TagsField name="free" label="Free numbers" description="A call needs no rate or credit." />
        </>
      )}
    />
  );
}
