import { MapPin } from "lucide-react";
import { type Schemas, api } from "../api";
import { FieldRow, TextField } from "../kit";
import { ResourceTable } from "../system/ResourceTable";

type AreaCode = Schemas["AreaCode"];

export default function AreaCodes() {
  return (
    <ResourceTable<AreaCode>
      isPage
      list="/v1/area-codes"
      label="US area codes"
      noun="area code"
      description="Interstate and intrastate prices depend on the state of each area code. These entries add to
          Tandem's built-in table, or correct it."
      icon={MapPin}
      keyOf={(code) => code.npa}
      columns={[
        { header: "Area code", sort: "npa", cell: (code) => code.npa },
        { header: "State", sort: "state", cell: (code) => code.state || "None" },
      ]}
      blank={{}}
      validate={({ npa, state }) => ({
        npa: !!npa && !/^[2-9]\d\d$/.test(npa) && "Enter three digits, from 200 to 999.",
        state: !!state && !/^[a-z]{2}$/i.test(state) && "Enter two letters, such as NY.",
      })}
      save={({ npa = "", state = "" }, isNew) => {
        const input = { path: { key: npa }, body: { state: state.toUpperCase() } };
        return isNew ? api.create("/v1/area-codes/{key}", input, "npa") : api.put("/v1/area-codes/{key}", input);
      }}
      remove={(key) => api.delete("/v1/area-codes/{key}", { path: { key } })}
      absence="The built-in table applies. Add an area code that it lacks."
      removal="The built-in table applies to this area code again."
      fields={(_, isNew) => (
        <FieldRow>
          {isNew && <TextField name="npa" label="Area code" required inputMode="numeric" placeholder="465" />}
          <TextField name="state" label="State" placeholder="NY" description="If empty, its calls are indeterminate." />
        </FieldRow>
      )}
    />
  );
}
