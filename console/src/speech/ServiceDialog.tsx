import { useEffect, useRef } from "react";
import { type Schemas, api, useCurrent } from "../api";
import { DurationField, FieldRow, FormDialog, SecretField, SwitchField, TextField, useForm } from "../kit";
import { nameError, toName } from "../pbx/names";

export type Service = Schemas["SpeechService"];

const PATH = "/v1/speech-services/{key}";
const OWN_MODELS = { transcription_model: "whisper-1", speech_model: "tts-1" };
const OPENAI_MODELS = { transcription_model: "gpt-transcribe", speech_model: "" };
const NEW: Service = { ...OWN_MODELS, voice: "alloy", say_timeout: "3s", mail_wait: "1m" };

const isOpenAi = ({ url }: Service) => /^https:\/\/api\.openai\.com(\/|$)/.test(url ?? "");
const hasModels = (service: Service, models: typeof OWN_MODELS) =>
  service.transcription_model === models.transcription_model && (service.speech_model ?? "") === models.speech_model;

function save(service: Service, isNew: boolean) {
  const key = isNew ? toName(service.name) : (service.name ?? "");
  // An omitted model would get the server's default, and an empty one turns the feature off.
  const { transcription_model = "", speech_model = "" } = service;
  const input = { path: { key }, body: { ...service, name: key, transcription_model, speech_model } };
  return isNew ? api.create(PATH, input) : api.put(PATH, input);
}

export function ServiceDialog({ saved, onClose }: { saved?: Service; onClose: () => void }) {
  const form = useForm<Service>({
    initial: useCurrent(PATH, { key: saved?.name }, saved) ?? NEW,
    validate: ({ name }) => ({ name: !saved && nameError(name) }),
    onSubmit: (service) => save(service, !saved),
    success: "Speech service saved",
    onSuccess: onClose,
  });
  const atOpenAi = isOpenAi(form.values);
  const wasAtOpenAi = useRef(atOpenAi);
  // Models that the user has not changed follow the URL.
  useEffect(() => {
    if (wasAtOpenAi.current === atOpenAi) return;
    wasAtOpenAi.current = atOpenAi;
    const [from, to] = atOpenAi ? [OWN_MODELS, OPENAI_MODELS] : [OPENAI_MODELS, OWN_MODELS];
    if (hasModels(form.values, from)) Object.entries(to).forEach(([path, model]) => form.set(path, model));
  }, [atOpenAi, form]);
  const isMoved = saved && saved.url !== form.values.url;
  return (
    <FormDialog
      form={form}
      history={{ kind: "speech_service", key: saved?.name }}
      size="lg"
      title={saved ? `Edit ${saved.name}` : "Add speech service"}
      onClose={onClose}
    >
      {!saved && <TextField name="name" label="Name" description="Your customers see this name." required />}
      <TextField
        name="url"
        label="Base URL"
        placeholder="https://api.openai.com/v1"
        description={atOpenAi ? "At OpenAI, use gpt-transcribe. Text-to-speech needs another server." : undefined}
        required
      />
      <SecretField
        name="api_key"
        label="API key"
        description={isMoved ? "Enter the key again, because the URL has changed." : "Your own server may need none."}
        placeholder={saved && !isMoved ? "Unchanged" : undefined}
      />
      <FieldRow>
        <TextField name="transcription_model" label="Transcription model" placeholder="No transcripts" />
        <DurationField name="mail_wait" label="Longest delay of a voicemail e-mail" />
      </FieldRow>
      <FieldRow>
        <TextField name="speech_model" label="Text-to-speech model" placeholder="No text-to-speech" />
        <DurationField name="say_timeout" label="Longest wait in a call" />
      </FieldRow>
      <TextField name="voice" label="Default voice" />
      <SwitchField
        name="restricted"
        label="Only operators can assign this service"
        description="Otherwise each customer's administrator can turn it on."
      />
    </FormDialog>
  );
}
