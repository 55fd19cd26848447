// The checks of one run, with the remedy and the SIP ladder of each failure.

import { Button, Group, Stack, Text } from "@mantine/core";
import { useDisclosure } from "@mantine/hooks";
import { ChevronDown, ChevronUp, Download, Pencil } from "lucide-react";
import type { ReactNode } from "react";
import { Ladder } from "../../../calls/ladder/Ladder";
import { saveTrace } from "../../../calls/ladder/save";
import { LinkButton, StatusBadge, withCode } from "../../../kit";
import { settingsIn } from "../settings";
import { CHECKS, type Check, type Grade, RESULTS, STATES, type TrunkTest, checkLabel } from "./checks";
import classes from "./test.module.css";

const BUTTON = { size: "xs", variant: "default" };
const WAITING: Grade = { label: "Waiting", tone: "neutral" };

function Failure({ trunk, check: { name, remedy, ladder } }: { trunk: string; check: Check }): ReactNode {
  const [isOpen, { toggle }] = useDisclosure();
  const download = (): void => saveTrace(ladder, `${trunk}-${name}`);
  const Chevron = isOpen ? ChevronUp : ChevronDown;
  return (
    <Stack gap="xs" className={classes.failure}>
      <Text size="sm">
        <b>Remedy:</b> {withCode(remedy)}
      </Text>
      <Group gap="xs" className={classes.buttons}>
        {settingsIn(remedy, trunk).map(({ key, label, href }) => (
          <LinkButton key={key} href={href} {...BUTTON} leftSection={<Pencil size={13} />} aria-label={`Edit ${label}`}>
            {label}
          </LinkButton>
        ))}
        {ladder.length > 0 && (
          <Button {...BUTTON} leftSection={<Chevron size={14} />} aria-expanded={isOpen} onClick={toggle}>
            SIP ladder
          </Button>
        )}
      </Group>
      {isOpen && ladder.length > 0 && (
        <>
          <Ladder messages={ladder} peer="Carrier" />
          <Group justify="space-between" gap="xs">
            <Text size="xs" c="dimmed">
              Select a message to read it. The next test deletes this ladder.
            </Text>
            <Button {...BUTTON} leftSection={<Download size={13} />} onClick={download}>
              Download
            </Button>
          </Group>
        </>
      )}
    </Stack>
  );
}

function Row({ name, grade, children }: { name: string; grade: Grade; children?: ReactNode }): ReactNode {
  return (
    <li className={classes.check} aria-label={checkLabel(name)}>
      <Text size="sm" fw={600}>
        {checkLabel(name)}
      </Text>
      <StatusBadge tone={grade.tone}>{grade.label}</StatusBadge>
      {children}
    </li>
  );
}

export function CheckList({ test: { trunk, checks, state, step } }: { test: TrunkTest }): ReactNode {
  const isOpen = (name: string): boolean => state === "running" && !checks.some((check) => check.name === name);
  const open = Object.keys(CHECKS).filter(isOpen);
  return (
    <ul className={classes.checks} aria-label="Checks">
      {checks.map((check) => (
        <Row key={check.name} name={check.name} grade={RESULTS[check.result]}>
          <Text size="sm" c={check.result === "skipped" ? "dimmed" : undefined} className={classes.detail}>
            {withCode(check.detail)}
          </Text>
          {check.result === "fail" && <Failure trunk={trunk} check={check} />}
        </Row>
      ))}
      {open.map((name) => (
        <Row key={name} name={name} grade={name === step ? STATES.running : WAITING} />
      ))}
    </ul>
  );
}
