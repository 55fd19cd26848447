// The greetings and the spoken name of an extension's mailbox or a shared one.

import { Button, Group, SegmentedControl, Switch, Text } from "@mantine/core";
import { type ReactElement, useState } from "react";
import { type Schemas, api, apiUrl, useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { AudioPlayer, ConfirmButton, FormDialog, Loaded, Section, useAction, useForm } from "../../kit";
import { RECORD, Source, UPLOAD } from "../greetings/GreetingDialog";

const GREETINGS = "/v1/tenants/{tenant}/greetings/{mailbox}";
const GREETING = "/v1/tenants/{tenant}/greetings/{mailbox}/{greeting}";

interface Kind {
  greeting: Schemas["GreetingKind"];
  label: string;
  help: string;
}

const KINDS: Kind[] = [
  { greeting: "standard", label: t("Standard greeting"), help: t("Plays unless another greeting applies.") },
  { greeting: "busy", label: t("Busy greeting"), help: t("Plays when the line is busy.") },
  { greeting: "away", label: t("Away greeting"), help: t("Plays to all callers while it is switched on.") },
  { greeting: "name", label: t("Spoken name"), help: t("Plays in the directory, and if there is no greeting.") },
];

interface Props {
  mailbox: string;
  kind: Kind;
}

function RecordDialog({ mailbox, kind, onClose }: Props & { onClose: () => void }): ReactElement {
  const path = { tenant: useTenant(), mailbox, greeting: kind.greeting };
  const [source, setSource] = useState(RECORD);
  const form = useForm<{ body?: Blob }>({
    initial: {},
    validate: ({ body }) => ({ body: !body && t("Choose a file or make a recording.") }),
    onSubmit: ({ body }) =>
      api.put(GREETING, { path, body: new Blob([body ?? ""], { type: "application/octet-stream" }) }),
    success: t("Greeting saved"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={kind.label} submitLabel={t("Save greeting")} onClose={onClose}>
      <SegmentedControl aria-label={t("Source")} data={[RECORD, UPLOAD]} value={source} onChange={setSource} />
      <Source source={source} onChange={(body) => form.set("body", body)} />
    </FormDialog>
  );
}

function Row({ mailbox, kind, recorded }: Props & { recorded?: string }): ReactElement {
  const path = { tenant: useTenant(), mailbox, greeting: kind.greeting };
  const [isRecording, setRecording] = useState(false);
  return (
    <Group role="group" aria-label={kind.label} justify="space-between" gap="xs">
      <div>
        <Text size="sm" fw={500}>
          {kind.label}
        </Text>
        <Text size="xs" c="dimmed">
          {kind.help}
        </Text>
      </div>
      <Group gap="xs">
        {recorded && <AudioPlayer key={recorded} url={apiUrl(GREETING, { path })} label={kind.label} />}
        <Button size="xs" variant="default" onClick={() => setRecording(true)}>
          {recorded ? t("Replace") : t("Upload or record")}
        </Button>
        {recorded && (
          <ConfirmButton
            size="xs"
            title={t("Delete this recording?")}
            message={t("An administrator can restore it from the trash.")}
            onConfirm={() => api.delete(GREETING, { path })}
          >
            {t("Delete")}
          </ConfirmButton>
        )}
      </Group>
      {isRecording && <RecordDialog mailbox={mailbox} kind={kind} onClose={() => setRecording(false)} />}
    </Group>
  );
}

export function Greetings({ mailbox }: { mailbox: string }): ReactElement {
  const path = { tenant: useTenant(), mailbox };
  const query = useGet(GREETINGS, { path });
  const setAway = useAction((away: boolean) => api.put(GREETINGS, { path, body: { away } }));
  return (
    <Section title={t("Greetings")}>
      <Loaded query={query}>
        {({ away, greetings }) => {
          const recorded = (wanted: Kind["greeting"]): string | undefined =>
            greetings.find(({ kind }) => kind === wanted)?.recorded;
          return (
            <>
              {KINDS.map((kind) => (
                <Row key={kind.greeting} mailbox={mailbox} kind={kind} recorded={recorded(kind.greeting)} />
              ))}
              <Switch
                label={t("Play the away greeting")}
                checked={away}
                disabled={!away && !recorded("away")}
                onChange={(event) => setAway.run(event.currentTarget.checked)}
              />
            </>
          );
        }}
      </Loaded>
    </Section>
  );
}
