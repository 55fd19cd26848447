// Draws where a number's calls go, from the server's routing decision.

import { Group, Stack, Switch, Text, TextInput, Timeline } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { Phone, PhoneIncoming, PhoneOff } from "lucide-react";
import { type ReactNode, useState } from "react";
import { type Schemas, apiUrl, useAll, useGet, useMay, useTenant } from "../../../api";
import { send } from "../../../api/transport";
import { causeOf } from "../../../calls/causes";
import { t } from "../../../i18n";
import { Loaded, Section, StatusBadge, formatPhone } from "../../../kit";
import { useNames } from "../../../kit/names";
import { type Flow, split } from "../../routing/destination";
import { useNumbers } from "../../routing/numbers";
import { useExtensionNames } from "../../useExtensionLabel";
import { DestinationLink } from "../fields";
import { type Stop, namingOf, stopsOf, stopsOfFlow } from "./stops";

const SIMULATION = "/v1/tenants/{tenant}/flows/{key}/rehearsal";
/** Numbers can lead to each other in a circle. */
const NUMBERS_MAX = 4;

type Script = Pick<Schemas["RehearsalBody"], "at" | "unanswered">;

/** A number's destination, and its call flow if it has one. */
function useDestination(number: string): { to?: Schemas["NumberTarget"]; flow?: Flow } {
  const to = useNumbers().data?.find((one) => one.number === number)?.to;
  const [kind, key] = split(to);
  const flows = useAll("/v1/tenants/{tenant}/flows", { path: { tenant: useTenant() }, live: false }).data;
  return { to, flow: kind === "flow" ? flows?.find(({ name }) => name === key) : undefined };
}

function Drawing({ number, stops, children }: { number: string; stops: Stop[]; children?: ReactNode }): ReactNode {
  const { to } = useDestination(number);
  return (
    <Timeline bulletSize={28} lineWidth={2} active={stops.length} fz="sm">
      <Timeline.Item title={formatPhone(number)} bullet={<PhoneIncoming size={15} />}>
        {to && <DestinationLink to={to} />}
      </Timeline.Item>
      {stops.map((stop, index) => (
        <Timeline.Item key={index} title={stop.label} bullet={<stop.icon size={15} />}>
          <Text size="sm" c="dimmed">
            {stop.summary}
          </Text>
          <Text size="sm">{stop.lines.join(" ")}</Text>
          {stop.outcome && <StatusBadge tone="info">{stop.outcome}</StatusBadge>}
          {index === stops.length - 1 && children}
        </Timeline.Item>
      ))}
    </Timeline>
  );
}

interface PresentProps {
  number: string;
  from: string;
  /** The numbers that the call has passed. */
  passed?: string[];
}

/** The route at this moment, with forwards and with the phones that are offline. */
function Present({ number, from, passed = [] }: PresentProps): ReactNode {
  const query = useGet("/v1/tenants/{tenant}/explain", { path: { tenant: useTenant() }, query: { from, to: number } });
  const [{ flow }, name] = [useDestination(number), namingOf(useExtensionNames(), useNames())];
  const draw = ({ steps, decision: { outcome, target, cause } }: Schemas["ExplainedView"]) => {
    const stops = stopsOf(steps, flow?.steps, name);
    const next = stops.at(-1)?.continuesAt;
    if (outcome === "extension") {
      const lines = [t("Rings {phones}.", { phones: name(target ?? "") })];
      stops.push({ label: t("Extension"), icon: Phone, lines });
    } else if (outcome === "refused") {
      const { label, meaning } = causeOf(cause ?? outcome);
      stops.push({ label, icon: PhoneOff, lines: [meaning] });
    }
    const goesOn = next && !passed.includes(next) && passed.length < NUMBERS_MAX;
    return (
      <Drawing number={number} stops={stops}>
        {goesOn && (
          <Stack mt="md">
            <Present number={next} from={from} passed={[...passed, number]} />
          </Stack>
        )}
      </Drawing>
    );
  };
  return <Loaded query={query}>{draw}</Loaded>;
}

/** The route through a call flow at another time, or when nobody answers. */
function Simulated({ number, flow, script }: { number: string; flow: Flow; script: Script }): ReactNode {
  const url = apiUrl(SIMULATION, { path: { tenant: useTenant(), key: flow.name ?? "" } });
  const name = namingOf(useExtensionNames(), useNames());
  // `api.post` counts as a write, after which this query would run again.
  const queryFn = async (): Promise<Schemas["RehearsalView"]> =>
    (await send(url, { method: "POST", body: script })).json();
  const query = useQuery({ queryKey: [url, script], queryFn });
  return (
    <Loaded query={query}>
      {({ steps }) => <Drawing number={number} stops={stopsOfFlow(steps, flow.steps, name)} />}
    </Loaded>
  );
}

export default function CallRoute({ number }: { number: string }): ReactNode {
  const [script, setScript] = useState<Script>({});
  const { to, flow } = useDestination(number);
  const canSimulate = useMay()(`POST ${SIMULATION}`) && flow !== undefined;
  // The server explains only calls from an extension.
  const extensions = [...(useExtensionNames()?.keys() ?? [])];
  const from = extensions.filter((extension) => extension !== split(to)[1]).at(-1) ?? extensions[0];
  const isSimulated = canSimulate && Boolean(script.at || script.unanswered);
  const description = isSimulated
    ? t("A simulation of the call flow, without the forwards of extensions. The caller presses no key.")
    : from && t("At this moment, for a call from extension {from}. The caller presses no key.", { from });
  return (
    <Section title={t("Where calls go")} description={description}>
      {isSimulated ? (
        <Simulated number={number} flow={flow} script={script} />
      ) : from ? (
        <Present number={number} from={from} />
      ) : (
        <Drawing number={number} stops={[]} />
      )}
      {canSimulate && (
        <Group align="flex-end">
          <TextInput
            type="datetime-local"
            label={t("At another time")}
            value={script.at ?? ""}
            onChange={(event) => setScript({ ...script, at: event.currentTarget.value || undefined })}
          />
          <Switch
            mb={8}
            label={t("Nobody answers")}
            checked={Boolean(script.unanswered)}
            onChange={(event) => setScript({ ...script, unanswered: event.currentTarget.checked ? "no_answer" : null })}
          />
        </Group>
      )}
    </Section>
  );
}
