import { Button, Group, SegmentedControl } from "@mantine/core";
import type { ReactElement } from "react";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, Section } from "../../kit";
import { useFeatureCodes } from "../../pbx/codes/useFeatureCodes";
import { partyLabel } from "../../phone";
import { useTenantPhone } from "../useTenantPhone";
import { MODES, TAKE_OVER_KEY, monitoringOf } from "./monitoring";

/** The controls of a call in which the supervisor monitors an agent. */
export function MonitorBar({
  tenant,
  agents,
}: {
  tenant: string;
  agents: Schemas["AgentView"][];
}): ReactElement | null {
  const phone = useTenantPhone(tenant);
  const monitoring = monitoringOf(phone?.call, useFeatureCodes(tenant).of("monitor"));
  if (!phone || !monitoring) return null;
  const name = agents.find(({ extension }) => extension === monitoring.agent)?.name ?? "";
  const agent = partyLabel({ name, number: monitoring.agent });
  return (
    <Section title={t("Monitoring {agent}", { agent })} description={<span role="status">{monitoring.mode.hint}</span>}>
      <Group gap="xs">
        <SegmentedControl
          aria-label={t("Monitoring mode")}
          data={MODES.map(({ value, label }) => ({ value, label }))}
          value={monitoring.mode.value}
          onChange={phone.sendDtmf}
        />
        <ConfirmButton
          danger={false}
          title={t("Take over the call of {agent}?", { agent })}
          message={t("The agent is disconnected, and you talk to the caller.")}
          onConfirm={() => phone.sendDtmf(TAKE_OVER_KEY)}
        >
          {t("Take over")}
        </ConfirmButton>
        <Button variant="default" onClick={phone.hangUp}>
          {t("Stop monitoring")}
        </Button>
      </Group>
    </Section>
  );
}
