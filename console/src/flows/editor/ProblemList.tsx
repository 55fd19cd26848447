import { Stack, Text, UnstyledButton } from "@mantine/core";
import { CircleAlert, TriangleAlert } from "lucide-react";
import { t } from "../../i18n";
import type { FlowProblem } from "../model/problems";
import classes from "./editor.module.css";

export function ProblemIcon({ isWarning }: { isWarning?: boolean }) {
  const Icon = isWarning ? TriangleAlert : CircleAlert;
  const color = isWarning ? "var(--tone-warning)" : "var(--tone-bad)";
  const label = isWarning ? t("Warning") : t("Error");
  return <Icon size={16} color={color} role="img" aria-label={label} style={{ flex: "none" }} />;
}

/** Each problem opens the step that has it. */
export function ProblemList({ problems, onOpen }: { problems: FlowProblem[]; onOpen: (step?: string) => void }) {
  return (
    <Stack gap={0} role="group" aria-label={t("Problems")}>
      {problems.map(({ step, message, isWarning }, index) => (
        <UnstyledButton key={index} className={classes.item} onClick={() => onOpen(step)}>
          <ProblemIcon isWarning={isWarning} />
          <Text span size="sm">
            {step && <b>{step}: </b>}
            {message}
          </Text>
        </UnstyledButton>
      ))}
    </Stack>
  );
}
