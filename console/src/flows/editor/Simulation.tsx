// Runs a simulated call through the flow as it is edited.

import { Alert, Button, Group, Select, Stack, Text, TextInput, Timeline } from "@mantine/core";
import { Play } from "lucide-react";
import { type FormEvent, useState } from "react";
import { api, type Schemas } from "../../api";
import { t } from "../../i18n";
import { ErrorAlert, StatusBadge } from "../../kit";
import { useNames } from "../../kit/names";
import { kindOf } from "../model/catalogue";
import { type Flow, own } from "../model/flow";
import { outcomesOf } from "../model/outcomes";
import { errorsOf } from "../model/problems";
import { type Visit, visitsOf } from "../model/transcript";
import { KindIcon } from "./KindIcon";
import { Panel } from "./Panel";
import { ProblemList } from "./ProblemList";
import { useEditor } from "./useEditor";

export type Script = Omit<Schemas["RehearsalBody"], "flow">;

const ANSWERED = "answered";
const PHONES: { value: Schemas["Unanswered"] | typeof ANSWERED; label: string }[] = [
  { value: ANSWERED, label: t("Somebody answers") },
  { value: "no_answer", label: t("Nobody answers") },
  { value: "busy", label: t("All are busy") },
  { value: "unreachable", label: t("All are offline") },
];

function Transcript({ visits }: { visits: Visit[] }) {
  const { flow } = useEditor();
  return (
    <Timeline bulletSize={26} lineWidth={2} role="log" aria-label={t("Simulated call")}>
      {visits.map(({ step: name, lines, outcome }, index) => {
        const step = own(flow.steps, name);
        const title = (
          <Group gap="xs" fz="sm" fw={600}>
            {name}
            {outcome && <StatusBadge tone="good">{outcome}</StatusBadge>}
          </Group>
        );
        return (
          <Timeline.Item key={index} title={title} bullet={step && <KindIcon kind={kindOf(step)} size={22} />}>
            <Text size="sm">{lines.join(" ")}</Text>
          </Timeline.Item>
        );
      })}
    </Timeline>
  );
}

function webhookOutcomes(flow: Flow) {
  const outcomes = Object.values(flow.steps).flatMap((step) => (step.http || step.stream ? outcomesOf(step) : []));
  // A simulated bot never transfers.
  const possible = outcomes.filter(({ key, isCustom }) => isCustom || key !== "no_answer");
  return [...new Map(possible.map(({ key, label }) => [key, { value: key, label }])).values()];
}

interface SimulationProps {
  script: Script;
  visits?: Visit[];
  onScript: (script: Script) => void;
  onResult: (visits?: Visit[]) => void;
  onClose: () => void;
}

export function Simulation({ script, visits, onScript, onResult, onClose }: SimulationProps) {
  const { tenant, flow, problems, isSendable, actions, showRefusal, clearRefusal } = useEditor();
  const [error, setError] = useState<unknown>();
  const [isRunning, setRunning] = useState(false);
  const [errors, replies] = [errorsOf(problems), webhookOutcomes(flow)];
  const names = useNames();
  const hasBot = Object.values(flow.steps).some((step) => step.stream);
  const keysError = /[^0-9*#A-D]/.test(script.keys ?? "") ? t("Use digits, * and #.") : undefined;
  const change = (changed: Script) => onScript({ ...script, ...changed });
  const run = async (event: FormEvent) => {
    event.preventDefault();
    if (keysError || !isSendable) return;
    setRunning(true);
    setError(undefined);
    clearRefusal();
    onResult();
    try {
      const input = { path: { tenant, key: flow.name }, body: { ...script, flow } };
      const { steps } = await api.post("/v1/tenants/{tenant}/flows/{key}/rehearsal", input);
      const { findingText, namingOf } = await import("../../pbx/numbers/route/stops");
      onResult(visitsOf(flow, steps, (found) => findingText(found, namingOf(undefined, names))));
    } catch (failure) {
      if (!showRefusal(failure)) setError(failure);
    }
    setRunning(false);
  };
  return (
    <Panel title={t("Simulate a call")} onClose={onClose}>
      <Stack component="form" gap="sm" onSubmit={run}>
        <TextInput
          type="datetime-local"
          label={t("Time of the call")}
          description={t("In the account's time zone. Leave it empty for the current time.")}
          value={script.at ?? ""}
          onChange={(event) => change({ at: event.currentTarget.value || undefined })}
        />
        <TextInput
          label={t("Keys that the caller presses")}
          placeholder={t("Such as 1 or 1234#")}
          error={keysError}
          value={script.keys ?? ""}
          onChange={(event) => change({ keys: event.currentTarget.value.replace(/[\s,]/g, "") })}
        />
        <Select
          label={t("When phones ring")}
          data={PHONES}
          allowDeselect={false}
          value={script.unanswered ?? ANSWERED}
          onChange={(value) => change({ unanswered: value === ANSWERED ? undefined : value })}
        />
        {Object.values(flow.steps).some((step) => step.caller) && (
          <TextInput
            type="tel"
            label={t("Caller's number")}
            placeholder={t("Withheld")}
            value={script.from ?? ""}
            onChange={(event) => change({ from: event.currentTarget.value.replace(/[\s().-]/g, "") })}
          />
        )}
        {Object.values(flow.steps).some((step) => step.night_mode) && (
          <Select
            label={t("Night mode")}
            placeholder={t("As it is at present")}
            clearable
            data={[
              { value: "true", label: t("On") },
              { value: "false", label: t("Off") },
            ]}
            value={script.night_mode?.toString() ?? null}
            onChange={(value) => change({ night_mode: value ? value === "true" : undefined })}
          />
        )}
        {replies.length > 0 && (
          <Select
            label={hasBot ? t("Bots and webhooks end with") : t("Webhooks reply")}
            description={t("The simulation sends no request.")}
            placeholder={hasBot ? t("Success") : t("First connected outcome")}
            data={replies}
            value={script.server ?? null}
            onChange={(server) => change({ server })}
          />
        )}
        <Button type="submit" leftSection={<Play size={15} />} loading={isRunning} disabled={!isSendable}>
          {t("Run simulation")}
        </Button>
      </Stack>
      {errors.length > 0 && (
        <Alert color="red" p="xs" title={t("Fix these problems first")}>
          <ProblemList problems={errors} onOpen={(step) => (step ? actions.select(step) : onClose())} />
        </Alert>
      )}
      <ErrorAlert error={error} />
      {visits && <Transcript visits={visits} />}
    </Panel>
  );
}
