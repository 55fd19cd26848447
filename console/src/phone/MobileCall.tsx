// "Call from my mobile": the switch rings the user's mobile, and then calls the number as the extension.

import { Button, type ButtonProps, Group, TextInput } from "@mantine/core";
import { Smartphone } from "lucide-react";
import { type FormEvent, useState } from "react";
import { api, useGet, useMay, useSession } from "../api";
import { t } from "../i18n";
import { formatPhone, toE164, toast, useAction } from "../kit";
import { useDialRules } from "../kit/form/dialRules";

/** Every mobile takes these as emergency numbers. They apply without the tenant's own. */
const MOBILE_EMERGENCY = ["112", "911"];

/** Undefined for a user without a mobile number, or without the right to place a call. */
export function useMobileCall() {
  const session = useSession();
  const [tenant, extension] = [session.tenant ?? "", session.phone?.extension ?? ""];
  const read = { path: { tenant, extension }, enabled: extension !== "", live: false };
  const mobile = useGet("/v1/tenants/{tenant}/reach/{extension}", read).data?.mobile;
  const mayCall = useMay()("POST /v1/tenants/{tenant}/calls");
  const emergency = useDialRules(tenant)?.emergency ?? MOBILE_EMERGENCY;
  const { run, isPending } = useAction(async (to: string) => {
    const body = { from: extension, to, mobile: true };
    const { call } = await api.post("/v1/tenants/{tenant}/calls", { path: { tenant }, body });
    if (call) toast.info(t("Your mobile is ringing. Answer it and press 1."));
    else toast.warning(t("Your mobile did not ring. The call history says why."));
  });
  const dial = (typed: string): void => {
    const number = toE164(typed);
    // Only the mobile's own network knows where the caller is.
    if (emergency.includes(number)) location.assign(`tel:${number}`);
    else if (number && !isPending) run(number);
  };
  return mayCall && mobile ? { dial, isPending } : undefined;
}

/** With `isIcon`, the button fits beside "Call back". */
export function MobileCallButton({ number, isIcon, ...props }: ButtonProps & { number: string; isIcon?: boolean }) {
  const call = useMobileCall();
  if (!call) return null;
  const [label, icon] = [t("Call from my mobile"), <Smartphone size={16} />];
  const look = isIcon
    ? { px: 8, title: label, "aria-label": `${label}: ${formatPhone(number)}`, children: icon }
    : { leftSection: icon, children: label };
  return (
    <Button
      variant="default"
      {...props}
      {...look}
      disabled={!number.trim()}
      aria-busy={call.isPending}
      onClick={() => call.dial(number)}
    />
  );
}

export function MobileCallForm() {
  const [call, [number, setNumber]] = [useMobileCall(), useState("")];
  if (!call) return null;
  const submit = (event: FormEvent) => {
    event.preventDefault();
    call.dial(number);
  };
  return (
    <Group component="form" gap="xs" onSubmit={submit}>
      <TextInput
        type="tel"
        size="md"
        flex="3 1 180px"
        required
        aria-label={t("Number to dial")}
        placeholder={t("Extension or number")}
        value={number}
        onChange={(event) => setNumber(event.currentTarget.value)}
      />
      <Button type="submit" variant="default" flex="auto" h={42} leftSection={<Smartphone size={18} />}>
        {t("Call from my mobile")}
      </Button>
    </Group>
  );
}
