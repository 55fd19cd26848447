import { Button, Group, Text, TextInput } from "@mantine/core";
import { type ReactElement, useState } from "react";
import { api, useAll, useIsFrozen } from "../../api";
import { t } from "../../i18n";
import { Section, formatDateTime, useAction } from "../../kit";
import type { ExtensionRef } from "./save";

const SCHEDULED_CALL = "/v1/tenants/{tenant}/appointments/{id}";

/** The next time at which this computer's clock shows `time`. */
function nextOccurrence(time: string): string {
  const [hours = 0, minutes = 0] = time.split(":").map(Number);
  const next = new Date();
  next.setHours(hours, minutes, 0, 0);
  if (next.getTime() <= Date.now()) next.setDate(next.getDate() + 1);
  return next.toISOString();
}

export function WakeUpCall({ tenant, extension }: ExtensionRef): ReactElement {
  const [time, setTime] = useState("07:00");
  const isFrozen = useIsFrozen();
  const path = { tenant, id: `wake-up-${extension}` };
  const scheduled = useAll("/v1/tenants/{tenant}/appointments", { path: { tenant } });
  const current = scheduled.data?.find(({ id }) => id === path.id);
  const set = useAction(() => api.put(SCHEDULED_CALL, { path, body: { calls: extension, at: nextOccurrence(time) } }));
  const cancel = useAction(() => api.delete(SCHEDULED_CALL, { path }), { success: t("Wake-up call cancelled") });
  return (
    <Section
      title={t("Wake-up call")}
      description={t("The call rings up to three times, five minutes apart, even during DND.")}
    >
      <Group gap="xs" align="flex-end">
        <TextInput
          type="time"
          label={t("Time")}
          value={time}
          onChange={(event) => setTime(event.currentTarget.value)}
        />
        <Button variant="default" disabled={!time || isFrozen} loading={set.isPending} onClick={() => set.run()}>
          {t("Set wake-up call")}
        </Button>
        {current && !isFrozen && (
          <Button variant="default" loading={cancel.isPending} onClick={() => cancel.run()}>
            {t("Cancel wake-up call")}
          </Button>
        )}
      </Group>
      {current && (
        <Text size="sm" role="status">
          {t("The wake-up call is set for {time}.", { time: formatDateTime(current.at) })}
        </Text>
      )}
    </Section>
  );
}
