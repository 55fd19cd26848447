import { ActionIcon, Alert, CloseButton, Group, Paper, SegmentedControl, Stack, Text } from "@mantine/core";
import { Headphones } from "lucide-react";
import { type KeyboardEvent, type ReactElement, Suspense, lazy, useState } from "react";
import { useSession } from "../api";
import { t } from "../i18n";
import { ActiveCall } from "./ActiveCall";
import { useCallerIds } from "./callerId";
import { CallerIdSelect } from "./CallerIdSelect";
import { CallPull } from "./CallPull";
import { Devices } from "./Devices";
import { Dialer } from "./Dialer";
import type { SipAccount } from "./engine/phone";
import { History } from "./History";
import { useCallFocus } from "./keyboard";
import { isDtmfKey } from "./Keypad";
import classes from "./phone.module.css";
import { PushSwitch } from "./PushSwitch";
import { PANEL_ID, send, usePhoneState } from "./store";

const PhoneBookSearch = lazy(() => import("../crm/phoneBook/PhoneBookSearch"));

const VIEWS = [
  { value: "keypad", label: t("Keypad") },
  { value: "contacts", label: t("Contacts") },
  { value: "history", label: t("History") },
];

interface IdleProps {
  account: SipAccount;
  /** The prefix of the chosen caller ID. */
  choice: string;
  onChoose: (prefix: string) => void;
}

function IdlePhone({ account, choice, onChoose }: IdleProps): ReactElement {
  const [view, setView] = useState("keypad");
  const callerIds = useCallerIds(useSession().tenant ?? undefined);
  const chosen = callerIds.find((one) => one.prefix === choice);
  const prefix = chosen?.prefix;
  return (
    <>
      <CallPull extension={account.extension} />
      <SegmentedControl aria-label={t("View")} size="xs" data={VIEWS} value={view} onChange={setView} />
      <CallerIdSelect offered={callerIds} chosen={chosen} onChange={onChoose} />
      {view === "keypad" && <Dialer uri={account.uri} prefix={prefix} />}
      {view === "contacts" && (
        <Suspense>
          <PhoneBookSearch onChoose={(number) => send({ type: "dial", number, prefix })} />
        </Suspense>
      )}
      {view === "history" && <History extension={account.extension} prefix={prefix} />}
      {account.push_key && <PushSwitch account={account} />}
    </>
  );
}

/** The panel is not modal: the user keeps working on the page, and can drag the call onto it. */
export function Panel({ account, onClose }: { account: SipAccount; onClose: () => void }): ReactElement {
  const state = usePhoneState();
  const { call, message } = state;
  useCallFocus(call?.phase);
  const [showsDevices, setShowsDevices] = useState(false);
  // The choice ends with the panel, so that no call presents a number that the user does not see.
  const [callerId, setCallerId] = useState("");
  const onKeyDown = ({ key, altKey, ctrlKey, target, currentTarget }: KeyboardEvent): void => {
    // React also passes on the keys of a dialog that the panel has opened.
    if (target instanceof Node && !currentTarget.contains(target)) return;
    // Alt and a digit choose an agent's outcome code. AltGr, which some layouts need for "#", also sets Ctrl.
    if (altKey && !ctrlKey) return;
    if (key === "Escape") onClose();
    else if (call && isDtmfKey(key) && !(target instanceof HTMLInputElement)) send({ type: "dtmf", digit: key });
  };
  return (
    <Paper
      component="section"
      id={PANEL_ID}
      aria-label={t("Phone")}
      tabIndex={-1}
      className={classes.panel}
      withBorder
      shadow="lg"
      radius="md"
      p="sm"
      onKeyDown={onKeyDown}
    >
      <Stack gap="xs">
        <Group gap={4}>
          <Text fw={600} size="sm" flex={1}>
            {t("Extension {extension}", { extension: account.extension })}
          </Text>
          <ActionIcon
            variant={showsDevices ? "light" : "subtle"}
            color="gray"
            aria-label={t("Audio devices")}
            title={t("Audio devices")}
            aria-expanded={showsDevices}
            onClick={() => setShowsDevices(!showsDevices)}
          >
            <Headphones size={16} />
          </ActionIcon>
          <CloseButton aria-label={t("Close phone")} onClick={onClose} />
        </Group>
        {showsDevices && <Devices />}
        {message && (
          <Alert
            role={message.isError ? "alert" : "status"}
            color={message.isError ? "red" : "blue"}
            p="xs"
            withCloseButton
            closeButtonLabel={t("Dismiss")}
            onClose={() => send({ type: "dismiss" })}
          >
            {message.text}
          </Alert>
        )}
        {call ? (
          <ActiveCall {...state} call={call} />
        ) : (
          <IdlePhone account={account} choice={callerId} onChoose={setCallerId} />
        )}
      </Stack>
    </Paper>
  );
}
