// A call that has not ended: its parties with their controls, and its legs.

import { Group, SimpleGrid } from "@mantine/core";
import { Section, SimpleTable, formatTime } from "../../kit";
import { PartyCard } from "../control/PartyCard";
import { RecordButton } from "../control/RecordButton";
import { Party } from "../display";
import { Elapsed, HangUpButton, type LiveCall } from "../liveCall";

export function ActiveCall({ call }: { call: LiveCall }) {
  const description = (
    <>
      {call.answer ? "Connected" : "Unanswered"} for <Elapsed call={call} />. The call started at{" "}
      {formatTime(call.start)} and runs on node {call.node}.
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
    <Section title="This call is active" description={description} actions={actions}>
      {parties.length > 0 && (
        <SimpleGrid cols={{ base: 1, md: parties.length }}>
          {parties.map((leg) => (
            <PartyCard key={leg.party} call={call} leg={leg} />
          ))}
        </SimpleGrid>
      )}
      <SimpleTable
        label="Call legs"
        rows={call.legs}
        rowKey={(leg) => leg.id}
        columns={[
          { header: "Party", cell: (leg) => <Party number={leg.party} name={leg.party === call.from ? call.from_name : undefined} /> },
          { header: "Role", cell: (leg) => (leg.direction === "in" ? "Caller" : "Callee") },
          { header: "Address", cell: (leg) => leg.remote },
          { header: "Transport", cell: (leg) => leg.transport.toUpperCase() },
          { header: "Codec", cell: (leg) => leg.codec },
          { header: "Holding", cell: (leg) => (leg.held ? "Yes" : "No") },
        ]}
      />
    </Section>
  );
}
