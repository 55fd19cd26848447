// The dialogs of call control: transfer, play a prompt, send DTMF, and place a call.

import { Text } from "@mantine/core";
import { useLocation } from "wouter";
import { api, useSession } from "../../api";
import { FormDialog, PickerField, SwitchField, TextField, tenantPath, toast, useForm } from "../../kit";
import { partyText } from "../display";
import { CALL, type PartyProps, pathOf } from "./actions";
import { DestinationFields, type DestinationValues, destinationOf } from "./Destination";

export type PartyDialogProps = PartyProps & { onClose: () => void };

export function TransferDialog({ call, leg, onClose }: PartyDialogProps) {
  const form = useForm<DestinationValues>({
    initial: { kind: "extension" },
    onSubmit: (values) =>
      api.post(`${CALL}/transfer`, { path: pathOf(call), body: { ...destinationOf(values), party: leg.id } }),
    success: "Transfer started",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={`Transfer ${partyText(leg.party)}`} submitLabel="Transfer" onClose={onClose}>
      <DestinationFields tenant={call.tenant} hasVoicemail />
      <Text size="sm" c="dimmed">
        If nobody answers, the call continues as it is now.
      </Text>
    </FormDialog>
  );
}

const BUILT_IN_PROMPTS = [
  { value: "please-hold", label: "“Please hold” (built in)" },
  { value: "call-recorded", label: "Recording notice (built in)" },
  { value: "beep", label: "Beep (built in)" },
];

export function PlayDialog({ call, leg, onClose }: PartyDialogProps) {
  const form = useForm<{ prompt?: string; loop?: boolean; isForAll?: boolean }>({
    initial: {},
    onSubmit: ({ prompt = "", loop, isForAll }) =>
      api.post(`${CALL}/play`, { path: pathOf(call), body: { prompt, loop, party: isForAll ? undefined : leg.id } }),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={`Play a prompt to ${partyText(leg.party)}`} submitLabel="Play" onClose={onClose}>
      <PickerField name="prompt" kind="prompt" tenant={call.tenant} extra={BUILT_IN_PROMPTS} label="Prompt" required />
      <SwitchField name="isForAll" label="Play it to all parties" />
      <SwitchField name="loop" label="Repeat until stopped" />
    </FormDialog>
  );
}

export function DtmfDialog({ call, leg, onClose }: PartyDialogProps) {
  const form = useForm<{ digits?: string }>({
    initial: {},
    onSubmit: ({ digits = "" }) =>
      api.post(`${CALL}/dtmf`, { path: pathOf(call), body: { digits: digits.replace(/\s/g, ""), party: leg.id } }),
    success: "Digits sent",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={`Send DTMF to ${partyText(leg.party)}`} submitLabel="Send" onClose={onClose}>
      <TextField name="digits" type="tel" label="Digits" description="Up to 16 of 0 to 9, * and #." required />
    </FormDialog>
  );
}

export function OriginateDialog({ tenant, onClose }: { tenant: string; onClose: () => void }) {
  const [{ role, phone }, [, navigate]] = [useSession(), useLocation()];
  const isAdmin = role !== "user" && role !== "supervisor";
  const initial: DestinationValues & { from?: string } = { kind: "number", from: phone?.extension };
  const form = useForm({
    initial,
    onSubmit: (values) =>
      api.post("/v1/tenants/{tenant}/calls", {
        path: { tenant },
        body: { ...destinationOf(values), from: values.from ?? "" },
      }),
    onSuccess: ({ call }) => {
      onClose();
      if (call) navigate(tenantPath(tenant, "calls", call));
      else toast.warning("The extension's phone did not ring. The call records say why.");
    },
  });
  return (
    <FormDialog form={form} title="Place a call" submitLabel="Call" onClose={onClose}>
      <Text size="sm">
        {isAdmin ? "The extension's" : "Your"} phones ring first. On answer, the destination is called.
      </Text>
      {isAdmin && <PickerField name="from" kind="extension" tenant={tenant} label="Calling extension" required />}
      <DestinationFields tenant={tenant} />
    </FormDialog>
  );
}
