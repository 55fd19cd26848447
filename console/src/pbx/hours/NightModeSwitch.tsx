// The buttons that switch night modes.

import { Button, Group, Text } from "@mantine/core";
import { useState } from "react";
import { api, useIsFrozen, useTenant } from "../../api";
import { t } from "../../i18n";
import { FormDialog, Section, StatusBadge, TextField, formatDateTime, useAction, useForm } from "../../kit";
import { May } from "../../kit/rights";
import { type NightMode, labelOf, useNightModes } from "./nightMode";

const STATE = "/v1/tenants/{tenant}/night-modes/{key}/state";

function UntilDialog({ mode, onClose }: { mode: NightMode; onClose: () => void }) {
  const path = { tenant: useTenant(), key: mode.name ?? "" };
  const form = useForm<{ until?: string }>({
    initial: {},
    validate: ({ until }) => ({
      until: until !== undefined && new Date(until).getTime() <= Date.now() && t("Choose a time in the future."),
    }),
    onSubmit: ({ until = "" }) =>
      api.put(STATE, { path, body: { active: true, until: new Date(until).toISOString() } }),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={labelOf(mode)} submitLabel={t("Switch on")} onClose={onClose}>
      <TextField
        name="until"
        type="datetime-local"
        max="9999-12-31T23:59"
        label={t("Switch off at")}
        description={t("In this device's time zone.")}
        required
      />
    </FormDialog>
  );
}

export function NightModeSwitch({ mode }: { mode: NightMode }) {
  const [path, disabled] = [{ tenant: useTenant(), key: mode.name ?? "" }, useIsFrozen()];
  const [isChoosingEnd, setChoosingEnd] = useState(false);
  const switching = useAction((active: boolean) => api.put(STATE, { path, body: { active } }));
  const on = mode.until ? t("On until {time}", { time: formatDateTime(mode.until) }) : t("On");
  return (
    <Group gap="xs" role="group" aria-label={labelOf(mode)}>
      <StatusBadge tone={mode.active ? "warning" : "neutral"}>{mode.active ? on : t("Off")}</StatusBadge>
      <May to={`PUT ${STATE}`}>
        <Button
          size="xs"
          variant="light"
          disabled={disabled}
          loading={switching.isPending}
          onClick={() => switching.run(!mode.active)}
        >
          {mode.active ? t("Switch off") : t("Switch on")}
        </Button>
      </May>
      <May to={`PUT ${STATE}`}>
        <Button size="xs" variant="default" disabled={disabled} onClick={() => setChoosingEnd(true)}>
          {t("Set an end")}
        </Button>
      </May>
      {isChoosingEnd && <UntilDialog mode={mode} onClose={() => setChoosingEnd(false)} />}
    </Group>
  );
}

/** The section of the page "Reception". It is left out if the user has nothing to switch. */
export function NightModeSwitches() {
  const modes = useNightModes().data ?? [];
  if (modes.length === 0) return null;
  return (
    <Section title={t("Night modes")}>
      {modes.map((mode) => (
        <Group key={mode.name} justify="space-between">
          <Text size="sm" fw={600}>
            {mode.code ? `${labelOf(mode)} (${mode.code})` : labelOf(mode)}
          </Text>
          <NightModeSwitch mode={mode} />
        </Group>
      ))}
    </Section>
  );
}
