import { Switch } from "@mantine/core";
import { type ReactElement, useState } from "react";
import { endPushSubscription } from "../failover/register";
import { t } from "../i18n";
import type { SipAccount } from "./engine/phone";
import { pushParameters, subscribe } from "./push";
import { send } from "./store";

/** Switches the notifications of calls on or off for this browser. */
export function PushSwitch({ account }: { account: SipAccount }): ReactElement {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState("");
  const toggle = async (isOn: boolean): Promise<void> => {
    setBusy(true);
    setError("");
    await (isOn ? subscribe(account) : endPushSubscription()).catch((cause: Error) => setError(cause.message));
    send({ type: "applyPush" });
    setBusy(false);
  };
  return (
    <Switch
      mt={4}
      size="xs"
      label={t("Notify me of calls")}
      description={t("Also while this page is closed.")}
      checked={pushParameters(account) !== ""}
      aria-busy={isBusy}
      error={error && <span role="alert">{error}</span>}
      onChange={(event) => isBusy || void toggle(event.currentTarget.checked)}
    />
  );
}
