// The flow as a list of steps, for screens that are too narrow for the canvas.

import { Button, Group, Menu, Paper, Stack, Text } from "@mantine/core";
import { Plus } from "lucide-react";
import { t } from "../../i18n";
import { StatusBadge } from "../../kit";
import { useNames } from "../../kit/names";
import { kindOf, summaryOf } from "../model/catalogue";
import { orderedSteps } from "../model/flow";
import { outcomesOf } from "../model/outcomes";
import { errorsOf } from "../model/problems";
import { KindIcon } from "./KindIcon";
import { PaletteDropdown } from "./Palette";
import { ProblemIcon } from "./ProblemList";
import { useEditor } from "./useEditor";

export function StepList() {
  const { flow, problems, actions, isReadOnly } = useEditor();
  const names = useNames();
  return (
    <Stack gap="xs" component="section" aria-label={t("Steps")}>
      {orderedSteps(flow).map(([name, step]) => {
        const here = problems.filter((problem) => problem.step === name);
        const connected = outcomesOf(step).filter(({ next }) => next);
        return (
          <Paper key={name} component="button" withBorder p="sm" ta="left" onClick={() => actions.select(name)}>
            <Group gap="sm" wrap="nowrap">
              <KindIcon kind={kindOf(step)} />
              <Stack gap={0} flex={1} miw={0}>
                <Text size="sm" fw={600} truncate>
                  {name}
                </Text>
                <Text size="xs" c="dimmed" lineClamp={2}>
                  {[kindOf(step).label, summaryOf(step, names)].filter(Boolean).join(" · ")}
                </Text>
              </Stack>
              {name === flow.start && <StatusBadge tone="info">{t("First step")}</StatusBadge>}
              {here.length > 0 && <ProblemIcon isWarning={errorsOf(here).length === 0} />}
            </Group>
            {connected.map(({ key, label, next }) => (
              <Text key={key} size="xs" pl={44} pt={4}>
                {label} → <b>{next}</b>
              </Text>
            ))}
          </Paper>
        );
      })}
      {!isReadOnly && (
        <Menu>
          <Menu.Target>
            <Button variant="default" leftSection={<Plus size={16} />}>
              {t("Add a step")}
            </Button>
          </Menu.Target>
          <PaletteDropdown onPick={(kind) => actions.add(kind)} />
        </Menu>
      )}
    </Stack>
  );
}
