// Shows the record of each outside party whose call rings at the user's extension, or is connected to it.

import { Button, CloseButton, Group, Paper, Portal, Stack, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { ExternalLink } from "lucide-react";
import { useEffect, useState } from "react";
import { type Schemas, api } from "../../api";
import { t } from "../../i18n";
import { formatPhone } from "../../kit/format";
import { toast } from "../../kit/toast";
import { usePhone } from "../../phone";
import classes from "../crm.module.css";
import { openOnce, opening } from "./opening";

type Pop = Schemas["ScreenPop"];

const POLL_MS = { inCall: 700, idle: 2_000, disabled: 30_000 };

/** Users get no call events, so this polls. A hidden tab's timers are slow, but its softphone rings with the others. */
function usePops(tenant: string): Pop[] {
  const { phase, call } = usePhone();
  const interval = call?.phase === "ringing" ? POLL_MS.inCall : POLL_MS.idle;
  const { data, isError, refetch } = useQuery({
    queryKey: ["screen-pops", tenant],
    queryFn: () => api.get("/v1/tenants/{tenant}/screen-pops", { path: { tenant } }),
    refetchInterval: ({ state }) => (state.data?.is_enabled === false ? POLL_MS.disabled : interval),
    refetchIntervalInBackground: true,
  });
  useEffect(() => void refetch({ cancelRefetch: false }), [phase, refetch]);
  return isError ? [] : (data?.items ?? []).filter(({ record }) => record);
}

function PopCard({ pop, onClose }: { pop: Pop; onClose: () => void }) {
  const { call, record, number, is_inbound, is_answered } = pop;
  const link = record?.link;
  useEffect(() => {
    const isDue = opening() === "ringing" || (opening() === "answered" && is_answered);
    if (link && is_inbound && isDue && !openOnce(call, link)) {
      toast.info(t("The browser blocked the record's tab. Allow pop-ups for this site."), "pop-blocked");
    }
  }, [call, link, is_inbound, is_answered]);
  const state = is_answered ? t("On the call") : is_inbound ? t("Incoming call") : t("Calling");
  return (
    <Paper
      withBorder
      shadow="lg"
      p="sm"
      radius="md"
      className={classes.pop}
      role="status"
      aria-label={t("Caller's record")}
    >
      <Group justify="space-between" wrap="nowrap">
        <Text size="xs" c="dimmed">
          {state} · {record?.source}
        </Text>
        <CloseButton size="sm" aria-label={t("Close the record")} onClick={onClose} />
      </Group>
      <Text fw={600}>{record?.name}</Text>
      <Text size="sm">{[record?.company, formatPhone(number)].filter(Boolean).join(" · ")}</Text>
      {link && (
        <Button
          component="a"
          href={link}
          target="_blank"
          rel="noreferrer"
          size="xs"
          mt="xs"
          rightSection={<ExternalLink size={14} />}
        >
          {t("Open in {source}", { source: record.source })}
        </Button>
      )}
    </Paper>
  );
}

export default function ScreenPops({ tenant }: { tenant: string }) {
  const [closed, setClosed] = useState<string[]>([]);
  const all = usePops(tenant);
  const close = (call: string) => setClosed([call, ...closed.filter((id) => all.some((pop) => pop.call === id))]);
  const pops = all.filter(({ call }) => !closed.includes(call));
  if (pops.length === 0) return null;
  return (
    <Portal>
      <Stack gap="xs" className={classes.pops}>
        {pops.map((pop) => (
          <PopCard key={pop.call} pop={pop} onClose={() => close(pop.call)} />
        ))}
      </Stack>
    </Portal>
  );
}
