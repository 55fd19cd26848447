import { Button } from "@mantine/core";
import { Gauge } from "lucide-react";
import { Link } from "wouter";
import { useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { DurationField, FieldRow, Loaded, NumberField, Section, SelectField, SwitchField, tenantPath } from "../../kit";
import { CallLabelSection, labelBody } from "../CallLabelSection";
import { rangeError, toOptions } from "../fields";
import { RecordSwitch } from "../RecordSwitch";
import { BoundGreeting } from "../routing/BranchFields";
import { RoutedForm, RoutedPage, useRoutedForm, useSavedName } from "../routing/RoutedPage";
import { Agents } from "./Agents";
import { QUEUE, type Queue, STRATEGIES, fromRow, skillsError, toRow } from "./queue";

const BLANK: Queue = {
  strategy: "longest_idle",
  ring: "15s",
  wrap_up: "10s",
  longest_wait: "10m",
  answer_within: "20s",
  music: "hold-music",
};

function QueueForm({ queue }: { queue: Queue }) {
  const form = useRoutedForm(QUEUE, {
    initial: { ...BLANK, ...queue, agents: (queue.agents ?? []).map(toRow) },
    validate: (values) => ({
      agents: skillsError(values.agents),
      ring: rangeError(values.ring, "1s", "10m"),
      wrap_up: rangeError(values.wrap_up, "0s", "1h"),
      answer_within: rangeError(values.answer_within, "1s", "1h"),
      announce: rangeError(values.announce, "10s", "1h"),
      longest_wait: rangeError(values.longest_wait, "1s", "10h"),
    }),
    toBody: (values) => ({
      ...values,
      ...labelBody(values, queue),
      priority: values.priority ?? 0,
      agents: values.agents.map(fromRow),
    }),
  });
  return (
    <RoutedForm type={QUEUE} form={form}>
      <Agents />
      <Section title={t("Distribution")}>
        <FieldRow>
          <SelectField name="strategy" label={t("Strategy")} options={toOptions(STRATEGIES)} required />
          <DurationField name="ring" label={t("Ring time for each agent")} required />
          <DurationField
            name="wrap_up"
            label={t("Wrap-up time")}
            description={t("An agent's break after each call.")}
            required
          />
          <DurationField
            name="answer_within"
            label={t("Service level target")}
            description={t("The service level is the share of calls answered within this time.")}
            required
          />
          <NumberField
            name="priority"
            label={t("Priority")}
            description={t("From 0 to 9. An agent of several queues serves the highest first.")}
            placeholder="0"
            max={9}
          />
        </FieldRow>
      </Section>
      <Section
        title={t("Waiting callers")}
        description={t("For overflow to voicemail or another team, use the queue in a call flow.")}
      >
        <FieldRow>
          <BoundGreeting name="music" label={t("Music on hold")} />
          <DurationField name="announce" label={t("Announce the position every")} placeholder={t("Never")} />
          <DurationField name="longest_wait" label={t("Maximum wait")} required />
          <NumberField name="places" label={t("Maximum waiting callers")} placeholder={t("No limit")} />
        </FieldRow>
        <SwitchField
          name="calls_back"
          label={t("Offer callbacks")}
          description={t("A caller presses 1, hangs up and keeps the position.")}
        />
      </Section>
      <CallLabelSection />
      <Section title={t("Supervision")}>
        <RecordSwitch label={t("Record calls")} />
        <SwitchField
          name="tells_agents"
          label={t("Monitoring tone")}
          description={t("The agent hears a tone when a supervisor listens in.")}
        />
      </Section>
    </RoutedForm>
  );
}

export default function QueuePage() {
  const [tenant, name] = [useTenant(), useSavedName()];
  const query = useGet("/v1/tenants/{tenant}/queues/{key}", {
    path: { tenant, key: name ?? "" },
    enabled: Boolean(name),
  });
  const wallboard = (
    <Button component={Link} href={tenantPath(tenant, "wallboard")} variant="default" leftSection={<Gauge size={15} />}>
      {t("Open wallboard")}
    </Button>
  );
  return (
    <RoutedPage type={QUEUE} actions={wallboard}>
      {name ? <Loaded query={query}>{(queue) => <QueueForm queue={queue} />}</Loaded> : <QueueForm queue={BLANK} />}
    </RoutedPage>
  );
}
