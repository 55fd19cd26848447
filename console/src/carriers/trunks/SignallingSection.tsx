import { TextInput } from "@mantine/core";
import type { ReactNode } from "react";
import { FieldRow, NumberField, type Option, SearchSelect, Section, SelectField } from "../../kit";
import { useField } from "../../kit";
import { SOURCES } from "./presets";

const ADDRESS = "address";
const SOURCE_KINDS: Option[] = [...SOURCES, { value: ADDRESS, label: "One fixed address" }];

const DIALOG_HOSTS: Option[] = [
  { value: "from", label: "The source addresses" },
  { value: "any", label: "Any public host" },
  { value: "proxy", label: "Only the proxy" },
];

/** `source` is a keyword or an IP address. It is empty until the user has typed the address. */
function SourceFields(): ReactNode {
  const label = "Send SIP from";
  const { value, error, onChange } = useField<string | null>("source", { label });
  const isAddress = typeof value === "string" && !SOURCES.some((source) => source.value === value);
  return (
    <FieldRow>
      <SearchSelect
        label={label}
        description="For a carrier that admits only one address."
        placeholder="As the preset"
        searchable={false}
        clearable
        data={SOURCE_KINDS}
        error={!isAddress && error}
        value={isAddress ? ADDRESS : (value ?? null)}
        onChange={(kind) => onChange(kind === ADDRESS ? "" : (kind ?? undefined))}
      />
      {isAddress && (
        <TextInput
          label="Fixed address"
          description="A service address, or a node's SIP address. Only with UDP."
          placeholder="192.0.2.10"
          autoComplete="off"
          required
          error={error}
          value={value}
          onChange={(event) => onChange(event.currentTarget.value.trim())}
        />
      )}
    </FieldRow>
  );
}

export function SignallingSection(): ReactNode {
  return (
    <Section title="Signalling" description="For a strict carrier. The trunk test shows which of these it needs.">
      <SourceFields />
      <FieldRow>
        <SelectField
          name="dialog_hosts"
          label="Hosts for requests in a dialog"
          description="Where the carrier's Record-Route and Contact may send ACK, BYE and re-INVITE."
          placeholder="The source addresses"
          options={DIALOG_HOSTS}
          clearable
        />
        <NumberField
          name="calls_per_second"
          label="Calls per second"
          description="A further call takes the next trunk, or waits up to 2 s. Emergency calls never wait."
          placeholder="No limit"
        />
      </FieldRow>
    </Section>
  );
}
