import { NumberInput, TagsInput } from "@mantine/core";
import { useAll, useTenant } from "../../api";
import { agentState } from "../../desk/agentState";
import { t } from "../../i18n";
import { MultiPicker, Section, SimpleTable, StatusBadge, useField } from "../../kit";
import { useExtensionLabel } from "../useExtensionLabel";
import { AddMany } from "./AddMany";
import type { AgentRow } from "./queue";

export function Agents() {
  const { value: agents = [], error, onChange } = useField<AgentRow[]>("agents", { label: t("Agents") });
  const states = useAll("/v1/tenants/{tenant}/agents", { path: { tenant: useTenant() } }).data;
  const labelOf = useExtensionLabel();
  const present = agents.map(({ extension }) => extension);
  const choose = (numbers: string[] = []) =>
    onChange(
      numbers.map(
        (extension) => agents.find((one) => one.extension === extension) ?? { extension, tier: 0, skills: [] },
      ),
    );
  const change = (agent: AgentRow, changes: Partial<AgentRow>) =>
    onChange(agents.map((one) => (one === agent ? { ...one, ...changes } : one)));
  const status = ({ extension }: AgentRow) => {
    const state = states?.find((one) => one.extension === extension)?.state;
    return state && <StatusBadge tone={agentState(state).tone}>{agentState(state).label}</StatusBadge>;
  };
  const tier = (agent: AgentRow) => (
    <NumberInput
      aria-label={t("Tier of {extension}", { extension: agent.extension })}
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
      aria-label={t("Skills of {extension}", { extension: agent.extension })}
      size="xs"
      placeholder={agent.skills.length === 0 ? t("For example: german 5") : undefined}
      value={agent.skills}
      onChange={(next) => change(agent, { skills: next })}
    />
  );
  return (
    <Section
      title={t("Team")}
      description={t(
        "A higher tier rings only if no agent of a lower one is free. A skill is a word and a level, " +
          "which a call flow can require.",
      )}
    >
      <MultiPicker
        kind="extension"
        label={t("Agents")}
        placeholder={t("Add an extension")}
        error={error}
        value={present}
        onChange={choose}
      />
      <AddMany present={present} onAdd={(added) => choose([...present, ...added])} />
      {agents.length > 0 && (
        <SimpleTable
          label={t("Tiers and skills")}
          rows={agents}
          rowKey={({ extension }) => extension}
          columns={[
            { header: t("Agent"), cell: ({ extension }) => labelOf(extension) },
            { header: t("Status"), cell: status },
            { header: t("Tier"), cell: tier },
            { header: t("Skills"), cell: skills },
          ]}
        />
      )}
    </Section>
  );
}
