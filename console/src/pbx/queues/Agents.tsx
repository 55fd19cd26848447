import { NumberInput, TagsInput } from "@mantine/core";
import { useAll, useTenant } from "../../api";
import { MultiPicker, Section, SimpleTable, StatusBadge, type Tone, useField } from "../../kit";
import { useExtensionLabel } from "../useExtensionLabel";
import type { AgentRow } from "./queue";

const STATES: Record<string, [string, Tone]> = {
  idle: ["Available", "good"],
  offered: ["Ringing", "warning"],
  talking: ["On a call", "bad"],
  wrap_up: ["Wrap-up", "info"],
  paused: ["Paused", "warning"],
  away: ["Offline", "neutral"],
};

export function Agents() {
  const { value: agents = [], error, onChange } = useField<AgentRow[]>("agents", { label: "Agents" });
  const states = useAll("/v1/tenants/{tenant}/agents", { path: { tenant: useTenant() } }).data;
  const labelOf = useExtensionLabel();
  const choose = (numbers: string[] = []) =>
    onChange(
      numbers.map(
        (extension) => agents.find((one) => one.extension === extension) ?? { extension, tier: 0, skills: [] },
      ),
    );
  const change = (agent: AgentRow, changes: Partial<AgentRow>) =>
    onChange(agents.map((one) => (one === agent ? { ...one, ...changes } : one)));
  const status = ({ extension }: AgentRow) => {
    const [label, tone] = STATES[states?.find((one) => one.extension === extension)?.state ?? ""] ?? [];
    return label && <StatusBadge tone={tone}>{label}</StatusBadge>;
  };
  const tier = (agent: AgentRow) => (
    <NumberInput
      aria-label={`Tier of ${agent.extension}`}
      size="xs"
      w={70}
      allowDecimal={false}
      allowNegative={false}
      value={agent.tier ?? ""}
      onChange={(next) => change(agent, { tier: next === "" ? undefined : Number(next) })}
    />
  );
  const skills = (agent: AgentRow) => (
    <TagsInput
      aria-label={`Skills of ${agent.extension}`}
      size="xs"
      placeholder={agent.skills.length === 0 ? "For example: german 5" : undefined}
      value={agent.skills}
      onChange={(next) => change(agent, { skills: next })}
    />
  );
  return (
    <Section
      title="Team"
      description="A higher tier rings only if no agent of a lower one is free. A skill is a word and a level, which a call flow can require."
    >
      <MultiPicker
        kind="extension"
        label="Agents"
        placeholder="Add an extension"
        error={error}
        value={agents.map(({ extension }) => extension)}
        onChange={choose}
      />
      {agents.length > 0 && (
        <SimpleTable
          label="Tiers and skills"
          rows={agents}
          rowKey={({ extension }) => extension}
          columns={[
            { header: "Agent", cell: ({ extension }) => labelOf(extension) },
            { header: "Status", cell: status },
            { header: "Tier", cell: tier },
            { header: "Skills", cell: skills },
          ]}
        />
      )}
    </Section>
  );
}
