import { Button, SimpleGrid, Text } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { errorText, refresh, useSession } from "../../api";
import { Section, TextLink } from "../../kit";
import { usePhone } from "../../phone";
import { type Spent, control } from "./controls";

interface Props {
  title: string;
  description: string;
  button: string;
  /** Returns the result as a sentence. */
  run: () => Promise<string>;
  /** Shown once the scenario has run. */
  next?: ReactNode;
}

function Scenario({ title, description, button, run, next }: Props) {
  const { mutate, isPending, data, error } = useMutation({ mutationFn: run, onSuccess: () => void refresh() });
  return (
    <Section title={title}>
      <Text size="sm" c="dimmed" mih="3lh">
        {description}
      </Text>
      <Button variant="default" loading={isPending} onClick={() => mutate()}>
        {button}
      </Button>
      <Text role="status" size="sm" fw={600} c={error ? "var(--tone-bad)" : undefined}>
        {error ? errorText(error) : data}
      </Text>
      {data && next && <Text size="sm">{next}</Text>}
    </Section>
  );
}

export function Scenarios() {
  const session = useSession();
  const phone = usePhone();
  const overspend = async () => {
    const { calls, answered, balance } = await control<Spent>(session, "show/credit");
    return `${answered} calls connected and ${calls - answered} were refused. The balance is ${balance}.`;
  };
  const steal = async () => {
    const { calls, answered, lost, alert_ms } = await control<Spent>(session, "show/theft");
    const alert = alert_ms === null ? "no alert came" : `the alert came after ${alert_ms} ms`;
    return `${answered} of ${calls} calls connected. The loss is ${lost}, and ${alert}.`;
  };
  const callSchool = async () => {
    if (phone.call) throw new Error("Hang up the current call first.");
    if (phone.phase !== "ready") throw new Error("The phone is not registered yet.");
    phone.dial((await control<{ number: string }>(session, "show/results")).number);
    return "Enter any number on the keypad, and then #.";
  };
  return (
    <SimpleGrid cols={{ base: 1, md: 3 }} spacing="lg">
      <Scenario
        title="Prepaid credit"
        description="Fifty extensions call Germany at once, across all nodes. Each call costs 0.10."
        button="Place 50 calls on 1.00 of credit"
        run={overspend}
      />
      <Scenario
        title="Toll fraud"
        description="An attacker places 30 satellite calls at 9.00 a minute, from a customer with 100.00 of credit."
        button="Steal a password"
        run={steal}
        next={<TextLink href="/alerts">See the alert</TextLink>}
      />
      <Scenario
        title="IVR with a webhook"
        description="A call flow asks a school's server and reads out the result. Change it, and call again."
        button="Call the exam results line"
        run={callSchool}
        next={<TextLink href="/t/acme/flows/results">Edit the call flow</TextLink>}
      />
    </SimpleGrid>
  );
}
