// The agent's phone mixes a three-way call, so the queue call goes on, with its recording and its survey.

import { Text } from "@mantine/core";
import { t } from "../../i18n";
import { FormDialog, PickerField, useForm } from "../../kit";
import { openPanel, send, usePhoneState } from "../../phone/store";

export default function ConferenceDialog({ tenant, onClose }: { tenant: string; onClose: () => void }) {
  const { call, consultation } = usePhoneState();
  const form = useForm<{ colleague?: string }>({
    initial: {},
    onSubmit: async ({ colleague = "" }) => {
      send({ type: "addParty", number: colleague });
      openPanel();
    },
    onSuccess: onClose,
  });
  const obstacle =
    call?.phase !== "connected"
      ? t("This call is at another phone. Use that phone's conference key to add a colleague.")
      : consultation && t("Your phone already has a second call.");
  return (
    <FormDialog form={form} title={t("Conference")} submitLabel={!obstacle && t("Start conference")} onClose={onClose}>
      <Text size="sm">
        {obstacle ?? t("The caller is on hold until your colleague answers. Then all three can talk.")}
      </Text>
      {!obstacle && (
        <PickerField name="colleague" kind="extension" tenant={tenant} label={t("Colleague")} required data-autofocus />
      )}
    </FormDialog>
  );
}
