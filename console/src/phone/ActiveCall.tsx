import { Button, Group, Stack, Text } from "@mantine/core";
import { type LucideIcon, Mic, MicOff, Pause, Phone, PhoneForwarded, PhoneOff, Play } from "lucide-react";
import { type ReactElement, useState } from "react";
import { monitoringOf } from "../desk/wallboard/monitoring";
import { t } from "../i18n";
import { formatPhone } from "../kit/format";
import { useFeatureCodes } from "../pbx/codes/useFeatureCodes";
import { startCallDrag } from "./drag";
import { type Shortcut, shortcutProps } from "./keyboard";
import { Keypad } from "./Keypad";
import { MoveToMobile } from "./MoveToMobile";
import classes from "./phone.module.css";
import { type CallState, type PhoneState, isThreeWay, partyLabel } from "./state";
import { CALL_COLOR, HANG_UP_COLOR } from "./status";
import { send } from "./store";
import { Timer } from "./Timer";
import { TransferForm } from "./TransferForm";

function Party({ call, isDraggable }: { call: CallState; isDraggable: boolean }): ReactElement {
  const { number, answeredAt } = call;
  const agent = monitoringOf(call, useFeatureCodes().of("monitor"))?.agent;
  const name = agent ? t("Monitoring {agent}", { agent }) : call.name;
  const hasName = name !== "" && name !== number;
  return (
    <div className={classes.party} draggable={isDraggable} onDragStart={startCallDrag}>
      <Text size="lg" fw={600} lh={1.3}>
        {hasName ? name : formatPhone(number)}
      </Text>
      <Group gap="xs" justify="center" c="dimmed" fz="sm">
        {hasName && !agent && <span>{formatPhone(number)}</span>}
        {answeredAt && (
          <span role="timer" aria-label={t("Call duration")}>
            <Timer since={answeredAt} />
          </span>
        )}
      </Group>
    </div>
  );
}

interface ControlProps {
  icon: LucideIcon;
  label: string;
  isOn: boolean;
  shortcut?: Shortcut;
  onClick: () => void;
}

function Control({ icon: Icon, label, isOn, shortcut, onClick }: ControlProps): ReactElement {
  return (
    <Button
      variant={isOn ? "filled" : "default"}
      h={52}
      px={0}
      fz="xs"
      onClick={onClick}
      {...(shortcut && shortcutProps(shortcut))}
    >
      <Stack gap={4} align="center">
        <Icon size={18} />
        {label}
      </Stack>
    </Button>
  );
}

function Controls({ call, canTransfer }: { call: CallState; canTransfer: boolean }): ReactElement {
  const [isTransferring, setTransferring] = useState(false);
  const { isMuted, isHeld, digits } = call;
  const toggleMute = (): void => send({ type: "mute", on: !isMuted });
  const toggleHold = (): void => send({ type: "hold", on: !isHeld });
  const toggleTransfer = (): void => setTransferring(!isTransferring);
  return (
    <>
      <Group grow gap={6}>
        <Control
          icon={isMuted ? MicOff : Mic}
          label={isMuted ? t("Unmute") : t("Mute")}
          isOn={isMuted}
          shortcut="mute"
          onClick={toggleMute}
        />
        {(canTransfer || !isThreeWay(call)) && (
          <Control
            icon={isHeld ? Play : Pause}
            label={isHeld ? t("Resume") : t("Hold")}
            isOn={isHeld}
            shortcut="hold"
            onClick={toggleHold}
          />
        )}
        {canTransfer && (
          <Control icon={PhoneForwarded} label={t("Transfer")} isOn={isTransferring} onClick={toggleTransfer} />
        )}
      </Group>
      {isTransferring && canTransfer ? (
        <TransferForm onDone={() => setTransferring(false)} />
      ) : (
        <Keypad onPress={(digit) => send({ type: "dtmf", digit })} />
      )}
      {digits && (
        <Text size="xs" c="dimmed" ta="center">
          {t("Keys sent: {digits}", { digits })}
        </Text>
      )}
    </>
  );
}

function SecondCallButtons({ second }: { second: CallState }): ReactElement | null {
  const { isMerged, phase } = second;
  if (isMerged && phase !== "connected") return null;
  return (
    <>
      <Button leftSection={<PhoneForwarded size={16} />} onClick={() => send({ type: "completeTransfer" })}>
        {isMerged ? t("Leave conference") : t("Complete transfer")}
      </Button>
      {!isMerged && phase === "connected" && (
        <Button variant="default" onClick={() => send({ type: "merge" })}>
          {t("Start conference")}
        </Button>
      )}
      <Button variant="default" onClick={() => send({ type: "cancelTransfer" })}>
        {isMerged ? t("Remove {name}", { name: partyLabel(second) }) : t("Cancel transfer")}
      </Button>
    </>
  );
}

/** A call that rings or is connected. During an attended transfer, the controls act on the consultation call. */
export function ActiveCall({ call, consultation, audioGap }: PhoneState & { call: CallState }): ReactElement {
  const isMonitoring = monitoringOf(call, useFeatureCodes().of("monitor")) !== undefined;
  const active = consultation ?? call;
  const isRinging = active.phase === "ringing";
  const isConnected = active.phase === "connected";
  return (
    <Stack gap="xs">
      {consultation && (
        <Text size="sm" c="dimmed" ta="center">
          {isThreeWay(consultation)
            ? t("In a conference with {call}", { call: partyLabel(call) })
            : t("{call} is on hold.", { call: partyLabel(call) })}
        </Text>
      )}
      <Party call={active} isDraggable={isConnected && !consultation} />
      {isConnected && <Controls call={active} canTransfer={!consultation} />}
      {isConnected && !consultation && <MoveToMobile />}
      {consultation && <SecondCallButtons second={consultation} />}
      {(!consultation || consultation.isMerged) && (
        <Group grow gap={6}>
          <Button
            color={HANG_UP_COLOR}
            {...shortcutProps("hangUp")}
            leftSection={<PhoneOff size={16} />}
            onClick={() => send({ type: "hangUp" })}
          >
            {t("Hang up")}
          </Button>
          {isRinging && (
            <Button
              color={CALL_COLOR}
              {...shortcutProps("answer")}
              leftSection={<Phone size={16} />}
              loading={active.isAnswering}
              onClick={() => send({ type: "answer" })}
            >
              {t("Answer")}
            </Button>
          )}
        </Group>
      )}
      {/* A monitored agent who has no call sends no audio, which is no fault. */}
      {audioGap && !isMonitoring && (
        <Text size="xs" c="dimmed" ta="center">
          {t("Last audio gap: {ms} ms", { ms: audioGap.ms })}
        </Text>
      )}
    </Stack>
  );
}
