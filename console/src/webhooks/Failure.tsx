import { Alert, Button, Group } from "@mantine/core";
import { CircleAlert, Pause } from "lucide-react";
import { request } from "../api";
import { formatTime, sentence, useAction } from "../kit";
import type { Webhook } from "./webhook";

/** Says why a webhook gets no events at the moment. */
export function Failure({ url, webhook, nextTry }: { url: string; webhook: Webhook; nextTry?: string | null }) {
  const retry = useAction(() => request("POST", `${url}/retry`), { success: "Tandem is trying again" });
  if (webhook.paused) {
    return (
      <Alert role="status" icon={<Pause size={18} />} title="The webhook is paused">
        Tandem keeps the events, and delivers them in order when you resume it.
      </Alert>
    );
  }
  if (!webhook.last_error) return null;
  return (
    <Alert color="red" icon={<CircleAlert size={18} />} title="The last delivery failed">
      <Group justify="space-between" gap="xs">
        <span>
          {sentence(webhook.last_error)}{" "}
          {nextTry && `The next try is at ${formatTime(nextTry)}, and later events wait.`}
        </span>
        {nextTry && (
          <Button size="xs" variant="default" loading={retry.isPending} onClick={() => retry.run()}>
            Retry now
          </Button>
        )}
      </Group>
    </Alert>
  );
}
