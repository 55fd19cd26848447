// A tenant's language, and its use of a speech service.

import { Alert, Group, Text } from "@mantine/core";
import { CircleAlert } from "lucide-react";
import { api, useGet, useMay, useTenant } from "../api";
import { rich, t } from "../i18n";
import { AudioPlayer, Form, Loaded, Page, Section, SelectField, SwitchField, TextField, TextLink } from "../kit";
import { sentence, useForm } from "../kit";
import { type Speech, languageName, promptUrl } from "./shared";

const PATH = "/v1/tenants/{tenant}/speech";
const CONSENT = t("Tandem sends audio and texts only to the service that you select here.");

function NoServices() {
  const may = useMay();
  return (
    <Text size="sm" c="dimmed">
      {may("GET /v1/speech-services") ? (
        <>
          {rich("There is no speech service yet. Add one under <link>Speech services</link>.", {
            link: (text) => <TextLink href="/speech-services">{text}</TextLink>,
          })}
        </>
      ) : (
        t("Your provider offers no speech service.")
      )}
    </Text>
  );
}

function ServiceFields({ services, selected }: { services: Speech["services"]; selected?: string }) {
  const service = services.find(({ name }) => name === selected);
  return (
    <>
      <SelectField
        name="speech.service"
        label={t("Speech service")}
        placeholder={t("Off")}
        clearable
        options={services.map(({ name }) => ({ value: name, label: name }))}
      />
      {service?.transcribes && (
        <>
          <SwitchField
            name="speech.voicemail"
            label={t("Transcribe voicemail")}
            description={t("The text of each new message appears in the inbox and in its e-mail.")}
          />
          <SwitchField
            name="speech.recordings"
            label={t("Transcribe call recordings")}
            description={t("Everybody who may play a recording can read its transcript.")}
          />
        </>
      )}
      {service?.speaks && (
        <TextField
          name="speech.voice"
          label={t("Voice")}
          placeholder={service.voice}
          description={t("The name of one of the service's voices, for greetings and call flows.")}
        />
      )}
    </>
  );
}

function Settings({ tenant, saved }: { tenant: string; saved: Speech }) {
  const may = useMay();
  const form = useForm<Pick<Speech, "language" | "speech">>({
    initial: { language: saved.language, speech: { ...saved.speech, service: saved.speech.service || undefined } },
    onSubmit: (values) => {
      // The speech service detects the language of a tenant that has never selected one.
      const language = values.language === saved.language ? undefined : values.language;
      return api.put(PATH, {
        path: { tenant },
        body: { language, speech: values.speech?.service ? values.speech : {} },
      });
    },
    success: t("Speech settings saved"),
  });
  const { language, speech } = form.values;
  const languages = [...new Set([...saved.languages, saved.language])];
  return (
    <Form form={form} submitLabel={t("Save")} readOnly={!may(`PUT ${PATH}`)}>
      <Section
        title={t("Built-in prompts")}
        description={t("Callers hear prompts and numbers in this language. E-mails and new invoices use it too.")}
      >
        <SelectField
          name="language"
          label={t("Language")}
          options={languages.map((value) => ({ value, label: languageName(value) }))}
        />
        <Group>
          <AudioPlayer
            url={promptUrl(language, "leave-a-message")}
            label={t("a sample in {language}", { language: languageName(language) })}
          />
        </Group>
      </Section>
      <Section title={t("Transcripts and text-to-speech")} description={CONSENT}>
        {saved.services.length ? (
          <ServiceFields services={saved.services} selected={speech?.service} />
        ) : (
          <NoServices />
        )}
      </Section>
    </Form>
  );
}

export default function SpeechSettings() {
  const tenant = useTenant();
  const query = useGet(PATH, { path: { tenant } });
  return (
    <Page title={t("Language and speech")} width="narrow">
      <Loaded query={query}>
        {(saved) => (
          <>
            {saved.last_error && (
              <Alert
                color="red"
                icon={<CircleAlert size={18} />}
                title={t("The last request to the speech service failed")}
              >
                {sentence(saved.last_error)}
              </Alert>
            )}
            <Settings tenant={tenant} saved={saved} />
          </>
        )}
      </Loaded>
    </Page>
  );
}
