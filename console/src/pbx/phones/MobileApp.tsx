// The mobile app is a device whose MAC address is made up. Its QR code holds the device's one-time provisioning URL.

import { Alert, Button, Group, Radio, Stack, Text } from "@mantine/core";
import { QrCode as QrIcon, Smartphone } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, randomHex, useTenant } from "../../api";
import { t, verbatim } from "../../i18n";
import { CopyField, QrCode, useAction } from "../../kit";
import { APPS, DEVICE } from "./models";

function Code({ vendor, url }: { vendor: string; url: string }) {
  const app = APPS[vendor]?.label;
  // The server gives Groundwire's URL the app's own scheme, if it is an HTTPS URL.
  const link = vendor === "linphone" ? verbatim(`linphone-config:${url}`) : url;
  if (link.startsWith("http:")) {
    return <Alert color="yellow">{t("{app} needs provisioning over HTTPS. Ask your provider for it.", { app })}</Alert>;
  }
  return (
    <Stack>
      <Text size="sm">{t("Install {app} on the mobile phone, and scan this code in the app.", { app })}</Text>
      <QrCode text={url} label={t("QR code for the mobile app")} />
      <Group gap="sm">
        <Text size="sm">{t("If you are reading this on that phone:")}</Text>
        <Button component="a" href={link} variant="default" leftSection={<Smartphone size={15} />}>
          {t("Open in {app}", { app })}
        </Button>
      </Group>
      <CopyField label={t("Provisioning URL")} value={url} description={t("It works once, within a day.")} />
    </Stack>
  );
}

/** Shows the code for an app that has a `mac`, or else adds an app to the extension first. */
export function AppCode({ device: { mac, extension, vendor: saved } }: { device: Schemas["Device"] }) {
  const tenant = useTenant();
  const [vendor, setVendor] = useState(saved ?? "linphone");
  const link = useAction(async () => {
    // No vendor has an address that starts with 02.
    const device = mac ?? `02${randomHex(5)}`;
    const body = { vendor, model: APPS[vendor]?.model, extension };
    if (!mac) await api.create(DEVICE, { path: { tenant, key: device }, body });
    return api.post("/v1/tenants/{tenant}/tokens", { path: { tenant }, body: { device } });
  });
  if (link.data?.url) return <Code vendor={vendor} url={link.data.url} />;
  const pushNote = t("Rings while it is closed, through the push server of Acrobits, which gets its SIP password.");
  return (
    <>
      {!mac && (
        <Radio.Group aria-label={t("Mobile app")} value={vendor} onChange={setVendor}>
          <Stack gap="xs">
            {Object.entries(APPS).map(([value, { label }]) => (
              <Radio
                key={value}
                {...{ value, label }}
                description={value === "acrobits" && pushNote}
                disabled={link.isPending}
              />
            ))}
          </Stack>
        </Radio.Group>
      )}
      <Button
        variant="default"
        w="fit-content"
        leftSection={<QrIcon size={15} />}
        disabled={!extension}
        loading={link.isPending}
        onClick={() => link.run()}
      >
        {mac ? t("Create QR code") : t("Add mobile app")}
      </Button>
    </>
  );
}
