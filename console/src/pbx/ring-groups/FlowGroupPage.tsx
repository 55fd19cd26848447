import { ActionIcon, Group, Paper, Stack, Text } from "@mantine/core";
import { ArrowDown, ArrowUp } from "lucide-react";
import { t } from "../../i18n";
import { DurationField, FieldRow, MultiPickerField, Section, SelectField, SwitchField } from "../../kit";
import { rangeError, toOptions } from "../fields";
import { branchError } from "../routing/branch";
import { BranchFields } from "../routing/BranchFields";
import { FlowPage, type FlowProps } from "../routing/flowViews";
import { RoutedForm, useRoutedForm } from "../routing/RoutedPage";
import { useExtensionLabel } from "../useExtensionLabel";
import { FLOW_GROUP, MEMBERS_MAX, STRATEGIES, readGroup, writeGroup } from "./flowGroup";

function Order({ members, onChange }: { members: string[]; onChange: (members: string[]) => void }) {
  const labelOf = useExtensionLabel();
  const mover = (index: number, to: number, Icon: typeof ArrowUp, label: string) => (
    <ActionIcon
      variant="default"
      aria-label={label}
      disabled={to < 0 || to >= members.length}
      onClick={() => onChange(members.toSpliced(index, 1).toSpliced(to, 0, members[index] ?? ""))}
    >
      <Icon size={14} />
    </ActionIcon>
  );
  return (
    <Stack gap={6} role="list" aria-label={t("Ring order")}>
      {members.map((member, index) => (
        <Paper key={member} role="listitem" withBorder px="sm" py={6}>
          <Group gap="xs" wrap="nowrap">
            <Text size="sm" c="dimmed">
              {index + 1}.
            </Text>
            <Text size="sm" flex={1}>
              {labelOf(member)}
            </Text>
            {mover(index, index - 1, ArrowUp, t("Ring {member} earlier", { member: members[index] }))}
            {mover(index, index + 1, ArrowDown, t("Ring {member} later", { member: members[index] }))}
          </Group>
        </Paper>
      ))}
    </Stack>
  );
}

function FlowGroupForm(saved: FlowProps) {
  const initial = readGroup(saved);
  const form = useRoutedForm(FLOW_GROUP, {
    initial,
    validate: ({ members, ring, delay, strategy, unanswered }) => ({
      members:
        members.length > MEMBERS_MAX &&
        t("A group has up to {membersMax} members. Use a queue for more.", { membersMax: MEMBERS_MAX }),
      ring: rangeError(ring, "1s", "10m"),
      delay: strategy === "staggered" && rangeError(delay, "1s", "2m"),
      "unanswered.target": branchError(unanswered, initial.unanswered),
    }),
    toBody: (group) => writeGroup(saved, group),
  });
  const { members, strategy } = form.values;
  return (
    <RoutedForm type={FLOW_GROUP} form={form}>
      <Section title={t("Ringing")}>
        <MultiPickerField
          name="members"
          kind="extension"
          label={t("Members")}
          placeholder={t("Add an extension")}
          required
        />
        <FieldRow>
          <SelectField name="strategy" label={t("Strategy")} options={toOptions(STRATEGIES)} required />
          <DurationField
            name="ring"
            label={strategy === "in_turn" ? t("Ring time for each member") : t("Ring time")}
            required
          />
          {strategy === "staggered" && (
            <DurationField name="delay" label={t("Delay before the next member joins")} required />
          )}
        </FieldRow>
        {strategy !== "together" && members.length > 1 && (
          <Order members={members} onChange={(next) => form.set("members", next)} />
        )}
        <SwitchField
          name="ignoreForwarding"
          label={t("Ignore call forwarding")}
          description={t("The members' own phones always ring.")}
        />
      </Section>
      <Section title={t("Fallback")}>
        <BranchFields
          name="unanswered"
          label={t("If nobody answers")}
          saved={initial.unanswered}
          flow={saved.flow.name}
        />
      </Section>
    </RoutedForm>
  );
}

export function FlowGroupPage() {
  return <FlowPage type={FLOW_GROUP}>{(saved) => <FlowGroupForm {...saved} />}</FlowPage>;
}
