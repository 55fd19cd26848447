// Draws where a number's calls go, from the server's routing decision.

import { Group, Stack, Switch, Text, TextInput, Timeline } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { useQuery } from "@tanstack/react-query";
import { Phone, PhoneIncoming, PhoneOff, Users } from "lucide-react";
import { type ReactNode, useState } from "react";
import { type Schemas, apiUrl, useAll, useGet, useMay, useTenant } from "../../../api";
import { send } from "../../../api/transport";
import { causeOf } from "../../../calls/causes";
import { ANONYMOUS, memberText } from "../../../calls/findings";
import { t } from "../../../i18n";
import { Loaded, Section, StatusBadge, formatPhone, toE164 } from "../../../kit";
import { useDialRules } from "../../../kit/form/dialRules";
import { useNames } from "../../../kit/names";
import { type Flow, isDid, split } from "../../routing/destination";
import { useNumbers } from "../../routing/numbers";
import { useExtensionNames } from "../../useExtensionLabel";
import { DestinationLink } from "../fields";
import { EditButtons, PartEditor } from "./PartEditor";
import { distinct, partsOfDestination, partsOfStop } from "./parts";
import { type Stop, namingOf, stopsOf, stopsOfFlow } from "./stops";

const SIMULATION = "/v1/tenants/{tenant}/flows/{key}/rehearsal";
/** Numbers can lead to each other in a circle. */
const NUMBERS_MAX = 4;
/** The default caller of a DID. North America reserves the number for fiction, so no tenant has a rule for it. */
const OUTSIDE_CALLER = "+12025550100";
const TYPING_MS = 400;

type Script = Pick<Schemas["RehearsalBody"], "at" | "unanswered">;

/** A number's destination, its call flow if it has one, and all call flows. */
function useDestination(number: string): { to?: Schemas["NumberTarget"]; flow?: Flow; flows?: Flow[] } {
  const to = useNumbers().data?.find((one) => one.number === number)?.to;
  const [kind, key] = split(to);
  const flows = useAll("/v1/tenants/{tenant}/flows", { path: { tenant: useTenant() }, live: false }).data;
  return { to, flows, flow: kind === "flow" ? flows?.find(({ name }) => name === key) : undefined };
}

function Drawing({ number, stops, children }: { number: string; stops: Stop[]; children?: ReactNode }): ReactNode {
  const { to, flow, flows = [] } = useDestination(number);
  const met = stops.map((stop) => partsOfStop(stop, flow));
  const others = distinct(partsOfDestination(...split(to), flows), met.flat());
  const all = [...met.flat(), ...others];
  return (
    <>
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
            <EditButtons parts={distinct(met[index] ?? [], met.slice(0, index).flat())} all={all} />
            {index === stops.length - 1 && children}
          </Timeline.Item>
        ))}
      </Timeline>
      <EditButtons parts={others} all={all} label={t("Also for this number:")} />
    </>
  );
}

interface PresentProps {
  number: string;
  from: string;
  isInbound: boolean;
  /** The numbers that the call has passed. */
  passed?: string[];
}

/** The route at this moment, with forwards and with the phones that are offline. */
function Present({ number, from, isInbound, passed = [] }: PresentProps): ReactNode {
  const query = useGet("/v1/tenants/{tenant}/explain", { path: { tenant: useTenant() }, query: { from, to: number } });
  const [{ flow }, name] = [useDestination(number), namingOf(useExtensionNames(), useNames())];
  const draw = ({ steps, decision: { outcome, target, cause }, members = [] }: Schemas["ExplainedView"]) => {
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
    // An outside caller cannot dial an internal number, so the server explains only who rings behind it.
    const isExplained = goesOn && (!isInbound || isDid(next));
    const words = new Set(
      steps.flatMap(({ step, message }) => (step === "caller" ? [] : Object.values(message.params).flat())),
    );
    const further = outcome === "flow" && !isExplained ? members.filter((one) => !words.has(one.number)) : [];
    const texts = further.map((one) => memberText(one, name));
    const ringing = texts.length > 0 ? [{ label: t("Who rings"), icon: Users, lines: texts }] : [];
    return (
      <Drawing number={number} stops={goesOn ? stops : [...stops, ...ringing]}>
        {goesOn && (
          <Stack mt="md">
            {isExplained ? (
              <Present number={next} from={from} isInbound={isInbound} passed={[...passed, number]} />
            ) : (
              <Drawing number={next} stops={ringing} />
            )}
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

const describeCall = (from: string, isInbound: boolean): string =>
  isInbound
    ? t("At this moment, for a call from {from}. The caller presses no key.", { from: formatPhone(from) })
    : t("At this moment, for a call from extension {from}. The caller presses no key.", { from });

export default function CallRoute({ number }: { number: string }): ReactNode {
  const [script, setScript] = useState<Script>({});
  const { to, flow } = useDestination(number);
  const canSimulate = useMay()(`POST ${SIMULATION}`) && flow !== undefined;
  const extensions = [...(useExtensionNames()?.keys() ?? [])];
  const colleague = extensions.filter((extension) => extension !== split(to)[1]).at(-1) ?? extensions[0];
  const [typed, setTyped] = useState("");
  const [isInbound, [settled]] = [isDid(number), useDebouncedValue(typed, TYPING_MS)];
  const rules = useDialRules(useTenant());
  const from = isInbound ? toE164(settled, rules).toLowerCase() || OUTSIDE_CALLER : colleague;
  const isSimulated = canSimulate && Boolean(script.at || script.unanswered);
  const description = isSimulated
    ? t("A simulation of the call flow, without the forwards of extensions. The caller presses no key.")
    : from && describeCall(from, isInbound);
  return (
    <Section title={t("Where calls go")} description={description}>
      <PartEditor>
        {isSimulated ? (
          <Simulated number={number} flow={flow} script={script} />
        ) : from ? (
          <Present number={number} from={from} isInbound={isInbound} />
        ) : (
          <Drawing number={number} stops={[]} />
        )}
      </PartEditor>
      {isInbound && !isSimulated && (
        <TextInput
          label={t("Caller")}
          description={t("A phone number, or “{anonymous}” for a withheld one.", { anonymous: ANONYMOUS })}
          placeholder={formatPhone(OUTSIDE_CALLER)}
          autoComplete="off"
          value={typed}
          onChange={(event) => setTyped(event.currentTarget.value)}
        />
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
