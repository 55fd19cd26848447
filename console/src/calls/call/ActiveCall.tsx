// A call that has not ended: its parties with their controls, and its legs.

import { Group, SimpleGrid } from "@mantine/core";
import { rich, t } from "../../i18n";
import { Section, SimpleTable, formatTime } from "../../kit";
import { PartyCard } from "../control/PartyCard";
import { RecordButton } from "../control/RecordButton";
import type { Leg } from "../control/actions";
import { Party } from "../display";
import { Elapsed, HangUpButton, type LiveCall } from "../liveCall";

/** Tandem dials both legs of an originated call, so a leg's direction does not tell its role. */
function roleOf(call: LiveCall, leg: Leg): string {
  const isIncoming = leg.direction === "in";
  const callsItself = call.from === call.to && call.legs.some((other) => other.direction === "in");
  const isCaller = callsItself ? isIncoming : leg.party === call.from || (isIncoming && leg.party !== call.to);
  return isCaller ? t("Caller") : t("Callee");
}

function holdOf(leg: Leg): string {
  return [leg.on_hold && t("On hold"), leg.held && t("Holding at the phone")].filter(Boolean).join(", ") || t("No");
}

export function ActiveCall({ call }: { call: LiveCall }) {
  const description = (
    <>
      {call.answer
        ? rich("Connected for {elapsed}.", { elapsed: <Elapsed call={call} /> })
        : rich("Unanswered for {elapsed}.", { elapsed: <Elapsed call={call} /> })}{" "}
      {t("The call started at {time} and runs on node {node}.", { time: formatTime(call.start), node: call.node })}
    </>
  );
  const parties = call.legs
    .filter((leg) => leg.connected)
    .toSorted((a, b) => Number(b.party === call.from) - Number(a.party === call.from));
  const actions = (
    <Group gap="xs">
      <RecordButton call={call} />
      <HangUpButton call={call} />
    </Group>
  );
  return (
    <Section title={t("This call is active")} description={description} actions={actions}>
      {parties.length > 0 && (
        <SimpleGrid cols={{ base: 1, md: parties.length }}>
          {parties.map((leg) => (
            <PartyCard key={leg.party} call={call} leg={leg} />
          ))}
        </SimpleGrid>
      )}
      <SimpleTable
        label={t("Call legs")}
        rows={[...call.legs, ...(call.linked_legs ?? [])]}
        rowKey={(leg) => leg.id}
        columns={[
          {
            header: t("Party"),
            cell: (leg) => <Party number={leg.party} name={leg.party === call.from ? call.from_name : undefined} />,
          },
          { header: t("Role"), cell: (leg) => roleOf(call, leg) },
          { header: t("Address"), cell: (leg) => leg.remote },
          { header: t("Transport"), cell: (leg) => leg.transport.toUpperCase() },
          { header: t("Codec"), cell: (leg) => leg.codec },
          { header: t("Hold|noun"), cell: holdOf },
        ]}
      />
    </Section>
  );
}
