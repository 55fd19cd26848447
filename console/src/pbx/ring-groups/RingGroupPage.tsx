import { ActionIcon, Group, Paper, Stack, Text } from "@mantine/core";
import { ArrowDown, ArrowUp } from "lucide-react";
import { DurationField, FieldRow, MultiPickerField, Section, SelectField, SwitchField } from "../../kit";
import { rangeError, toOptions } from "../fields";
import { branchError } from "../routing/branch";
import { BranchFields } from "../routing/BranchFields";
import { FlowPage, type FlowProps } from "../routing/flowViews";
import { RoutedForm, useRoutedForm } from "../routing/RoutedPage";
import { useExtensionLabel } from "../useExtensionLabel";
import { MEMBERS_MAX, RING_GROUP, STRATEGIES, readGroup, writeGroup } from "./ringGroup";

function Order({ members, onChange }: { members: string[]; onChange: (members: string[]) => void }) {
  const labelOf = useExtensionLabel();
  const mover = (index: number, to: number, Icon: typeof ArrowUp, word: string) => (
    <ActionIcon
      variant="default"
      aria-label={`Ring ${members[index]} ${word}`}
      disabled={to < 0 || to >= members.length}
      onClick={() => onChange(members.toSpliced(index, 1).toSpliced(to, 0, members[index] ?? ""))}
    >
      <Icon size={14} />
    </ActionIcon>
  );
  return (
    <Stack gap={6} role="list" aria-label="Ring order">
      {members.map((member, index) => (
        <Paper key={member} role="listitem" withBorder px="sm" py={6}>
          <Group gap="xs" wrap="nowrap">
            <Text size="sm" c="dimmed">
              {index + 1}.
            </Text>
            <Text size="sm" flex={1}>
              {labelOf(member)}
            </Text>
            {mover(index, index - 1, ArrowUp, "earlier")}
            {mover(index, index + 1, ArrowDown, "later")}
          </Group>
        </Paper>
      ))}
    </Stack>
  );
}

function RingGroupForm(saved: FlowProps) {
  const initial = readGroup(saved);
  const form = useRoutedForm(RING_GROUP, {
    initial,
    validate: ({ members, ring, delay, strategy, unanswered }) => ({
      members: members.length > MEMBERS_MAX && `A group has up to ${MEMBERS_MAX} members. Use a queue for more.`,
      ring: rangeError(ring, "1s", "10m"),
      delay: strategy === "staggered" && rangeError(delay, "1s", "2m"),
      "unanswered.target": branchError(unanswered, initial.unanswered),
    }),
    toBody: (group) => writeGroup(saved, group),
  });
  const { members, strategy } = form.values;
  return (
    <RoutedForm type={RING_GROUP} form={form}>
      <Section title="Ringing">
        <MultiPickerField name="members" kind="extension" label="Members" placeholder="Add an extension" required />
        <FieldRow>
          <SelectField name="strategy" label="Strategy" options={toOptions(STRATEGIES)} required />
          <DurationField
            name="ring"
            label={strategy === "in_turn" ? "Ring time for each member" : "Ring time"}
            required
          />
          {strategy === "staggered" && (
            <DurationField name="delay" label="Delay before the next member joins" required />
          )}
        </FieldRow>
        {strategy !== "together" && members.length > 1 && (
          <Order members={members} onChange={(next) => form.set("members", next)} />
        )}
        <SwitchField
          name="ignoreForwarding"
          label="Ignore call forwarding"
          description="The members' own phones always ring."
        />
      </Section>
      <Section title="Fallback">
        <BranchFields name="unanswered" label="If nobody answers" saved={initial.unanswered} flow={saved.flow.name} />
      </Section>
    </RoutedForm>
  );
}

export default function RingGroupPage() {
  return <FlowPage type={RING_GROUP}>{(saved) => <RingGroupForm {...saved} />}</FlowPage>;
}
