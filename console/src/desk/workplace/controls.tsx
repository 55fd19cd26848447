// The controls of an agent's availability, for the agent and for a supervisor.

import { Button, Menu, Switch, type SwitchProps } from "@mantine/core";
import { type Schemas, api } from "../../api";
import { refreshed } from "../../api/cache";
import { t } from "../../i18n";
import { humanize, useAction } from "../../kit";
import { shortcut } from "./shortcuts";

export interface AgentProps {
  tenant: string;
  agent: Schemas["AgentView"];
}

const PAUSE_REASONS = ["break", "lunch", "meeting", "training"];

export function StateButtons({ tenant, agent, hasShortcuts }: AgentProps & { hasShortcuts?: boolean }) {
  const { extension, state } = agent;
  const set = useAction((body: Schemas["Attendance"]) =>
    api.put("/v1/tenants/{tenant}/agents/{extension}", { path: { tenant, extension }, body }),
  );
  const button = (label: string, key: string, next?: Schemas["Wanted"]) => (
    <Button
      size="xs"
      variant="default"
      {...(hasShortcuts && shortcut(key))}
      onClick={() => next && set.run({ state: next })}
    >
      {label}
    </Button>
  );
  // An agent who pauses during a call has a reason before the state follows.
  const isPaused = state === "paused" || Boolean(agent.reason);
  const isOut = state === "away" || agent.logged_in.length === 0;
  return (
    <>
      {!isOut && isPaused && button(t("Unpause"), "P", "idle")}
      {!isOut && !isPaused && (
        <Menu position="bottom-end">
          <Menu.Target>{button(t("Pause"), "P")}</Menu.Target>
          <Menu.Dropdown>
            {PAUSE_REASONS.map((reason) => (
              <Menu.Item key={reason} onClick={() => set.run({ state: "paused", reason })}>
                {humanize(reason)}
              </Menu.Item>
            ))}
            <Menu.Item onClick={() => set.run({ state: "paused" })}>{t("Without a reason")}</Menu.Item>
          </Menu.Dropdown>
        </Menu>
      )}
      {isOut ? button(t("Log in"), "L", "idle") : button(t("Log out"), "L", "away")}
    </>
  );
}

export function QueueLogin({ tenant, agent, queue, ...props }: AgentProps & SwitchProps & { queue: string }) {
  const path = { tenant, extension: agent.extension, queue };
  const set = useAction((logged_in: boolean) =>
    api.put("/v1/tenants/{tenant}/agents/{extension}/queues/{queue}", { path, body: { logged_in } }).then(refreshed),
  );
  return (
    <Switch
      {...props}
      checked={agent.logged_in.includes(queue)}
      aria-busy={set.isPending}
      onChange={(event) => set.run(event.currentTarget.checked)}
    />
  );
}
