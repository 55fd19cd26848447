// The mobile app is a device whose MAC address is made up. Its QR code holds the device's one-time provisioning URL.

import { Button, Stack, Text } from "@mantine/core";
import { QrCode as QrIcon } from "lucide-react";
import { api, randomHex, useTenant } from "../../api";
import { t } from "../../i18n";
import { CopyField, QrCode, useAction } from "../../kit";
import { APP_VENDOR, DEVICE } from "./models";

/** Shows the code for the app with this `mac`, or else adds an app to the extension first. */
export function AppCode({ mac, extension }: { mac?: string; extension?: string | null }) {
  const tenant = useTenant();
  const link = useAction(async () => {
    // No vendor has an address that starts with 02.
    const device = mac ?? `02${randomHex(5)}`;
    const body = { vendor: APP_VENDOR, model: "mobile", extension };
    if (!mac) await api.create(DEVICE, { path: { tenant, key: device }, body });
    return api.post("/v1/tenants/{tenant}/tokens", { path: { tenant }, body: { device } });
  });
  const url = link.data?.url;
  if (!url) {
    return (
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
    );
  }
  return (
    <Stack>
      <Text size="sm">{t("Install Linphone on the mobile phone, and scan this code in the app.")}</Text>
      <QrCode text={url} label={t("QR code for the mobile app")} />
      <CopyField label={t("Provisioning URL")} value={url} description={t("It works once, within a day.")} />
    </Stack>
  );
}
