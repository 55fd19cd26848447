import { Alert, Text } from "@mantine/core";
import { type Schemas, api, randomHex, useTenant } from "../../api";
import { ConfirmButton, Section, formatRelative } from "../../kit";
import { LinkCreator } from "../LinkCreator";
import { DEVICE, VENDORS } from "./models";

export function Provisioning({ phone }: { phone: Schemas["Device"] }) {
  const path = { tenant: useTenant(), key: phone.mac ?? "" };
  const vendor = VENDORS[phone.vendor ?? ""];
  const renew = (
    <ConfirmButton
      size="xs"
      danger={false}
      title="Renew the phone's credentials?"
      message="The phone gets a new SIP password at its next fetch. The old one works for a day at most."
      success="Credentials renewed"
      onConfirm={() => api.put(DEVICE, { path, body: { ...phone, secret: randomHex(24) } })}
    >
      Renew credentials
    </ConfirmButton>
  );
  return (
    <Section
      title="Provisioning"
      description="A new or reset phone needs this URL once. It then fetches changes by itself."
      actions={renew}
    >
      <Text size="sm">
        {typeof phone.provisioned_at === "string"
          ? `The phone was provisioned ${formatRelative(phone.provisioned_at)}.`
          : "The phone has not fetched its configuration yet."}
      </Text>
      {!vendor && (
        <Alert color="yellow">
          Phones of this vendor cannot be provisioned. Enter the extension's SIP settings by hand.
        </Alert>
      )}
      {!phone.extension && (
        <Alert color="yellow">Assign an extension first. A phone in stock gets no configuration.</Alert>
      )}
      <LinkCreator
        label="Provisioning URL"
        action="Create provisioning URL"
        disabled={!vendor || !phone.extension}
        token={{ device: phone.mac }}
        description={`Enter it in the phone's web interface, under ${vendor?.setting}. It works once, within a day.`}
      />
    </Section>
  );
}
