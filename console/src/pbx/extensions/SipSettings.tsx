import { Alert } from "@mantine/core";
import { useGet, useSession, useTenant } from "../../api";
import { CopyField, FieldRow } from "../../kit";

/** What a phone needs to register. `password` is known only right after it was set. */
export function SipSettings({ number, password }: { number: string; password?: string }) {
  const domain = useGet("/v1/tenants/{tenant}", { path: { tenant: useTenant() }, live: false }).data?.domain;
  const [proxy = location.hostname] = useSession().sip_proxies ?? [];
  return (
    <>
      {password && <Alert color="yellow">Copy the SIP password now. It is not shown again.</Alert>}
      <FieldRow>
        <CopyField label="SIP domain" value={domain ?? ""} />
        <CopyField label="Outbound proxy" value={proxy} />
        <CopyField label="SIP user name" value={number} />
        {password && <CopyField label="SIP password" value={password} />}
      </FieldRow>
    </>
  );
}
