import { Alert, Button, Group } from "@mantine/core";
import { CircleAlert, Pause } from "lucide-react";
import { request } from "../api";
import { t } from "../i18n";
import { formatTime, sentence, useAction } from "../kit";
import type { Webhook } from "./webhook";

/** Says why a webhook gets no events at the moment. */
export function Failure({ url, webhook, nextTry }: { url: string; webhook: Webhook; nextTry?: string | null }) {
  const retry = useAction(() => request("POST", `${url}/retry`), { success: t("Tandem is trying again") });
  if (webhook.paused) {
    return (
      <Alert role="status" icon={<Pause size={18} />} title={t("The webhook is paused")}>
        {t("Tandem keeps the events, and delivers them in order when you resume it.")}
      </Alert>
    );
  }
  if (!webhook.last_error) return null;
  return (
    <Alert color="red" icon={<CircleAlert size={18} />} title={t("The last delivery failed")}>
      <Group justify="space-between" gap="xs">
        <span>
          {sentence(webhook.last_error)}{" "}
          {nextTry && t("The next try is at {time}, and later events wait.", { time: formatTime(nextTry) })}
        </span>
        {nextTry && (
          <Button size="xs" variant="default" loading={retry.isPending} onClick={() => retry.run()}>
            {t("Retry now")}
          </Button>
        )}
      </Group>
    </Alert>
  );
}
