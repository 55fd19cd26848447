// The effect of a change on recent calls: a sentence, with the customers and the calls one click away.

import { Alert, Button, Group, Modal, Stack, Text } from "@mantine/core";
import { History, TriangleAlert } from "lucide-react";
import { type ReactNode, Suspense, lazy, useState } from "react";
import { useParams } from "wouter";
import { t } from "../i18n";
import { Loading } from "../kit";
import { type Impact, effectsOf, lossesOf, noteOf, summaryOf } from "./wording";

const Affected = lazy(() => import("./Affected").catch(() => ({ default: (): ReactNode => null })));
const BelowCost = lazy(() => import("../revenue/BelowCostEffect").catch(() => ({ default: (): ReactNode => null })));

/** The destinations that the change puts below cost, if there are any. */
export function Losses({ impact }: { impact?: Impact | null }): ReactNode {
  const losses = lossesOf(impact);
  return <Suspense fallback={<Loading />}>{losses.length > 0 && <BelowCost losses={losses} />}</Suspense>;
}

/** Inside a tenant, the sentence need not count customers, unless they are a reseller's. */
function useNamesCustomers(impact?: Impact): boolean {
  const { tenant } = useParams<{ tenant?: string }>();
  return impact?.tenants.some((one) => one.tenant !== tenant) ?? false;
}

interface SummaryProps {
  impact?: Impact;
  /** Stands in for the sentence while there is no result. */
  status?: string;
  action?: ReactNode;
}

export function EffectSummary({ impact, status, action }: SummaryProps): ReactNode {
  const namesCustomers = useNamesCustomers(impact);
  const isLoss = Number(impact?.margin_change ?? 0) < 0 || lossesOf(impact).length > 0;
  const color = impact?.refused ? "red" : impact?.rerouted || isLoss ? "yellow" : "gray";
  const Icon = color === "gray" ? History : TriangleAlert;
  return (
    <Alert role="group" aria-label={t("Effect on calls")} color={color} py="xs">
      <Group gap="xs" mih={30}>
        <Icon size={18} />
        <Stack gap={2} flex="1 1 200px" aria-live="polite">
          <Text size="sm" fw={color === "gray" ? undefined : 500}>
            {impact ? summaryOf(impact, namesCustomers) : status}
          </Text>
          {impact?.note_messages?.map((note) => (
            <Text key={note.code} size="xs">
              {noteOf(note)}
            </Text>
          ))}
        </Stack>
        {action}
      </Group>
    </Alert>
  );
}

export function DetailsButton({ onClick }: { onClick: () => void }): ReactNode {
  return (
    <Button size="xs" variant="default" onClick={onClick}>
      {t("Show the effect")}
    </Button>
  );
}

interface DialogProps extends SummaryProps {
  onClose: () => void;
  /** Chooses the day from which the calls are tried. */
  dayInput?: ReactNode;
  buttons?: ReactNode;
}

export function EffectDialog({ impact, status, onClose, dayInput, buttons }: DialogProps): ReactNode {
  const namesCustomers = useNamesCustomers(impact);
  return (
    <Modal opened size={960} zIndex={250} title={t("Effect of this change")} onClose={onClose}>
      <Stack>
        <EffectSummary {...{ impact, status }} />
        {dayInput && (
          <Group justify="space-between" align="flex-end">
            {dayInput}
            <Group gap="xs">{buttons}</Group>
          </Group>
        )}
        <Text size="sm" c="dimmed">
          {t("The calls of the last four weeks are tried on the same weekdays and times after the change.")}{" "}
          {impact?.currency && t("The sums are for those four weeks, without monthly fees.")}
        </Text>
        <Losses impact={impact} />
        {impact && impact.calls.length > 0 && (
          <Suspense fallback={<Loading />}>
            <Affected {...{ impact, namesCustomers }} />
          </Suspense>
        )}
      </Stack>
    </Modal>
  );
}

/** The effect that a dry run has returned. */
export function Effect({ impact: result }: { impact?: Impact | null }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const impact = result ?? undefined;
  const hasDetails = impact && effectsOf(impact).length + lossesOf(impact).length > 0;
  const action = hasDetails && <DetailsButton onClick={() => setOpen(true)} />;
  return (
    <>
      <EffectSummary {...{ impact, action }} status={t("The effect on calls is not known.")} />
      {isOpen && <EffectDialog impact={impact} onClose={() => setOpen(false)} />}
    </>
  );
}
