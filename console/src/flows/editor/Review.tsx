// Shows what saving would change, and saves.

import { Alert, Button, Group, Modal, Paper, Stack, Table, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, apiUrl, request, unchangedSinceNow } from "../../api";
import { t } from "../../i18n";
import { ErrorAlert, Loaded, NO_VALUE, StatusBadge, toast } from "../../kit";
import { EffectSlot } from "../../kit/form/EffectSlot";
import { labelOf, useNames } from "../../kit/names";
import { kindOf } from "../model/catalogue";
import { type Difference, type StepChange, stepChanges } from "../model/changes";
import { type Flow, fromStored, isSame } from "../model/flow";
import { errorsOf } from "../model/problems";
import { fetchFlow, FLOW, useSavedFlow } from "../queries";
import classes from "./editor.module.css";
import { KindIcon } from "./KindIcon";
import { ProblemList } from "./ProblemList";
import { useEditor } from "./useEditor";

const STATUS_LABELS = { added: t("Added"), changed: t("Changed"), removed: t("Removed") };
const TONES = { added: "good", changed: "info", removed: "bad" } as const;

function Differences({ rows, isNew }: { rows: Difference[]; isNew: boolean }) {
  return (
    <Table fz="sm" layout="fixed" withRowBorders={false} verticalSpacing={2} style={{ overflowWrap: "anywhere" }}>
      <Table.Tbody>
        {rows.map(({ label, before, after }) => (
          <Table.Tr key={label}>
            <Table.Td c="dimmed">{label}</Table.Td>
            <Table.Td>
              {!isNew && `${before ?? NO_VALUE} → `}
              <b>{after ?? NO_VALUE}</b>
            </Table.Td>
          </Table.Tr>
        ))}
      </Table.Tbody>
    </Table>
  );
}

function ChangedStep({ name, step, status, differences }: StepChange) {
  return (
    <Paper withBorder p="sm" role="group" aria-label={`${STATUS_LABELS[status]}: ${name}`}>
      <Group gap="xs" mb={differences.length > 0 ? 6 : 0}>
        <KindIcon kind={kindOf(step)} size={24} />
        <Text size="sm" flex={1}>
          <b>{name}</b> · {kindOf(step).label}
        </Text>
        <StatusBadge tone={TONES[status]}>{STATUS_LABELS[status]}</StatusBadge>
      </Group>
      {differences.length > 0 && <Differences rows={differences} isNew={status === "added"} />}
    </Paper>
  );
}

function Changes({ saved }: { saved?: Flow }) {
  const { flow, base } = useEditor();
  const changes = stepChanges(saved, flow, useNames());
  const isRenamed = saved !== undefined && labelOf(saved) !== labelOf(flow);
  const isStartChanged = saved?.start !== flow.start;
  return (
    <Stack gap="xs">
      {!isSame(saved, base) && (
        <Alert color="yellow" title={t("This call flow changed while you edited it")}>
          {saved
            ? t("Saving replaces the other version. The list below compares your draft with that version.")
            : t("Somebody deleted it. Saving creates it again.")}
        </Alert>
      )}
      {changes.length === 0 && !isStartChanged && !isRenamed && (
        <Text size="sm">{t("Nothing differs from the saved call flow.")}</Text>
      )}
      {saved && isRenamed && (
        <Differences rows={[{ label: t("Name"), before: labelOf(saved), after: labelOf(flow) }]} isNew={false} />
      )}
      {isStartChanged && flow.start && (
        <Differences rows={[{ label: t("First step"), before: saved?.start, after: flow.start }]} isNew={!saved} />
      )}
      {changes.map((change) => (
        <ChangedStep key={change.name} {...change} />
      ))}
    </Stack>
  );
}

export function Review({ onOpenStep, onClose }: { onOpenStep: (step?: string) => void; onClose: () => void }) {
  const { tenant, flow, problems, isSendable, markSaved, showRefusal, clearRefusal } = useEditor();
  const saved = useSavedFlow(tenant, flow.name, "review");
  const [error, setError] = useState<unknown>();
  const [isSaving, setSaving] = useState(false);
  const isBlocked = errorsOf(problems).length > 0;
  const [isAsked, setAsked] = useState(false);
  const url = apiUrl(FLOW, { path: { tenant, key: flow.name } });
  // No call reaches a new call flow yet.
  const hasEffect = isSendable && Boolean(saved.data);
  const save = async () => {
    setSaving(true);
    setError(undefined);
    clearRefusal();
    try {
      const condition = await unchangedSinceNow(url);
      if (!isSame(await fetchFlow(tenant, flow.name), saved.data)) {
        await saved.refetch();
        throw new Error(t("Nothing was saved. Review the changes again."));
      }
      markSaved(fromStored(await request<Schemas["Callflow"]>("PUT", url, flow, condition)));
      toast.success(t("Call flow saved"));
      onClose();
    } catch (failure) {
      if (!showRefusal(failure)) setError(failure);
    }
    setSaving(false);
  };
  const decide = (saves: boolean) => {
    setAsked(false);
    if (saves) void save();
  };
  return (
    <Modal opened onClose={onClose} title={t("Review changes")} size="lg">
      <Stack>
        <section className={classes.changes} tabIndex={0} aria-label={t("Changes")}>
          <Loaded query={saved}>{(stored) => <Changes saved={stored ?? undefined} />}</Loaded>
        </section>
        {problems.length > 0 && (
          <Alert
            color={isBlocked ? "red" : "yellow"}
            title={isBlocked ? t("Fix these problems to save") : t("Warnings")}
          >
            <ProblemList problems={problems} onOpen={onOpenStep} />
          </Alert>
        )}
        {hasEffect && <EffectSlot write={() => ({ url, body: flow })} {...{ isAsked, decide }} />}
        <ErrorAlert error={error} />
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>
            {t("Keep editing")}
          </Button>
          <Button
            loading={isSaving || (isAsked && hasEffect)}
            disabled={!isSendable || saved.data === undefined}
            onClick={hasEffect ? () => setAsked(true) : save}
          >
            {t("Save call flow")}
          </Button>
        </Group>
      </Stack>
    </Modal>
  );
}
