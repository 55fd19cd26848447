import { Alert } from "@mantine/core";
import { useGet, useSession, useTenant } from "../../api";
import { t } from "../../i18n";
import { CopyField, FieldRow } from "../../kit";

/** What a phone needs to register. `password` is known only right after it was set. */
export function SipSettings({ number, password }: { number: string; password?: string }) {
  const domain = useGet("/v1/tenants/{tenant}", { path: { tenant: useTenant() }, live: false }).data?.domain;
  const [proxy = location.hostname] = useSession().sip_proxies ?? [];
  return (
    <>
      {password && <Alert color="yellow">{t("Copy the SIP password now. It is not shown again.")}</Alert>}
      <FieldRow>
        <CopyField label={t("SIP domain")} value={domain ?? ""} />
        <CopyField label={t("Outbound proxy")} value={proxy} />
        <CopyField label={t("SIP user name")} value={number} />
        {password && <CopyField label={t("SIP password")} value={password} />}
      </FieldRow>
    </>
  );
}
