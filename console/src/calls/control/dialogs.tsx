// The dialogs of call control: transfer, play a prompt, send DTMF, and place a call.

import { Text } from "@mantine/core";
import { useLocation } from "wouter";
import { api, useSession } from "../../api";
import { t } from "../../i18n";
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
    success: t("Transfer started"),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      form={form}
      title={t("Transfer {party}", { party: partyText(leg.party) })}
      submitLabel={t("Transfer")}
      onClose={onClose}
    >
      <DestinationFields tenant={call.tenant} hasVoicemail />
      <Text size="sm" c="dimmed">
        {t("If nobody answers, the call continues as it is now.")}
      </Text>
    </FormDialog>
  );
}

const BUILT_IN_PROMPTS = [
  { value: "please-hold", label: t("“Please hold” (built in)") },
  { value: "call-recorded", label: t("Recording notice (built in)") },
  { value: "beep", label: t("Beep (built in)") },
];

export function PlayDialog({ call, leg, onClose }: PartyDialogProps) {
  const form = useForm<{ prompt?: string; loop?: boolean; isForAll?: boolean }>({
    initial: {},
    onSubmit: ({ prompt = "", loop, isForAll }) =>
      api.post(`${CALL}/play`, { path: pathOf(call), body: { prompt, loop, party: isForAll ? undefined : leg.id } }),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      form={form}
      title={t("Play a prompt to {party}", { party: partyText(leg.party) })}
      submitLabel={t("Play")}
      onClose={onClose}
    >
      <PickerField
        name="prompt"
        kind="prompt"
        tenant={call.tenant}
        extra={BUILT_IN_PROMPTS}
        label={t("Prompt")}
        required
      />
      <SwitchField name="isForAll" label={t("Play it to all parties")} />
      <SwitchField name="loop" label={t("Repeat until stopped")} />
    </FormDialog>
  );
}

export function DtmfDialog({ call, leg, onClose }: PartyDialogProps) {
  const form = useForm<{ digits?: string }>({
    initial: {},
    onSubmit: ({ digits = "" }) =>
      api.post(`${CALL}/dtmf`, { path: pathOf(call), body: { digits: digits.replace(/\s/g, ""), party: leg.id } }),
    success: t("Digits sent"),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      form={form}
      title={t("Send DTMF to {party}", { party: partyText(leg.party) })}
      submitLabel={t("Send")}
      onClose={onClose}
    >
      <TextField
        name="digits"
        type="tel"
        label={t("Digits")}
        description={t("Up to 16 of 0 to 9, * and #.")}
        required
      />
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
      else toast.warning(t("The extension's phone did not ring. The call records say why."));
    },
  });
  return (
    <FormDialog form={form} title={t("Place a call")} submitLabel={t("Call|verb")} onClose={onClose}>
      <Text size="sm">
        {isAdmin
          ? t("The extension's phones ring first. On answer, the destination is called.")
          : t("Your phones ring first. On answer, the destination is called.")}
      </Text>
      {isAdmin && <PickerField name="from" kind="extension" tenant={tenant} label={t("Calling extension")} required />}
      <DestinationFields tenant={tenant} />
    </FormDialog>
  );
}
