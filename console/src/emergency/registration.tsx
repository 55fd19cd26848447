// Whether the carrier has the emergency address of a DID or a location.

import { Group, Stack, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, apiUrl, request, useAll, useGet, useMay, useTenant } from "../api";
import { rich, t } from "../i18n";
import { ConfirmButton, Picker, StatusBadge, type Tone, formatPhone, humanize } from "../kit";
import { fullAddress } from "./address";

const CONFIRM = "/v1/tenants/{tenant}/numbers/{number}/emergency-registration";
const LOCATIONS = "/v1/tenants/{tenant}/locations";

type Registrable = Schemas["Number"] | Schemas["Location"];

const registrationOf = ({ emergency_registration }: Registrable) =>
  emergency_registration as { status: string; detail: string } | null | undefined;

const STATES: Record<string, [string, Tone]> = {
  registered: [t("Registered"), "good"],
  pending: [t("Pending"), "info"],
  failed: [t("Registration failed"), "bad"],
  not_registered: [t("Not registered"), "warning"],
};

export function RegistrationBadge({ of }: { of: Registrable }) {
  const status = registrationOf(of)?.status;
  if (!status) return null;
  const [label, tone] = STATES[status] ?? [humanize(status), "neutral"];
  return <StatusBadge tone={tone}>{label}</StatusBadge>;
}

/**
 * Finds the location whose address a DID is registered with: of those with this callback number, the default location,
 * or else the first by name.
 */
export function useLocationOfDid() {
  const [path, enabled] = [{ tenant: useTenant() }, useMay()(`GET ${LOCATIONS}`)];
  const locations = useAll(LOCATIONS, { path, enabled }).data ?? [];
  const preferred = useGet("/v1/tenants/{tenant}", { path, enabled }).data?.default_location;
  return (did?: string) => {
    const sharing = locations.filter(({ callback }) => callback === did);
    return sharing.find(({ name }) => name === preferred) ?? sharing[0];
  };
}

function ConfirmRegistration({ did, address }: { did: string; address: Schemas["PostalAddress"] }) {
  const path = { tenant: useTenant(), number: did };
  const [trunk, setTrunk] = useState<string>();
  const message = (
    <Stack gap="sm">
      {rich(
        "{address}Confirm only after the carrier has this address. Tandem records your confirmation, and " +
          "sends nothing to the carrier.",
        { address: <b>{fullAddress(address)}</b> },
      )}
      <Picker
        kind="trunk"
        label={t("Trunk")}
        description={t("The trunk of that carrier. Emergency calls that present this DID prefer it.")}
        placeholder={t("The trunk of the DID's supplier")}
        value={trunk}
        onChange={setTrunk}
      />
    </Stack>
  );
  return (
    <ConfirmButton
      size="xs"
      danger={false}
      title={t("Have you registered this address for {number}?", { number: formatPhone(did) })}
      message={message}
      success={t("Address marked as registered")}
      onConfirm={() => request("POST", apiUrl(CONFIRM, { path }), { address, trunk })}
    >
      {t("Mark as registered")}
    </ConfirmButton>
  );
}

interface StatusProps {
  of: Registrable;
  did?: string;
  /** The saved address that an operator can confirm for the DID. */
  address?: Schemas["PostalAddress"] | null;
  /** Whether the form has another address or number than the saved one. */
  isChanged?: boolean;
}

export function RegistrationStatus({ of, did, address, isChanged }: StatusProps) {
  const registration = registrationOf(of);
  const mayConfirm = useMay()(`POST ${CONFIRM}`) && registration?.status !== "registered";
  if (isChanged) {
    return (
      <Text size="sm" c="dimmed">
        {t("The carrier does not have a new address at once. After saving, check that it becomes “Registered”.")}
      </Text>
    );
  }
  if (!registration) return null;
  return (
    <Group gap="xs" role="group" aria-label={t("Address registration")}>
      <RegistrationBadge of={of} />
      <Text size="sm" flex="1 1 200px">
        {registration.detail}
      </Text>
      {mayConfirm && did && address && <ConfirmRegistration did={did} address={address} />}
    </Group>
  );
}
