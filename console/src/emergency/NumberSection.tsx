import { Text } from "@mantine/core";
import { type Schemas, useTenant } from "../api";
import { rich, t } from "../i18n";
import { Section, TextLink, tenantPath, useFormContext } from "../kit";
import { labelOf } from "../kit/names";
import { EMERGENCY_HELP, EmergencyFields } from "../shop/EmergencyFields";
import { fullAddress } from "./address";
import { RegistrationStatus, useLocationOfDid } from "./registration";

type Did = Schemas["Number"];

/** The emergency address in a DID's form. A location's callback number has the location's address. */
export function AddressSection({ saved }: { saved: Did }) {
  const tenant = useTenant();
  const { hasAddress, emergency_address } = useFormContext().values as Did & { hasAddress: boolean };
  const location = useLocationOfDid()(saved.number);
  if (location) {
    const link = <TextLink href={tenantPath(tenant, "emergency")}>{labelOf(location)}</TextLink>;
    return (
      <Section
        title={t("Emergency address")}
        description={<>{rich("This is the callback number of the location {link}.", { link })}</>}
      >
        <Text size="sm">{fullAddress(location.address)}</Text>
        <RegistrationStatus of={saved} did={saved.number} address={location.address} />
      </Section>
    );
  }
  const isChanged = hasAddress && fullAddress(emergency_address) !== fullAddress(saved.emergency_address);
  return (
    <Section title={t("Emergency address")} description={EMERGENCY_HELP}>
      <EmergencyFields />
      <RegistrationStatus of={saved} did={saved.number} address={saved.emergency_address} isChanged={isChanged} />
    </Section>
  );
}
