import { Button } from "@mantine/core";
import { KeyRound } from "lucide-react";
import { useState } from "react";
import { useGet, useMay, useTenant } from "../../api";
import { t } from "../../i18n";
import { CopyField, Loaded } from "../../kit";

const PASSWORD = "/v1/tenants/{tenant}/devices/{key}/admin-password";

function Password({ mac }: { mac: string }) {
  const query = useGet(PASSWORD, { path: { tenant: useTenant(), key: mac }, live: false });
  const description = t("For the phone's web interface and menus. It changes when you renew the credentials.");
  return (
    <Loaded query={query}>
      {({ password }) => <CopyField label={t("Admin password")} value={password} description={description} />}
    </Loaded>
  );
}

/** The password of a phone with managed security. It is fetched only on request. */
export function AdminPassword({ mac }: { mac: string }) {
  const [isShown, setShown] = useState(false);
  if (!useMay()(`GET ${PASSWORD}`)) return null;
  if (isShown) return <Password mac={mac} />;
  return (
    <Button variant="default" w="fit-content" leftSection={<KeyRound size={15} />} onClick={() => setShown(true)}>
      {t("Show admin password")}
    </Button>
  );
}
