import { Switch } from "@mantine/core";
import { Gauge } from "lucide-react";
import { useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import {
  DurationField,
  FieldRow,
  LinkButton,
  Loaded,
  NumberField,
  Section,
  SelectField,
  SwitchField,
  tenantPath,
} from "../../kit";
import { useField } from "../../kit";
import { CallLabelSection, labelBody } from "../CallLabelSection";
import { rangeError, toOptions } from "../fields";
import { RecordSwitch } from "../RecordSwitch";
import { BoundGreeting } from "../routing/BranchFields";
import { RoutedForm, RoutedPage, useRoutedForm, useSavedName } from "../routing/RoutedPage";
import { Agents } from "./Agents";
import { Destinations, destinationErrors, destinationsBody, toBranches } from "./Destinations";
import { QUEUE, type Queue, STRATEGIES, fromRow, skillsError, toRow } from "./queue";
import { WorkplaceFields, workplaceBody } from "./WorkplaceFields";

const BLANK: Queue = {
  strategy: "longest_idle",
  ring: "15s",
  wrap_up: "10s",
  longest_wait: "10m",
  answer_within: "20s",
  music: "hold-music",
};

function PeriodicMessage() {
  const { value, onChange } = useField<string | null>("message");
  return (
    <>
      <Switch
        label={t("Play a periodic message")}
        description={t("It plays before the position is announced, or else every 30 seconds.")}
        checked={Boolean(value)}
        onChange={(event) => onChange(event.currentTarget.checked ? "please-hold" : undefined)}
      />
      {value && <BoundGreeting name="message" label={t("Periodic message")} />}
    </>
  );
}

function QueueForm({ queue }: { queue: Queue }) {
  const rules = useGet("/v1/tenants/{tenant}", { path: { tenant: useTenant() }, live: false }).data?.dial_rules;
  const saved = toBranches(queue);
  const form = useRoutedForm(QUEUE, {
    initial: { ...BLANK, ...queue, ...saved, agents: (queue.agents ?? []).map(toRow) },
    validate: (values) => ({
      agents: skillsError(values.agents),
      ring: rangeError(values.ring, "1s", "10m"),
      wrap_up: rangeError(values.wrap_up, "0s", "1h"),
      answer_within: rangeError(values.answer_within, "1s", "1h"),
      announce: rangeError(values.announce, "10s", "1h"),
      longest_wait: rangeError(values.longest_wait, "1s", "10h"),
      ...destinationErrors(values, rules),
    }),
    toBody: (values) => ({
      ...values,
      ...labelBody(values, queue),
      ...destinationsBody(values, queue, rules),
      ...workplaceBody(values, queue),
      message: values.message ?? (queue.message && ""),
      pause_after_misses: values.pause_after_misses ?? (queue.pause_after_misses && 0),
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
          <NumberField
            name="pause_after_misses"
            label={t("Pause after missed calls")}
            description={t("An agent who misses this many calls in a row is paused.")}
            placeholder={t("Never")}
            max={10}
          />
        </FieldRow>
      </Section>
      <Section title={t("Waiting callers")}>
        <FieldRow>
          <BoundGreeting name="music" label={t("Music on hold")} />
          <DurationField name="announce" label={t("Announce the position every")} placeholder={t("Never")} />
          <DurationField name="longest_wait" label={t("Maximum wait")} required />
          <NumberField name="places" label={t("Maximum waiting callers")} placeholder={t("No limit")} />
        </FieldRow>
        <PeriodicMessage />
        <SwitchField
          name="calls_back"
          label={t("Offer callbacks")}
          description={t("A caller presses 1, hangs up and keeps the position.")}
        />
      </Section>
      <Destinations values={form.values} saved={saved} />
      <CallLabelSection />
      <WorkplaceFields />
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
    <LinkButton href={tenantPath(tenant, "wallboard")} variant="default" leftSection={<Gauge size={15} />}>
      {t("Open wallboard")}
    </LinkButton>
  );
  return (
    <RoutedPage type={QUEUE} actions={wallboard}>
      {name ? <Loaded query={query}>{(queue) => <QueueForm queue={queue} />}</Loaded> : <QueueForm queue={BLANK} />}
    </RoutedPage>
  );
}
