// One connected party of a live call, with the actions that apply to it.

import { Alert, Button, Group, Paper, Stack, Text } from "@mantine/core";
import { Grid3x3, type LucideIcon, Mic, MicOff, Pause, Phone, PhoneForwarded, Play, Smartphone } from "lucide-react";
import { Square, Volume2 } from "lucide-react";
import { type ComponentType, useState } from "react";
import { useMay } from "../../api";
import { refreshed } from "../../api/cache";
import { t } from "../../i18n";
import { StatusBadge, useAction } from "../../kit";
import { May } from "../../kit/rights";
import { partyText } from "../display";
import { type Leg, type PartyProps, failureOf, handOver, isMoving, toggle, usePartyRights } from "./actions";
import { DtmfDialog, type PartyDialogProps, PlayDialog, TransferDialog } from "./dialogs";

interface ButtonProps {
  icon: LucideIcon;
  label: string;
  disabled?: boolean;
}

function ActionButton({ icon: Icon, label, disabled, run }: ButtonProps & { run: () => Promise<unknown> }) {
  const action = useAction(() => run().then(refreshed));
  // A disabled button would lose the keyboard focus.
  const click = () => action.isPending || action.run();
  return (
    <Button
      variant="default"
      size="xs"
      leftSection={<Icon size={14} />}
      {...{ disabled }}
      aria-busy={action.isPending}
      onClick={click}
    >
      {label}
    </Button>
  );
}

function DialogButton(props: ButtonProps & PartyProps & { dialog: ComponentType<PartyDialogProps> }) {
  const { icon: Icon, label, disabled, dialog: Dialog, ...party } = props;
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button
        variant="default"
        size="xs"
        leftSection={<Icon size={14} />}
        {...{ disabled }}
        onClick={() => setOpen(true)}
      >
        {label}
      </Button>
      {isOpen && <Dialog {...party} onClose={() => setOpen(false)} />}
    </>
  );
}

function States({ leg }: { leg: Leg }) {
  const ringing = leg.last_move?.state === "ringing" && leg.last_move.kind;
  return (
    <Group gap={6} role="status">
      {leg.on_hold && <StatusBadge tone="warning">{t("On hold")}</StatusBadge>}
      {leg.held && <StatusBadge tone="warning">{t("Holding at the phone")}</StatusBadge>}
      {leg.muted && <StatusBadge tone="warning">{t("Muted")}</StatusBadge>}
      {leg.playing && <StatusBadge tone="info">{t("Hearing a prompt")}</StatusBadge>}
      {leg.at_mobile && <StatusBadge tone="info">{t("On the mobile")}</StatusBadge>}
      {ringing === "transfer" && <StatusBadge tone="info">{t("Being transferred")}</StatusBadge>}
      {ringing === "handover" && (
        <StatusBadge tone="info">{leg.at_mobile ? t("Phones ringing") : t("Mobile ringing")}</StatusBadge>
      )}
    </Group>
  );
}

function Actions(party: PartyProps) {
  const { call, leg } = party;
  const { mayMute, mayHold, mayHandOver } = usePartyRights(party);
  const mayPlay = useMay()("GET /v1/tenants/{tenant}/objects");
  return (
    <Group gap="xs">
      {mayHold && (
        <ActionButton
          icon={leg.on_hold ? Play : Pause}
          label={leg.on_hold ? t("Resume") : t("Hold")}
          run={() => toggle(party, leg.on_hold ? "resume" : "hold")}
        />
      )}
      {mayMute && (
        <ActionButton
          icon={leg.muted ? Mic : MicOff}
          label={leg.muted ? t("Unmute") : t("Mute")}
          run={() => toggle(party, leg.muted ? "unmute" : "mute")}
        />
      )}
      {mayHold && (
        <DialogButton
          {...party}
          icon={PhoneForwarded}
          label={t("Transfer")}
          disabled={isMoving(call)}
          dialog={TransferDialog}
        />
      )}
      {mayHold && <DialogButton {...party} icon={Grid3x3} label={t("Send DTMF")} dialog={DtmfDialog} />}
      {mayPlay && <DialogButton {...party} icon={Volume2} label={t("Play a prompt")} dialog={PlayDialog} />}
      {mayPlay && leg.playing && (
        <ActionButton icon={Square} label={t("Stop the prompt")} run={() => toggle(party, "stop")} />
      )}
      {mayHandOver && (
        <ActionButton
          icon={leg.at_mobile ? Phone : Smartphone}
          label={leg.at_mobile ? t("Move to the desk") : t("Move to mobile")}
          disabled={isMoving(call)}
          run={() => handOver(party)}
        />
      )}
    </Group>
  );
}

export function PartyCard({ call, leg }: PartyProps) {
  const [name, failure] = [partyText(leg.party), failureOf(leg)];
  return (
    <Paper withBorder p="md" radius="md" role="group" aria-label={t("Party {name}", { name })}>
      <Stack gap="sm">
        <Group justify="space-between" mih={26}>
          <Text fw={600}>{name}</Text>
          <States leg={leg} />
        </Group>
        <May to="POST /v1/tenants/{tenant}/calls/{id}/hold">
          <Actions call={call} leg={leg} />
        </May>
        {failure && (
          <Alert color="yellow" p="xs">
            {failure}
          </Alert>
        )}
      </Stack>
    </Paper>
  );
}
