// The layout of the public sign-up pages.

import { Card, Stack, Text, Title } from "@mantine/core";
import { type ReactNode, useEffect, useRef } from "react";
import { t } from "../i18n";
import classes from "./signup.module.css";

export type Step = "plan" | "number" | "details" | "confirm";

const STEP_LABELS: Record<Step, string> = {
  plan: t("Plan"),
  number: t("Number"),
  details: t("Details"),
  confirm: t("Confirm"),
};

interface Props {
  title: string;
  description?: ReactNode;
  /** The progress bar's steps, and the current one. */
  progress?: { steps: Step[]; step: Step };
  /** The order summary beside the card. */
  summary?: ReactNode;
  children?: ReactNode;
}

function Progress({ steps, step }: { steps: Step[]; step: Step }) {
  return (
    <ol className={classes.steps} aria-label={t("Steps")}>
      {steps.map((one, index) => (
        <li
          key={one}
          aria-current={one === step ? "step" : undefined}
          data-reached={index <= steps.indexOf(step) || undefined}
        >
          {STEP_LABELS[one]}
        </li>
      ))}
    </ol>
  );
}

export function Frame({ title, description, progress, summary, children }: Props) {
  const heading = useRef<HTMLHeadingElement>(null);
  // A new step is announced like a new page.
  useEffect(() => {
    document.title = title;
    heading.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [title]);
  return (
    <main className={summary ? classes.columns : classes.single}>
      <Card p={{ base: "md", sm: "xl" }}>
        <Stack gap="lg">
          {progress && <Progress {...progress} />}
          <Stack gap={4}>
            <Title order={1} ref={heading} tabIndex={-1} style={{ outline: "none" }}>
              {title}
            </Title>
            {description && (
              <Text size="sm" c="dimmed">
                {description}
              </Text>
            )}
          </Stack>
          {children}
        </Stack>
      </Card>
      {summary}
    </main>
  );
}

/** The steps of a page. One without plans has no step for them. */
export const stepsOf = (plans: unknown[]): Step[] => [
  ...(plans.length > 0 ? ["plan" as const] : []),
  "number",
  "details",
  "confirm",
];
