// The media faults of a call's legs, each with its evidence and what to check.

import { Group, Stack, Text } from "@mantine/core";
import type { Message } from "../../api";
import { language, t } from "../../i18n";
import { MEDIA_FAULTS } from "../../i18n/server/mediaFaults";
import { reword } from "../../i18n/server/reword";
import { Section, StatusBadge } from "../../kit";
import { type Cdr, partyText } from "../display";
import { faultLabel, faultTone } from "../faults";

const inWords = (text: string, message?: Message) =>
  (message && language !== "en" && reword(MEDIA_FAULTS, message)) || text;

const partyOf = (cdr: Cdr, leg: string) =>
  leg === "caller"
    ? t("Caller: {from}", { from: partyText(cdr.from, cdr.from_name) })
    : t("Callee: {to}", { to: partyText(cdr.to, cdr.to_name) });

export function Faults({ attempts }: { attempts: Cdr[] }) {
  const faults = attempts.flatMap((cdr) => (cdr.faults ?? []).map((fault) => ({ cdr, fault })));
  if (faults.length === 0) return null;
  return (
    <Section title={faults.length === 1 ? t("Media fault") : t("Media faults")}>
      <Stack gap="lg">
        {faults.map(({ cdr, fault }) => (
          <Stack key={`${cdr.id} ${fault.leg} ${fault.code}`} gap={4}>
            <Group gap="xs">
              <StatusBadge tone={faultTone(fault.code)}>{faultLabel(fault)}</StatusBadge>
              <Text size="sm" c="dimmed">
                {partyOf(cdr, fault.leg)}
              </Text>
            </Group>
            <Text fw={500} style={{ overflowWrap: "anywhere" }}>
              {inWords(fault.description, fault.messages?.[0])}
            </Text>
            <Text size="sm" c="dimmed">
              {inWords(fault.advice, fault.messages?.[1])}
            </Text>
          </Stack>
        ))}
      </Stack>
    </Section>
  );
}
