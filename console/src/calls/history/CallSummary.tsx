import { Group, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { locale, t } from "../../i18n";
import { formatPhone } from "../../kit";
import { useTargetName } from "../display";
import { type Interaction, OutcomeBadge, resultDetail } from "./display";

const formatStart = (at: string): string =>
  new Date(at).toLocaleString(locale, { month: "short", day: "numeric", hour: "numeric", minute: "2-digit" });

/** A call in a few short lines, for a phone's screen. */
export function CallSummary({ call }: { call: Interaction }): ReactNode {
  const nameOf = useTargetName();
  const from = call.from_name || (call.from ? formatPhone(call.from) : t("Anonymous"));
  const to = nameOf(call.dialled) ?? nameOf(call.dialled_name) ?? (call.dialled_name || formatPhone(call.dialled));
  return (
    <>
      {from} → {to}
      <Group component="span" gap="2px 8px" mt={2}>
        <OutcomeBadge call={call} />
        <Text span size="xs" c="dimmed">
          {[formatStart(call.started_at), resultDetail(call)].filter(Boolean).join(" · ")}
        </Text>
      </Group>
    </>
  );
}
