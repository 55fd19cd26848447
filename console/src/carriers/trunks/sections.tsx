// The sections of the trunk form that every trunk needs.

import { Switch } from "@mantine/core";
import { FieldRow, NumberField, PickerField, SecretField, Section } from "../../kit";
import { SwitchField, TagsField, TextField, useField } from "../../kit";
import { DtmfTonesSwitch } from "../../pbx/DtmfTonesSwitch";
import { NameField, PrefixesField } from "../fields";
import { ClientCertificateField } from "./ClientCertificateField";
import type { Trunk } from "./model";
import { PresetCards } from "./PresetCards";
import { CODECS } from "./presets";

export function PresetSection() {
  const isTeams = useField<string>("preset").value === "teams";
  return (
    <Section title="Carrier type" description="Choose the preset that is closest to the carrier's specification.">
      <PresetCards />
      {!isTeams && (
        <FieldRow>
          <PickerField
            name="country"
            kind="country"
            label="Carrier's country"
            description="Needed if the carrier uses national numbers or an international prefix."
          />
        </FieldRow>
      )}
    </Section>
  );
}

export function ConnectionSection({ isNew }: { isNew?: boolean }) {
  return (
    <Section title="Connection">
      <FieldRow>
        {isNew && <NameField label="Name" required placeholder="carrier-a" description="Shown in CDRs." />}
        <TextField
          name="proxy"
          label="SIP proxy"
          required
          placeholder="sip:sip.carrier.example"
          description="Add :PORT or ;transport=tcp if needed, or use sips: for TLS."
        />
        {!isNew && (
          <TagsField name="backup_proxies" label="Backup proxies" description="Tried in order if the proxy fails." />
        )}
      </FieldRow>
      <ClientCertificateField />
    </Section>
  );
}

export function AuthenticationSection({ hasPassword }: { hasPassword?: boolean }) {
  return (
    <Section title="Authentication" description="Leave these fields empty if the carrier authenticates by IP address.">
      <FieldRow>
        <TextField name="auth.username" label="User name" />
        <SecretField name="auth.password" label="Password" placeholder={hasPassword ? "Unchanged" : undefined} />
      </FieldRow>
      <SwitchField
        name="auth.register"
        label="Register with the carrier"
        description="Tandem sends REGISTER. It accepts inbound calls to that contact only from the source addresses."
      />
    </Section>
  );
}

export function RoutingSection() {
  const redirects = useField<boolean>("follow_redirects");
  return (
    <Section title="Routing">
      <PickerField
        name="tenant"
        kind="tenant"
        label="Owner"
        placeholder="Shared by all customers"
        description="A customer's own trunk carries only its calls, free of charge, and is deleted with it."
      />
      <PrefixesField
        name="prefixes"
        label="Outbound prefixes"
        placeholder="Add a prefix"
        description="Enter a prefix such as +44, or + for all numbers. Without any, only outbound rules use the trunk."
      />
      <TagsField
        name="from"
        label="Source addresses"
        placeholder="Add an address or a network"
        description="The address alone authenticates an inbound call, so list only the carrier's own hosts."
      />
      <FieldRow>
        <PickerField
          name="rate_deck"
          kind="rateDeck"
          label="Rate deck"
          description="The carrier's prices, for least-cost routing and margins."
        />
        <PickerField
          name="inbound_rate_deck"
          kind="rateDeck"
          label="Inbound prices"
          description="The deck with the carrier's prices for inbound and toll-free calls."
        />
        <NumberField name="channels" label="Channels" placeholder="No limit" description="Concurrent calls." />
      </FieldRow>
      <Switch
        label="Follow the carrier's redirects"
        description="A 302 sends the call on to a gateway within the source addresses. If off, the next route is tried."
        checked={redirects.value ?? true}
        onChange={(event) => redirects.onChange(event.currentTarget.checked)}
      />
    </Section>
  );
}

export function EmergencySection() {
  const location = useField<Trunk["emergency_location"]>("emergency_location");
  return (
    <Section title="Emergency calls">
      <SwitchField
        name="emergency_preferred"
        label="Prefer this trunk for emergency calls"
        description="For the countries of its prefixes, or for all if it has none. Other trunks are the fallback."
      />
      <Switch
        label="Send the caller's address as PIDF-LO"
        description="RFC 6442. Otherwise the carrier must look up the address by the presented number."
        checked={location.value === "pidf_lo"}
        onChange={(event) => location.onChange(event.currentTarget.checked ? "pidf_lo" : "none")}
      />
      <TextField
        name="emergency_caller_id"
        label="Fallback number"
        description="Your own number, for emergency calls of customers without a DID. Otherwise they are anonymous."
        placeholder="+442079460999"
      />
    </Section>
  );
}

export function MediaSection() {
  return (
    <Section title="Media">
      <TagsField
        name="codecs"
        label="Codecs"
        suggestions={CODECS}
        description="In order of preference. Without any, all codecs are allowed."
      />
      <SwitchField name="srtp" label="Encrypt media with SRTP" description="Every proxy must use TLS." />
      <DtmfTonesSwitch />
    </Section>
  );
}
