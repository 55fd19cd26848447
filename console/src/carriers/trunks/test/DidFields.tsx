import { Autocomplete } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import type { ReactNode } from "react";
import { useGet } from "../../../api";
import { FieldRow, formatPhone, useField } from "../../../kit";
import { PhoneField, usePhoneText } from "../../../kit/form/PhoneField";
import { useTenantNames } from "../../../kit/names";

/** Suggests the DIDs of all tenants. */
function DidField({ name }: { name: string }): ReactNode {
  const { value, error, onChange } = useField<string>(name, { label: "DID", required: true });
  const text = usePhoneText(value, onChange);
  const [q] = useDebouncedValue(value ?? "+", 200);
  const hits = useGet("/v1/search", { query: { q }, live: false, keepPrevious: true }).data?.items ?? [];
  const tenantName = useTenantNames();
  const dids = hits.filter(({ kind, key }) => kind === "number" && key.startsWith("+"));
  const owners = new Map(dids.map(({ key, tenant }) => [formatPhone(key), tenantName(tenant ?? "")]));
  return (
    <Autocomplete
      label="DID"
      description="A customer's number that this carrier delivers. It stays in service."
      placeholder="Search by number"
      type="tel"
      required
      error={error}
      data={[...owners.keys()]}
      filter={({ options }) => options}
      renderOption={({ option }) => `${option.value} – ${owners.get(option.value)}`}
      {...text}
    />
  );
}

/** The numbers of a test. `prefix` is their path in the form. */
export function DidFields({ prefix = "", columns }: { prefix?: string; columns?: number }): ReactNode {
  return (
    <FieldRow columns={columns}>
      <DidField name={`${prefix}did`} />
      <PhoneField
        name={`${prefix}via`}
        label="Number to dial"
        placeholder="The DID"
        description="Only if another number leads to the DID, such as a toll-free one."
      />
    </FieldRow>
  );
}
