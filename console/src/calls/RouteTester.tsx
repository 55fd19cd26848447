// Shows how a call would be routed and rated, without placing it.

import { Button, Group, Stack, Text, Timeline } from "@mantine/core";
import { Route } from "lucide-react";
import { type Schemas, refresh, useGet, useTenant } from "../api";
import { t } from "../i18n";
import { apiWord } from "../i18n/apiWords";
import { EmptyState, FieldRow, Form, Loaded, Page, PickerField, Section, StatusBadge, TextField } from "../kit";
import { SelectField, type Tone, humanize, setUrlParams, useForm, useUrlState } from "../kit";
import { formatPhone, toE164 } from "../kit";
import { PhoneField } from "../kit/form/PhoneField";
import { useNames } from "../kit/names";
import { useExtensionLabel } from "../pbx/useExtensionLabel";
import { causeOf } from "./causes";
import { ANONYMOUS, type Member, reasonText } from "./findings";
import { routeText } from "./routeText";
import { sipStatus } from "./sipCodes";

const STEPS: Record<string, string> = {
  account_code: t("Account code"),
  account: t("Account"),
  caller: t("Caller"),
  caller_id: t("Caller ID"),
  carrier: t("Carrier"),
  credit: t("Credit"),
  node: t("Node"),
  price: t("Price"),
  staged: t("Staged"),
  feature: t("Feature codes"),
  fallback: t("Fallback trunk"),
  rule: t("Outbound rules"),
  blocklist: t("Blocklist"),
  block: t("Fraud block"),
  cap: t("Spend cap"),
  class: t("Number class"),
  flow: t("Call flow"),
  forward: t("Call forwarding"),
  free: t("Free minutes"),
  guest: t("Hot desking"),
  limit: t("Concurrent call limit"),
  location: t("Emergency location"),
  pickup: t("Call pickup"),
  target: t("Destination"),
};

const TARGETS: Record<string, string> = { flow: t("call flow") };

const RESULTS: Record<string, [label: string, tone: Tone]> = {
  rings: [t("Rings"), "good"],
  available: [t("Available"), "info"],
  skipped: [t("Skipped"), "warning"],
};

function Members({ members, name }: { members: Member[]; name: (number: string) => string }) {
  return (
    <Stack component="ul" aria-label={t("Who rings")} gap={6} m={0} p={0}>
      {members.map(({ number, result, reason, forwarded_by: by }, index) => {
        const [label, tone] = RESULTS[result] ?? [humanize(result), undefined];
        const notes = [reason && reasonText(reason), by && t("forwarded by {by}", { by: name(by) })];
        return (
          <Group component="li" key={index} gap="xs">
            <StatusBadge tone={tone}>{label}</StatusBadge>
            <Text size="sm">{name(number)}</Text>
            <Text size="sm" c="dimmed">
              {notes.filter(Boolean).join(", ")}
            </Text>
          </Group>
        );
      })}
    </Stack>
  );
}

type Explained = Pick<Schemas["ExplainedView"], "steps" | "decision" | "members">;

export function RouteResult({ steps, decision: { outcome, target, cause, sip }, members = [] }: Explained) {
  const [names, extensionLabel] = [useNames(), useExtensionLabel()];
  const name = (number: string) => (number.startsWith("+") ? formatPhone(number) : extensionLabel(number));
  const naming = Object.assign((number: string) => name(number), { of: names });
  const refusal = outcome === "refused" ? causeOf(cause ?? outcome) : undefined;
  // The list of members below says the same.
  const isListed = (found: string) =>
    members.some(
      ({ number }) => found.startsWith(`${number} is skipped: `) || found.startsWith(`the agent ${number} `),
    );
  const shown = steps.filter(({ found }) => !isListed(found));
  const title = refusal
    ? t("The call would be refused")
    : outcome === "call"
      ? t("The caller would take over a call")
      : t("The call would go to {outcome} {target}", {
          outcome: TARGETS[outcome] ?? apiWord(outcome),
          target: names(outcome, target ?? ""),
        });
  return (
    <Section
      title={title.trim()}
      description={
        refusal && `${refusal.meaning}${sip ? ` ${t("The caller gets {sip}.", { sip: sipStatus(sip) })}` : ""}`
      }
      actions={<StatusBadge tone={refusal ? "bad" : "good"}>{refusal?.label ?? t("Routable")}</StatusBadge>}
    >
      <Timeline bulletSize={12} lineWidth={2} active={shown.length}>
        {shown.map((finding, index) => (
          <Timeline.Item key={index} title={STEPS[finding.step] ?? humanize(finding.step)} fz="sm">
            <Text size="sm" c="dimmed">
              {routeText(finding, naming)}
            </Text>
          </Timeline.Item>
        ))}
      </Timeline>
      {members.length > 0 && <Members members={members} name={name} />}
    </Section>
  );
}

const CALLERS = [
  { value: "extension", label: t("Extension") },
  { value: "number", label: t("External number") },
  { value: ANONYMOUS, label: t("Withheld") },
];

interface Values {
  caller?: string;
  extension?: string;
  number?: string;
  to: string;
}

/** The URL has only the API's `from`, so the form of the number tells an outside caller from an extension. */
function callerOf(from: string): Omit<Values, "to"> {
  if (from === ANONYMOUS) return { caller: ANONYMOUS };
  return /^\+|^\d{8,}$/.test(from) ? { caller: "number", number: from } : { caller: "extension", extension: from };
}

const fromOf = ({ caller, extension, number = "" }: Values) =>
  caller === ANONYMOUS ? ANONYMOUS : caller === "number" ? toE164(number) : extension;

export default function RouteTester() {
  const tenant = useTenant();
  const [[from], [to]] = [useUrlState("from"), useUrlState("to")];
  const enabled = Boolean(from && to);
  const result = useGet("/v1/tenants/{tenant}/explain", {
    path: { tenant },
    query: { from, to },
    enabled,
    live: false,
  });
  const form = useForm<Values>({
    initial: { ...callerOf(from), to },
    onSubmit: async (values) => {
      setUrlParams({ from: fromOf(values), to: values.to });
      await refresh();
    },
  });
  const { caller } = form.values;
  return (
    <Page
      title={t("Route tester")}
      width="narrow"
      description={t("See how a call would be routed and rated at this moment.")}
    >
      <Section>
        <Form form={form} submitLabel={false} worksWhenFrozen>
          <SelectField
            name="caller"
            label={t("Caller")}
            description={t("An outside caller can dial only your phone numbers.")}
            options={CALLERS}
            required
          />
          <FieldRow>
            {caller === "extension" && (
              <PickerField name="extension" kind="extension" label={t("Calling extension")} required />
            )}
            {caller === "number" && <PhoneField name="number" label={t("Caller's number")} required />}
            <TextField name="to" label={t("Dialled number")} placeholder={t("As the caller dials it")} required />
          </FieldRow>
          <Button type="submit" loading={form.isSubmitting} ml="auto">
            {t("Test route")}
          </Button>
        </Form>
      </Section>
      {enabled ? (
        <Loaded query={result}>{(explained) => <RouteResult {...explained} />}</Loaded>
      ) : (
        <Section>
          <EmptyState
            icon={Route}
            title={t("Choose a caller and a number")}
            description={t("The test shows each check in order. It places no call and costs nothing.")}
          />
        </Section>
      )}
    </Page>
  );
}
