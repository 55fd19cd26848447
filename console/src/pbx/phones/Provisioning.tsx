import { Alert, Text } from "@mantine/core";
import { type Schemas, api, randomHex, useTenant } from "../../api";
import { t, verbatim } from "../../i18n";
import { ConfirmButton, Section, formatRelative } from "../../kit";
import { May } from "../../kit/rights";
import { LinkCreator } from "../LinkCreator";
import { AdminPassword } from "./AdminPassword";
import { PhoneFirmware } from "./firmware/PhoneFirmware";
import { AppCode } from "./MobileApp";
import { DEVICE, VENDORS, adapterOf, isMobileApp } from "./models";

export function Provisioning({ phone }: { phone: Schemas["Device"] }) {
  const path = { tenant: useTenant(), key: phone.mac ?? "" };
  const vendor = VENDORS[phone.vendor ?? ""];
  const isApp = isMobileApp(phone.vendor);
  const adapter = adapterOf(phone);
  const isGrandstreamAdapter = adapter && phone.vendor === "grandstream";
  const renew = (
    <ConfirmButton
      size="xs"
      danger={false}
      title={t("Renew the phone's credentials?")}
      message={t("The phone gets a new SIP password at its next fetch. The old one works for a day at most.")}
      success={t("Credentials renewed")}
      onConfirm={() => api.put(DEVICE, { path, body: { ...phone, secret: randomHex(24) } })}
    >
      {t("Renew credentials")}
    </ConfirmButton>
  );
  return (
    <Section
      title={t("Provisioning")}
      description={t("A new or reset phone needs this URL once. It then fetches changes by itself.")}
      actions={renew}
    >
      <Text size="sm">
        {typeof phone.provisioned_at === "string"
          ? t("The phone was provisioned {when}.", { when: formatRelative(phone.provisioned_at) })
          : t("The phone has not fetched its configuration yet.")}
      </Text>
      {!vendor && !isApp && (
        <Alert color="yellow">
          {t("Phones of this vendor cannot be provisioned. Enter the extension's SIP settings by hand.")}
        </Alert>
      )}
      {!phone.extension && (
        <Alert color="yellow">{t("Assign an extension first. A phone in stock gets no configuration.")}</Alert>
      )}
      {isApp ? (
        <AppCode device={phone} />
      ) : (
        <LinkCreator
          label={t("Provisioning URL")}
          action={t("Create provisioning URL")}
          disabled={!vendor || !phone.extension}
          token={{ device: phone.mac }}
          file={adapter && phone.vendor === "cisco" ? `${adapter.name}.cfg` : undefined}
          description={t("Enter it in the phone's web interface, under {setting}. It works once, within a day.", {
            setting: isGrandstreamAdapter ? verbatim("Config Server Path") : vendor?.setting,
          })}
        />
      )}
      {vendor && (
        <May to="GET /v1/firmware">
          <PhoneFirmware phone={phone} />
        </May>
      )}
      {vendor && phone.managed_security && <AdminPassword key={path.key} mac={path.key} />}
    </Section>
  );
}
