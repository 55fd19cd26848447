// The part of a trunk's page that runs its test, and shows the last results.

import { Accordion, Alert, Button, Group, Progress, Stack, Text } from "@mantine/core";
import { useDisclosure } from "@mantine/hooks";
import { CirclePause, Play, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { useAllows, useGet } from "../../../api";
import { Loaded, Section, StatusBadge, formatDateTime, formatMoney, formatPhone, plural } from "../../../kit";
import type { Trunk } from "../model";
import { CheckList } from "./CheckList";
import { CHECKS, STATES, type TrunkTest, checkLabel, failures } from "./checks";
import { StartDialog, StartForm } from "./StartTest";
import { useCurrency } from "./useCurrency";

/** A test's progress causes no event. */
const PROGRESS_POLL_MS = 1_000;
const PURPOSE = "Each node calls a DID of this cluster through the carrier, and one call moves to another node.";
const CHECK_COUNT = Object.keys(CHECKS).length;

/** Newest first. */
function useTests(trunk: string): { data: TrunkTest[] | undefined; error: unknown; refetch: () => unknown } {
  const path = { key: trunk };
  const { data, error, refetch } = useGet("/v1/trunks/{key}/tests", { path });
  useGet("/v1/trunks/{key}/tests", { path, enabled: data?.items[0]?.state === "running", every: PROGRESS_POLL_MS });
  return { data: data?.items, error, refetch };
}

function outcome(test: TrunkTest): string {
  const { state, checks } = test;
  const skipped = checks.filter(({ result }) => result === "skipped").length;
  const failed = failures(test).map(({ name }) => checkLabel(name));
  if (state === "running") return `${checks.length} of ${CHECK_COUNT} checks are done`;
  if (state === "interrupted") return `The test's node was lost after ${plural(checks.length, "check")}`;
  if (state === "failed") return failed.join(", ");
  return skipped > 0 ? `${plural(checks.length - skipped, "check")} passed, ${skipped} skipped` : "All checks passed";
}

function Summary({ test, currency }: { test: TrunkTest; currency?: string }): ReactNode {
  const { state, started, scheduled, did, via, calls, cost } = test;
  const facts = [
    `${formatDateTime(started)}${scheduled ? ", scheduled" : ""}`,
    via ? `${formatPhone(did)} via ${formatPhone(via)}` : formatPhone(did),
    plural(calls, "call"),
    ...(currency || Number(cost) > 0 ? [`cost ${formatMoney(cost, currency)}`] : []),
  ];
  return (
    <Group component="span" justify="space-between" pr="xs" gap="4px var(--mantine-spacing-md)">
      <Group component="span" gap="xs" wrap="nowrap" align="flex-start">
        <StatusBadge tone={STATES[state].tone}>{STATES[state].label}</StatusBadge>
        <Text span size="sm" fw={500}>
          {outcome(test)}
        </Text>
      </Group>
      <Text span size="sm" c="dimmed">
        {facts.join(" · ")}
      </Text>
    </Group>
  );
}

/** The newest run is unfolded, unless it had passed before it first appeared. */
function Runs({ tests, currency }: { tests: TrunkTest[]; currency?: string }): ReactNode {
  const [newest] = tests;
  const unfolded = newest && newest.state !== "passed" ? String(newest.id) : null;
  return (
    <Accordion key={newest?.id} variant="contained" defaultValue={unfolded}>
      {tests.map((test) => (
        <Accordion.Item key={test.id} value={String(test.id)} bg="transparent">
          <Accordion.Control>
            <Summary test={test} currency={currency} />
          </Accordion.Control>
          <Accordion.Panel>
            <Stack gap="sm">
              {test.state === "running" && (
                <Progress aria-label="Progress of the test" value={(100 * test.checks.length) / CHECK_COUNT} animated />
              )}
              {test.state === "interrupted" && <Text size="sm">The results are incomplete. Run the test again.</Text>}
              <CheckList test={test} />
            </Stack>
          </Accordion.Panel>
        </Accordion.Item>
      ))}
    </Accordion>
  );
}

const PAUSED = (
  <Alert color="yellow" role="status" icon={<CirclePause size={18} />} title="The scheduled test is paused">
    Another run would exceed its daily calls or cost. It resumes at midnight UTC, or when you raise the limit.
  </Alert>
);

const NO_SOURCES = (
  <Alert color="yellow" role="status" icon={<TriangleAlert size={18} />} title="The test's calls cannot come back">
    The trunk refuses inbound calls. Choose “Edit”, and enter the carrier's source addresses.
  </Alert>
);

interface TestsProps {
  trunk: Trunk;
  /** The trunk has just been added, so the form is on the page until the first test starts. */
  isNew: boolean;
  onSkip: () => void;
}

export function TrunkTests({ trunk, isNew, onSkip }: TestsProps): ReactNode {
  const { name = "", test: schedule } = trunk;
  const [query, currency] = [useTests(name), useCurrency(trunk)];
  const [isStarting, dialog] = useDisclosure();
  const newest = query.data?.[0];
  const mayStart = useAllows("POST /v1/trunks/{key}/tests");
  const isLastStep = isNew && mayStart && !newest;
  const { did, via } = newest ?? schedule ?? {};
  const start = { trunk: name, initial: { did, via: via ?? undefined }, onStart: dialog.close };
  const run = mayStart && !isLastStep && (
    <Button size="xs" leftSection={<Play size={14} />} disabled={newest?.state === "running"} onClick={dialog.open}>
      Run test
    </Button>
  );
  const repeats = schedule ? ` It repeats every ${schedule.every ?? "1h"}.` : "";
  return (
    <Section
      title={isLastStep ? "Last step: test the trunk" : "Trunk test"}
      description={PURPOSE + repeats}
      actions={run}
    >
      {newest?.paused && PAUSED}
      {(isLastStep || newest?.state === "failed") && !trunk.from?.length && NO_SOURCES}
      <Loaded query={query}>
        {(tests) => {
          if (isLastStep) return <StartForm {...start} onClose={onSkip} />;
          if (!newest) return <Text size="sm">This trunk has not been tested.</Text>;
          return <Runs tests={tests} currency={currency} />;
        }}
      </Loaded>
      {isStarting && <StartDialog {...start} onClose={dialog.close} />}
    </Section>
  );
}
