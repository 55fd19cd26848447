// The wallboard for a wall: all queues and agents on one screen.

import type { ReactNode } from "react";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { formatDateTime, formatDuration, formatPercent, formatTime, humanize, useNow } from "../../kit";
import { agentState } from "../agentState";
import { ThresholdMark } from "../wallboard/ThresholdMark";
import classes from "./display.module.css";

export const POLL_MS = 2_000;
const STALE_MS = 10_000;

const columns = (count: number) => ({ gridTemplateColumns: `repeat(${count},1fr)` });

function Queue({ queue }: { queue: Schemas["WallboardQueue"] }) {
  const { display_name, waiting, wait_s, callbacks, today, alerts } = queue;
  const statistic = (label: string, value: ReactNode, threshold = "") => (
    <div role="group" aria-label={label} className={alerts.includes(threshold) ? classes.alert : undefined}>
      <b>
        {alerts.includes(threshold) && <ThresholdMark />}
        {value}
      </b>
      {label}
    </div>
  );
  return (
    <section className={classes.tile} aria-label={display_name}>
      <h2 className={classes.line}>{display_name}</h2>
      <div className={classes.statistics}>
        {statistic(t("Waiting"), waiting, "waiting")}
        {statistic(t("Longest wait"), formatDuration(waiting ? wait_s : null), "wait_s")}
        {callbacks > 0 && statistic(t("Callbacks"), callbacks)}
        {statistic(t("Answered"), today.answered)}
        {statistic(t("Abandoned"), today.abandoned)}
        {statistic(t("Service level"), formatPercent(today.service_level_percent), "service_level_percent")}
      </div>
    </section>
  );
}

function Agent({ agent, now }: { agent: Schemas["AgentView"]; now: number }) {
  // An agent who is logged in only to other queues is not available for these.
  const isElsewhere = agent.state === "idle" && agent.logged_in.length === 0;
  const { label, tone } = agentState(isElsewhere ? "away" : agent.state);
  return (
    <li className={classes.tile} style={{ color: `var(--tone-${tone})`, background: `var(--tone-${tone}-bg)` }}>
      <div className={`${classes.name} ${classes.line}`}>{agent.name || agent.extension}</div>
      <div className={classes.state}>
        <span className={classes.line}>{agent.reason ? `${label} · ${humanize(agent.reason)}` : label}</span>
        {agent.since && tone !== "neutral" && formatDuration((now - Date.parse(agent.since)) / 1_000)}
      </div>
    </li>
  );
}

interface Props {
  board: Schemas["WallboardView"];
  /** When the board arrived, by the browser's clock. */
  loadedAt: number;
  action?: ReactNode;
}

export function Board({ board: { name, at, queues, agents }, loadedAt, action }: Props) {
  const age = Math.max(0, useNow() - loadedAt);
  const isStale = age > STALE_MS;
  // A display's own clock may be wrong.
  const now = Date.parse(at) + (isStale ? 0 : age);
  const queueRows = Math.ceil(Math.sqrt(queues.length / 3)) || 1;
  const agentColumns = Math.max(4, Math.round(Math.sqrt(agents.length)));
  const agentRows = Math.ceil(agents.length / agentColumns);
  return (
    <div className={classes.board} data-stale={isStale || undefined}>
      <div className={classes.head}>
        <h1 className={classes.line}>{name}</h1>
        {isStale ? (
          <span role="alert" className={classes.alert}>
            {t("No connection. Last update: {time}", { time: formatDateTime(at) })}
          </span>
        ) : (
          formatTime(now)
        )}
        {action}
      </div>
      <div
        className={classes.grid}
        style={{ ...columns(Math.ceil(queues.length / queueRows)), height: `${Math.min(45, 8 + 12 * queueRows)}vh` }}
      >
        {queues.map((queue) => (
          <Queue key={queue.name} queue={queue} />
        ))}
      </div>
      <ul
        className={classes.grid}
        style={{ ...columns(agentColumns), flex: 1, maxHeight: `${16 * agentRows}vh` }}
        aria-label={t("Agents")}
      >
        {agents.map((agent) => (
          <Agent key={agent.extension} agent={agent} now={now} />
        ))}
      </ul>
    </div>
  );
}
