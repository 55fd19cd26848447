import { Group, Stack, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { type Schemas, useTenant } from "../../api";
import { t } from "../../i18n";
import { Section, StatusBadge, TextLink, formatDateTime, tenantPath } from "../../kit";

interface Props {
  calls: Schemas["InteractionView"][];
  /** Links each note to its call. */
  hasLinks?: boolean;
}

/** The notes on these calls, if there are any. */
export function Notes({ calls, hasLinks }: Props): ReactNode {
  const tenant = useTenant();
  const notes = calls.flatMap((call) => (call.notes ?? []).map((note) => ({ call, ...note })));
  if (notes.length === 0) return null;
  return (
    <Section title={t("Notes")}>
      {notes.map(({ call, at, author, outcome, note }, index) => (
        <Stack key={index} gap={4}>
          <Group gap="xs">
            {outcome && <StatusBadge tone="info">{outcome}</StatusBadge>}
            <Text size="xs" c="dimmed">
              {author} · {formatDateTime(at)}
            </Text>
            {hasLinks && (
              <Text size="xs">
                <TextLink href={tenantPath(tenant, "history", call.id)}>
                  {t("Call of {time}", { time: formatDateTime(call.started_at) })}
                </TextLink>
              </Text>
            )}
          </Group>
          <Text size="sm" style={{ overflowWrap: "anywhere", whiteSpace: "pre-wrap" }}>
            {note}
          </Text>
        </Stack>
      ))}
    </Section>
  );
}
