// The fields that say what happens to a call next.

import { Select, Switch, Text } from "@mantine/core";
import { useAll, useTenant } from "../../api";
import { rich, t } from "../../i18n";
import { FieldRow, PickerField, SearchSelect, TextLink, tenantPath, useField } from "../../kit";
import { dropdownOf } from "../../kit/failures";
import { PhoneField } from "../../kit/form/PhoneField";
import { labelOf } from "../../kit/names";
import { GreetingField } from "../greetings/GreetingField";
import { type Action, type Branch, VOICEMAIL_GREETING, takesIntro } from "./branch";

const ACTIONS: { value: Action; label: string }[] = [
  { value: "extension", label: t("Ring an extension") },
  { value: "flow", label: t("Send to a ring group or call flow") },
  { value: "rota", label: t("Ring the person on call") },
  { value: "queue", label: t("Send to a queue") },
  { value: "voicemail", label: t("Send to voicemail") },
  { value: "number", label: t("Forward to a phone number") },
  { value: "room", label: t("Join a conference") },
  { value: "directory", label: t("Dial by name") },
  { value: "play", label: t("Play an announcement and hang up") },
];
const DEFAULT_GREETINGS: Partial<Record<Action, string>> = { voicemail: VOICEMAIL_GREETING, play: "not-available" };

interface GreetingProps {
  name: string;
  label: string;
  description?: string;
  required?: boolean;
  isOwnOnly?: boolean;
}

/** A greeting field that is bound to the surrounding form. */
export function BoundGreeting({ name, ...input }: GreetingProps) {
  return <GreetingField tenant={useTenant()} {...input} {...useField<string>(name, input)} />;
}

function Intro({ name }: { name: string }) {
  const { value, onChange } = useField<string>(name);
  return (
    <>
      <Switch
        label={t("Play a greeting first")}
        checked={Boolean(value)}
        onChange={(event) => onChange(event.currentTarget.checked ? "please-hold" : undefined)}
      />
      {value && <BoundGreeting name={name} label={t("First greeting")} />}
    </>
  );
}

function FlowTarget({ name, except }: { name: string; except?: string }) {
  const label = t("Ring group or call flow");
  const { value, error, onChange } = useField<string>(name, { label, required: true });
  const read = { path: { tenant: useTenant() }, live: false };
  const groups = useAll("/v1/tenants/{tenant}/ring-groups", read);
  const flows = useAll("/v1/tenants/{tenant}/flows", read);
  const choices = [
    ...(groups.data ?? []).map((group) => ({ value: `ring_group:${group.name}`, label: labelOf(group) })),
    ...(flows.data ?? []).map((flow) => ({ value: `flow:${flow.name}`, label: labelOf(flow) })),
  ];
  return (
    <SearchSelect
      {...{ label, error }}
      required
      {...dropdownOf([groups, flows])}
      data={choices.filter((choice) => choice.value !== except || choice.value === value)}
      value={value ?? null}
      onChange={(next) => onChange(next ?? undefined)}
    />
  );
}

function Target({ name, action, flow }: { name: string; action?: Action; flow?: string }) {
  switch (action) {
    case "extension":
      return <PickerField name={name} kind="extension" label={t("Extension")} required />;
    case "voicemail":
      return <PickerField name={name} kind="mailbox" label={t("Mailbox")} required />;
    case "queue":
      return <PickerField name={name} kind="queue" label={t("Queue")} required />;
    case "rota":
      return <PickerField name={name} kind="rota" label={t("On-call rota")} required />;
    case "room":
      return <PickerField name={name} kind="conference" label={t("Conference")} required />;
    case "number":
      return <PhoneField name={name} label={t("Phone number")} required />;
    case "flow":
      return <FlowTarget name={name} except={flow && `flow:${flow}`} />;
    default:
      return null;
  }
}

interface Props {
  name: string;
  label: string;
  saved: Branch;
  /** The name of the saved flow. */
  flow?: string;
  /** What an outcome without a next step does, if it does not end the call. */
  noneLabel?: string;
  /** The overflow of a ring group or a queue names only a destination, without a greeting. */
  isOverflow?: boolean;
  /** Offers a greeting before the action. A branch that has one shows it anyway. */
  offersIntro?: boolean;
}

export function BranchFields({ name, label, saved, flow, noneLabel, isOverflow, offersIntro }: Props) {
  const tenant = useTenant();
  const { value, error, onChange } = useField<Branch>(name, { label });
  const action = value?.action;
  const isMailboxGreeting = action === "voicemail" && value?.greeting === VOICEMAIL_GREETING;
  const hangUp = { value: noneLabel || saved.action === "hangup" ? "hangup" : "none", label: t("Hang up") };
  const options = [
    ...(saved.action === "steps" ? [{ value: "steps", label: t("Continue in the call flow") }] : []),
    ...(noneLabel ? [{ value: "none", label: noneLabel }] : []),
    ...ACTIONS.filter((one) => !isOverflow || !["play", "directory"].includes(one.value)),
    ...(isOverflow && noneLabel ? [] : [hangUp]),
  ];
  const choose = (next: Action) => {
    const branch: Branch = next === saved.action ? saved : { action: next, greeting: DEFAULT_GREETINGS[next] };
    onChange({ ...branch, intro: takesIntro(next) ? value?.intro : undefined });
  };
  return (
    <>
      <FieldRow>
        <Select
          label={label}
          error={error}
          data={options}
          allowDeselect={false}
          value={action}
          onChange={(next) => choose(next as Action)}
        />
        <Target key={action} name={`${name}.target`} action={action} flow={flow} />
        {action && DEFAULT_GREETINGS[action] && !isOverflow && (
          <BoundGreeting
            name={`${name}.greeting`}
            label={t("Greeting")}
            description={isMailboxGreeting ? t("A mailbox with a greeting of its own plays that instead.") : undefined}
          />
        )}
      </FieldRow>
      {(offersIntro || saved.intro) && takesIntro(action) && <Intro name={`${name}.intro`} />}
      {saved.action === "steps" && (
        <Text size="sm" c="dimmed">
          {action === "steps"
            ? rich("Edit these steps in the <link>call flow editor</link>.", {
                link: (text) => <TextLink href={tenantPath(tenant, "flows", flow)}>{text}</TextLink>,
              })
            : rich("Saving removes the steps that follow here. See them in the <link>call flow editor</link>.", {
                link: (text) => <TextLink href={tenantPath(tenant, "flows", flow)}>{text}</TextLink>,
              })}
        </Text>
      )}
    </>
  );
}
