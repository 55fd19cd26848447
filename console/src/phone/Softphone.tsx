import { Button, Portal } from "@mantine/core";
import { Phone } from "lucide-react";
import { type ReactElement, useEffect, useRef, useState } from "react";
import { useGet } from "../api";
import { t } from "../i18n";
import { setIceServers } from "./engine/ice";
import type { SipAccount } from "./engine/phone";
import { startPhone } from "./engine/tabs";
import { useShortcuts } from "./keyboard";
import { Panel } from "./Panel";
import classes from "./phone.module.css";
import { statusOf } from "./status";
import { openPanel, setPanelOpen, usePhoneState } from "./store";

const SESSION_POLL_MS = 30_000;

/**
 * Follows the TURN credentials, which expire, and a change of the tenant's domain. That change restarts the phone, so
 * it waits until a call has ended.
 */
function useCurrentAccount(account: SipAccount, isInCall: boolean): SipAccount {
  const current = useGet("/v1/session", { live: false, every: SESSION_POLL_MS, inBackground: true }).data?.phone;
  const { ice_servers } = current ?? account;
  useEffect(() => setIceServers(ice_servers ?? []), [ice_servers]);
  const [uri, setUri] = useState(account.uri);
  if (current?.username === account.username && current.uri !== uri && !isInCall) setUri(current.uri);
  return { ...account, uri };
}

/** Runs the phone, and renders its header button and its panel. */
export default function Softphone({ account: first }: { account: SipAccount }): ReactElement {
  const state = usePhoneState();
  const account = useCurrentAccount(first, Boolean(state.call));
  useShortcuts(state);
  const button = useRef<HTMLButtonElement>(null);
  const { extension, uri, username, password, push_key } = account;
  // Stopping the phone ends its call, so an equal session in a new object must not restart it.
  useEffect(
    () => startPhone({ extension, uri, username, password, push_key }),
    [extension, uri, username, password, push_key],
  );
  const close = (): void => {
    setPanelOpen(false);
    button.current?.focus();
  };
  const { label, tone } = statusOf(state);
  return (
    <>
      <Button
        ref={button}
        variant="default"
        px="xs"
        className={classes.button}
        style={{ "--status": `var(--tone-${tone})` }}
        aria-label={t("Phone: {label}", { label })}
        aria-expanded={state.isPanelOpen}
        onClick={state.isPanelOpen ? close : openPanel}
      >
        <Phone size={16} />
        <span className={classes.dot} />
        <span className={classes.status} aria-live="polite">
          {label}
        </span>
      </Button>
      {state.isPanelOpen && (
        <Portal>
          <Panel account={account} onClose={close} />
        </Portal>
      )}
    </>
  );
}
