import { Button, Divider, Group, Stack, Text } from "@mantine/core";
import { ExternalLink, Users } from "lucide-react";
import { Suspense, lazy, useEffect, useState } from "react";
import type { Schemas } from "../../api";
import { openOnce, opening } from "../../crm/calling/opening";
import { t } from "../../i18n";
import { formatDuration, formatPhone, toast } from "../../kit";
import type { WorkplaceProps } from "./AgentBar";
import { Outcome } from "./Outcome";
import { Recording } from "./Recording";
import { shortcut } from "./shortcuts";

const ConferenceDialog = lazy(() => import("./ConferenceDialog"));

type Call = Schemas["WorkplaceCall"];
export type CallProps = WorkplaceProps & { call: Call };

const STAGES = { ringing: t("Incoming call"), talking: t("Current call"), ended: t("Last call") };

function ScreenPop({ call: { id, stage }, link }: { call: Call; link: string }) {
  useEffect(() => {
    const isDue = opening() === "ringing" ? stage !== "ended" : opening() === "answered" && stage === "talking";
    if (isDue && !openOnce(id, link)) {
      toast.info(t("The browser blocked the record's tab. Allow pop-ups for this site."), "pop-blocked");
    }
  }, [id, stage, link]);
  return (
    <Button
      component="a"
      href={link}
      target="_blank"
      rel="noreferrer"
      size="xs"
      variant="default"
      leftSection={<ExternalLink size={14} />}
      {...shortcut("U")}
    >
      {t("Caller's record")}
    </Button>
  );
}

export function QueueCall({ hasShortcuts, ...props }: CallProps & { hasShortcuts: boolean }) {
  const { tenant, workplace, call } = props;
  const [isInviting, setInviting] = useState(false);
  const queue = workplace.queues.find(({ name }) => name === call.queue);
  const facts = [
    call.caller ? formatPhone(call.caller) : t("Anonymous"),
    queue?.display_name,
    t("Waited {duration}", { duration: formatDuration(call.wait_s) }),
  ];
  return (
    <Stack role="group" aria-label={STAGES[call.stage]} gap="xs" mt="xs">
      <Divider />
      <Group gap={6}>
        <Text size="sm" mr="auto">
          <b>{STAGES[call.stage]}</b> · {facts.filter(Boolean).join(" · ")}
        </Text>
        {call.stage === "talking" && (
          <>
            <Recording {...props} />
            <Button
              size="xs"
              variant="default"
              leftSection={<Users size={14} />}
              {...shortcut("C")}
              onClick={() => setInviting(true)}
            >
              {t("Conference")}
            </Button>
          </>
        )}
        {call.screen_pop && <ScreenPop call={call} link={call.screen_pop} />}
      </Group>
      {call.stage !== "ringing" && <Outcome {...{ tenant, call, hasShortcuts }} codes={queue?.outcomes ?? []} />}
      <Suspense>{isInviting && <ConferenceDialog tenant={tenant} onClose={() => setInviting(false)} />}</Suspense>
    </Stack>
  );
}
