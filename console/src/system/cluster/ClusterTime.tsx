// Cluster time beside the nodes' clocks, and the operator's step to them.

import { Alert, Stack } from "@mantine/core";
import { TriangleAlert } from "lucide-react";
import { type Schemas, api, useGet } from "../../api";
import { ConfirmButton, DescriptionList, Loaded, Section, SimpleTable, StatusBadge, plural, useNow } from "../../kit";

type Time = Schemas["ClusterTimeView"];
const PATH = "/v1/cluster/time";

/** Clocks that are this close count as agreeing, as they do for the server. */
const IN_STEP_S = 2;

const UNITS = [
  ["day", 86_400],
  ["hour", 3_600],
  ["minute", 60],
] as const;

/** "4 days", "90 seconds". */
function span(seconds: number): string {
  const [unit, size] = UNITS.find(([, size]) => seconds >= 2 * size) ?? ["second", 1];
  return plural(Math.round(seconds / size), unit);
}

const moment = (time: string | number) =>
  new Date(time).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "long" });

function Offset({ clock, time }: { clock: string; time: Time }) {
  const aheadS = (Date.parse(clock) - Date.parse(time.cluster_time)) / 1_000;
  if (Math.abs(aheadS) <= IN_STEP_S) return <StatusBadge tone="good">In step</StatusBadge>;
  return <StatusBadge tone="warning">{`${span(Math.abs(aheadS))} ${aheadS > 0 ? "ahead" : "behind"}`}</StatusBadge>;
}

const isOff = ({ ahead_s }: Time) => Math.abs(ahead_s ?? 0) > IN_STEP_S;

function problemsOf(time: Time, hasQuorum: boolean): string[] {
  const { clocks, unconfirmed_s } = time;
  const aheadS = time.ahead_s ?? 0;
  return [
    !clocks &&
      (hasQuorum
        ? "No quorum of the nodes' clocks agrees, so cluster time cannot be set. Correct the clocks first."
        : "The comparison of the nodes' clocks needs a quorum."),
    isOff(time) &&
      `Cluster time is ${span(Math.abs(aheadS))} ${aheadS > 0 ? "ahead of" : "behind"} the nodes' clocks. ` +
        "Correct the clocks, or if they are right, set cluster time.",
    unconfirmed_s > 0 &&
      `Cluster time has skipped a downtime of ${span(unconfirmed_s)}. ` +
        "Invoices, dunning and retention are late by that time until you confirm it.",
  ].filter((problem) => problem !== false);
}

function Consequences({ time: { cluster_time, clocks } }: { time: Time }) {
  const now = useNow();
  return (
    <Stack gap="sm">
      <DescriptionList
        items={[
          { label: "Cluster time", value: moment(cluster_time) },
          { label: "Nodes' clocks", value: clocks && <b>{moment(clocks)}</b> },
          { label: "This computer", value: moment(now) },
        ]}
      />
      <div>
        Cluster time steps to the nodes' clocks. Invoices that are then due are issued, and retention deletes what is
        then too old. <b>Neither can be undone.</b> Active calls go on.
      </div>
      <div>Tandem refuses if the nodes' clocks are more than two minutes from this computer's.</div>
    </Stack>
  );
}

function SetButton({ time }: { time: Time }) {
  const verb = time.unconfirmed_s > 0 && !isOff(time) ? "Confirm" : "Set";
  return (
    <ConfirmButton
      size="xs"
      disabled={!time.clocks}
      title="Are the nodes' clocks right?"
      message={<Consequences time={time} />}
      success="Cluster time is set and confirmed"
      // All nodes can share one bad time source, so the browser's clock is the independent check.
      onConfirm={() => api.post(PATH, { body: { expected: new Date().toISOString() } })}
    >
      {`${verb} cluster time`}
    </ConfirmButton>
  );
}

export function ClusterTime({ hasQuorum }: { hasQuorum: boolean }) {
  const query = useGet(PATH, { every: 2_000 });
  return (
    <Section
      title="Cluster time"
      description="It dates CDRs, and drives schedules, invoices and retention. It does not follow a clock that jumps."
      actions={query.data && <SetButton time={query.data} />}
    >
      <Loaded query={query}>
        {(time) => (
          <>
            {problemsOf(time, hasQuorum).map((problem, index) => (
              <Alert key={index} color="yellow" role="status" icon={<TriangleAlert size={18} />}>
                {problem}
              </Alert>
            ))}
            <DescriptionList items={[{ label: "Cluster time", value: moment(time.cluster_time) }]} />
            <SimpleTable
              label="Clocks"
              rows={time.nodes}
              rowKey={({ name }) => name}
              columns={[
                { header: "Node", cell: ({ name }) => name },
                { header: "Clock", cell: ({ clock }) => moment(clock) },
                { header: "Against cluster time", cell: ({ clock }) => <Offset clock={clock} time={time} /> },
              ]}
            />
          </>
        )}
      </Loaded>
    </Section>
  );
}
