// An active alert's acknowledgement and silence, and the buttons that decide it.

import { Button, Stack, Text } from "@mantine/core";
import { api } from "../api";
import { t } from "../i18n";
import { formatDateTime, useAction } from "../kit";
import { Author } from "../system/access/Author";
import type { Alert } from "./alerts";

export function Handling({ alert: { acknowledged_by, silenced_until } }: { alert: Alert }) {
  return (
    <>
      {acknowledged_by && (
        <Text size="xs" c="dimmed" mt={4}>
          {`${t("Acknowledged by")} `}
          <Author principal={acknowledged_by} />
        </Text>
      )}
      {silenced_until && (
        <Text size="xs" c="dimmed" mt={4}>
          {t("Silenced until {silencedUntil}", { silencedUntil: formatDateTime(silenced_until) })}
        </Text>
      )}
    </>
  );
}

function AcknowledgeButton({ id }: { id: number }) {
  const acknowledge = () => api.post("/v1/alerts/history/{id}/acknowledge", { path: { id } });
  const { run, isPending } = useAction(acknowledge, { success: t("Alert acknowledged") });
  return (
    <Button size="xs" variant="default" loading={isPending} onClick={() => run()}>
      {t("Acknowledge")}
    </Button>
  );
}

/** Only an alert in the history has an ID. A new one is not there yet, and a customer's, such as low balance, never. */
export function HandlingButtons({ alert, onSilence }: { alert: Alert; onSilence: () => void }) {
  return (
    <Stack gap={4} miw="max-content">
      {!!alert.id && !alert.acknowledged_by && <AcknowledgeButton id={alert.id} />}
      {alert.kind !== "emergency_call_failed" && (
        <Button size="xs" variant="default" onClick={onSilence}>
          {t("Silence")}
        </Button>
      )}
    </Stack>
  );
}
