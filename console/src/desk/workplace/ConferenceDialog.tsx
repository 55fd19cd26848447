// Call control has no three-way call, so the caller, the agent and a colleague meet in a conference room.

import { Alert, Text } from "@mantine/core";
import { api } from "../../api";
import { CALL } from "../../calls/control/actions";
import { t } from "../../i18n";
import { FormDialog, PickerField, SelectField, toast, useForm } from "../../kit";
import { labelOf } from "../../kit/names";
import type { CallProps } from "./QueueCall";

const [POLL_MS, POLLS_MAX] = [300, 30];

/** The agent's phone is busy until the room has taken the caller. */
async function untilFree(tenant: string, agent: string): Promise<void> {
  for (let polls = 0; polls < POLLS_MAX; polls += 1) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    const { items } = await api.get("/v1/tenants/{tenant}/busy", { path: { tenant }, query: { q: agent } });
    if (!items.some(({ number, talks }) => number === agent && talks)) return;
  }
  throw new Error(t("The conference did not start."));
}

async function start({ tenant, workplace, call }: CallProps, room: string, colleague: string): Promise<void> {
  const by = workplace.agent.extension;
  await api.post(`${CALL}/transfer`, { path: { tenant, id: call.call }, body: { room } });
  await untilFree(tenant, by);
  for (const from of new Set([by, colleague])) {
    const placed = await api.post("/v1/tenants/{tenant}/calls", { path: { tenant }, body: { from, by, room } });
    if (!placed.call) toast.warning(t("The extension's phone did not ring. The call records say why."));
  }
}

export default function ConferenceDialog({ onClose, ...props }: CallProps & { onClose: () => void }) {
  const rooms = props.workplace.rooms.map((room) => ({ value: room.name, label: labelOf(room) }));
  const form = useForm<{ room?: string; colleague?: string }>({
    initial: { room: rooms[0]?.value },
    onSubmit: ({ room = "", colleague = "" }) => start(props, room, colleague),
    onSuccess: onClose,
  });
  const hasRoom = rooms.length > 0 || form.isSubmitting;
  return (
    <FormDialog form={form} title={t("Conference")} submitLabel={hasRoom && t("Start conference")} onClose={onClose}>
      {hasRoom ? (
        <>
          <Text size="sm">{t("The caller moves to the room. Then your phone and your colleague's ring.")}</Text>
          <PickerField
            name="colleague"
            kind="extension"
            tenant={props.tenant}
            label={t("Colleague")}
            required
            data-autofocus
          />
          <SelectField name="room" label={t("Conference room")} options={rooms} required />
        </>
      ) : (
        <Alert color="yellow">{t("No conference room without a PIN is free. An administrator can add one.")}</Alert>
      )}
    </FormDialog>
  );
}
