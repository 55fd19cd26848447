// The cards on the canvas: one for the incoming call, and one for each step with a handle for each outcome.

import { Text, ThemeIcon } from "@mantine/core";
import { Handle, type Node, type NodeProps, Position } from "@xyflow/react";
import { PhoneIncoming } from "lucide-react";
import { memo } from "react";
import { t } from "../../i18n";
import { useNames } from "../../kit/names";
import { KindIcon } from "../editor/KindIcon";
import { ProblemIcon } from "../editor/ProblemList";
import { kindOf, summaryOf } from "../model/catalogue";
import type { Step } from "../model/flow";
import type { FlowProblem } from "../model/problems";
import classes from "./canvas.module.css";
import { ENTRY_PORT, type Port } from "./geometry";

/** Whether a simulated call passed here. Undefined without a simulation. */
export type Trace = "on" | "off" | undefined;

export type StepNode = Node<{ step: Step; ports: Port[]; problem?: FlowProblem; trace: Trace }, "step">;
export type EntryNode = Node<{ numbers: string[] }, "entry">;

function StepCardView({ id, data, selected, isConnectable }: NodeProps<StepNode>) {
  const { step, ports, problem, trace } = data;
  const kind = kindOf(step);
  const summary = summaryOf(step, useNames()) || t("Not set up yet");
  const isNamedByKind = id.replaceAll("-", " ") === kind.label.toLowerCase().replaceAll("-", " ");
  return (
    <div
      className={classes.card}
      data-step={id}
      data-selected={selected || undefined}
      data-invalid={(problem && !problem.isWarning) || undefined}
      data-trace={trace}
    >
      <Handle type="target" position={Position.Top} className={classes.inlet} isConnectableStart={false} />
      <div className={classes.head} title={problem?.message ?? `${kind.label}: ${summary}`}>
        <KindIcon kind={kind} />
        <div className={classes.words}>
          <Text size="xs" c="dimmed" truncate>
            <b className={classes.name}>{id}</b> {isNamedByKind ? "" : kind.label}
          </Text>
          <Text size="xs" c="dimmed" truncate>
            {summary}
          </Text>
        </div>
        {problem && <ProblemIcon isWarning={problem.isWarning} />}
      </div>
      <div className={classes.ports}>
        {ports.map(({ key, label, next, width }) => (
          <Handle
            key={key}
            id={key}
            type="source"
            position={Position.Bottom}
            isConnectable={isConnectable}
            className={classes.port}
            style={{ width }}
            data-connected={next ? true : undefined}
          >
            <span>{label}</span>
          </Handle>
        ))}
      </div>
    </div>
  );
}

/** Every edit makes new nodes, but only the cards whose content changed render again. */
export const StepCard = memo(StepCardView, (a, b) => {
  const shown = ({ selected, data }: typeof a) => [selected, data.step, data.ports, data.problem?.message, data.trace];
  return shown(a).every((value, index) => value === shown(b)[index]);
});

export function EntryCard({ data, isConnectable }: NodeProps<EntryNode>) {
  return (
    <div className={`${classes.card} ${classes.entry}`}>
      <div className={classes.head}>
        <ThemeIcon size={32} radius="xl" aria-hidden>
          <PhoneIncoming size={16} />
        </ThemeIcon>
        <div className={classes.words}>
          <Text size="sm" fw={600}>
            {t("Incoming call")}
          </Text>
          <Text size="xs" c="dimmed" truncate>
            {data.numbers.join(", ") || t("No number yet")}
          </Text>
        </div>
      </div>
      <Handle
        id={ENTRY_PORT}
        type="source"
        position={Position.Bottom}
        isConnectable={isConnectable}
        className={classes.outlet}
      />
    </div>
  );
}
