// The legs of a call that has not ended.

import { Section, SimpleTable, formatTime } from "../../kit";
import { Party } from "../display";
import { Elapsed, HangUpButton, type LiveCall } from "../liveCall";

export function ActiveCall({ call }: { call: LiveCall }) {
  const description = (
    <>
      {call.answer ? "Connected" : "Unanswered"} for <Elapsed call={call} />. The call started at{" "}
      {formatTime(call.start)} and runs on node {call.node}.
    </>
  );
  return (
    <Section title="This call is active" description={description} actions={<HangUpButton call={call} />}>
      <SimpleTable
        label="Call legs"
        rows={call.legs}
        rowKey={(leg) => leg.id}
        columns={[
          { header: "Party", cell: (leg) => <Party number={leg.party} /> },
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
