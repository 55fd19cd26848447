// How calls reach the reader: whether anybody rings him, and where his calls go instead.

import { Alert, Button, Group, Stack, Switch, Text, TextInput, Title } from "@mantine/core";
import { type FormEvent, useState } from "react";
import { useApi, useLive } from "./api";
import type { Refused } from "./session";

interface Forward {
  always?: string;
  busy?: string;
  no_answer?: string;
  unreachable?: string;
  after?: string;
}
interface Calendar {
  url: string;
  auth?: { username: string; password?: string };
  except?: string[];
}
interface Calls {
  do_not_disturb: boolean;
  forward: Forward;
  refuses: string[];
  one_call: boolean;
  speed_dials: Record<string, string>;
  calendar?: Calendar;
  calendar_error?: string;
  pin?: string;
}

const WHEN: [keyof Forward, string][] = [
  ["always", "All calls go to"],
  ["busy", "When you are busy"],
  ["no_answer", "When you don't answer"],
  ["unreachable", "When you have no phone"],
];

/** As people type them: `1 = 102, 2 = +4930123456`. */
const written = (dials: Record<string, string>) =>
  Object.entries(dials)
    .map(([key, number]) => `${key} = ${number}`)
    .join(", ");
const read = (text: string) => {
  const pairs = text.split(",").filter((pair) => pair.trim());
  return Object.fromEntries(
    pairs.map((pair) => pair.split("=").map((part) => part.replaceAll(" ", ""))).map(([key, number]) => [key, number ?? ""]),
  );
};

/** The next time when the clock here shows this. */
const next = (time: string) => {
  const [hours, minutes] = time.split(":").map(Number);
  const at = new Date();
  at.setHours(hours ?? 0, minutes ?? 0, 0, 0);
  if (at.getTime() <= Date.now()) at.setDate(at.getDate() + 1);
  return at;
};

function WakeUp({ tenant, extension }: { tenant: string; extension: string }) {
  const api = useApi();
  const all = `/v1/tenants/${encodeURIComponent(tenant)}/appointments`;
  const id = `wake-up-${extension}`;
  const { value, again } = useLive<{ items: { id: string; at: string }[] }>(`${all}?limit=1000`);
  const [time, setTime] = useState("07:00");
  const [said, setSaid] = useState("");
  const known = value?.items.find((one) => one.id === id);
  const done = () => {
    setSaid("");
    again();
  };
  const failed = (error: Refused) => setSaid(error.message);
  return (
    <Group align="flex-end">
      <TextInput type="time" label="Wake-up call" value={time} onChange={(event) => setTime(event.currentTarget.value)} />
      <Button
        variant="default"
        onClick={() => api.ask(`${all}/${id}`, "PUT", { calls: extension, at: next(time).toISOString() }).then(done, failed)}
      >
        Set
      </Button>
      {known && (
        <>
          <Text size="sm">You are called on {new Date(known.at).toLocaleString()}.</Text>
          <Button variant="subtle" onClick={() => api.ask(`${all}/${id}`, "DELETE").then(done, failed)}>
            Take it back
          </Button>
        </>
      )}
      {said && <Text size="sm">{said}</Text>}
    </Group>
  );
}

export function Reach({ extension }: { extension: string }) {
  const api = useApi();
  const path = `/v1/tenants/${encodeURIComponent(api.session.tenant ?? "")}/reach/${encodeURIComponent(extension)}`;
  const { value: live, again } = useLive<Calls>(path);
  const [saved, setSaved] = useState<{ over?: Calls; is: Calls }>();
  const value = saved && saved.over === live ? saved.is : live;
  const [edits, setEdits] = useState<Partial<Calls>>({});
  const [dials, setDials] = useState<string>();
  const [said, setSaid] = useState<{ isGood: boolean; text: string }>();
  if (!value) return null;
  // Only what he changes here is saved: the rest may have been set at his phone meanwhile.
  const now = { ...value, ...edits };
  const changed = (next: Calls): Partial<Calls> =>
    Object.fromEntries(
      Object.entries(next).filter(([field, wanted]) => JSON.stringify(wanted) !== JSON.stringify(value[field as keyof Calls])),
    );
  const setNow = (next: Calls) => setEdits(changed(next));
  const plan = now.calendar ?? { url: "" };
  const setPlan = (calendar: Calendar) => setNow({ ...now, calendar });
  const save = (next: Calls) => {
    setNow(next);
    const put = (present: Calls) => api.ask<Calls>(path, "PUT", { ...present, ...changed(next) });
    const asked = api.ask<Calls>(`${path}?consistent=true`).then(put);
    asked.then(
      (is) => {
        setSaved({ over: live, is });
        // What he has typed since stays.
        setEdits((typed) => Object.fromEntries(Object.entries(typed).filter(([field, it]) => it !== next[field as keyof Calls])));
        if (dials !== undefined && written(read(dials)) === written(is.speed_dials)) setDials(undefined);
        setSaid({ isGood: true, text: "Saved." });
        again();
      },
      (error: Refused) => setSaid({ isGood: false, text: error.message }),
    );
  };
  const submit = (event: FormEvent) => {
    event.preventDefault();
    save({
      ...now,
      refuses: now.refuses.map((number) => number.trim()).filter(Boolean),
      speed_dials: dials === undefined ? now.speed_dials : read(dials),
      calendar: plan.url
        ? { ...plan, auth: plan.auth?.username ? plan.auth : undefined, except: plan.except?.map((one) => one.trim()).filter(Boolean) }
        : undefined,
    });
  };
  return (
    <form onSubmit={submit}>
      <Stack>
        <Title order={3}>Calls to you</Title>
        <Switch
          label="Do not disturb"
          checked={now.do_not_disturb}
          onChange={(event) => save({ ...now, do_not_disturb: event.currentTarget.checked })}
        />
        <Switch
          label="A second caller finds you busy"
          checked={now.one_call}
          onChange={(event) => save({ ...now, one_call: event.currentTarget.checked })}
        />
        {WHEN.map(([when, label]) => (
          <TextInput
            key={when}
            label={label}
            placeholder="a number, or voicemail"
            value={now.forward[when] ?? ""}
            onChange={(event) => setNow({ ...now, forward: { ...now.forward, [when]: event.currentTarget.value } })}
          />
        ))}
        <TextInput
          label="Calls that don't reach you"
          placeholder="numbers, or anonymous"
          value={now.refuses.join(", ")}
          onChange={(event) => setNow({ ...now, refuses: event.currentTarget.value.split(/, */) })}
        />
        <TextInput
          label="Speed dials"
          description="You dial *71 for the number behind 1."
          placeholder="1 = 102, 2 = +4930123456"
          value={dials ?? written(now.speed_dials)}
          onChange={(event) => setDials(event.currentTarget.value)}
        />
        <TextInput
          label="Your calendar"
          description="While you are busy there, nobody rings you."
          placeholder="https:// or webcal://"
          error={value.calendar_error && !("calendar" in edits) ? `The calendar cannot be read: ${value.calendar_error}` : undefined}
          value={plan.url}
          onChange={(event) => setPlan({ ...plan, url: event.currentTarget.value })}
        />
        {plan.url && (
          <Group grow>
            <TextInput
              label="Your name there, if it wants one"
              value={plan.auth?.username ?? ""}
              onChange={(event) => setPlan({ ...plan, auth: { ...plan.auth, username: event.currentTarget.value } })}
            />
            <TextInput
              type="password"
              label="And the password"
              placeholder="as before"
              value={plan.auth?.password ?? ""}
              onChange={(event) =>
                setPlan({ ...plan, auth: { username: plan.auth?.username ?? "", password: event.currentTarget.value || undefined } })
              }
            />
            <TextInput
              label="Who rings you all the same"
              placeholder="numbers"
              value={plan.except?.join(", ") ?? ""}
              onChange={(event) => setPlan({ ...plan, except: event.currentTarget.value.split(/, */) })}
            />
          </Group>
        )}
        <TextInput
          label="Your PIN at other phones"
          description="You dial *0 and your number there, and its calls are yours."
          placeholder="4 to 12 digits; left empty, it stays"
          value={now.pin ?? ""}
          onChange={(event) => setNow({ ...now, pin: event.currentTarget.value || undefined })}
        />
        <Group>
          <Button type="submit">Save</Button>
          <Text size="sm">At your desk phone: *41 do not disturb, *42 and a number for all calls, *42 alone for none.</Text>
        </Group>
        {said && <Alert color={said.isGood ? "green" : "red"}>{said.text}</Alert>}
        <WakeUp tenant={api.session.tenant ?? ""} extension={extension} />
      </Stack>
    </form>
  );
}
