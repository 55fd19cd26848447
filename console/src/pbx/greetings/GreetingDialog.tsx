// Uploads or records a greeting, or makes it from text.

import { Button, FileInput, Group, Input, SegmentedControl, Text } from "@mantine/core";
import { Mic, Play, Square, Upload } from "lucide-react";
import { useCallback, useState } from "react";
import { ApiError, api, fetchAll, apiUrl, type Schemas } from "../../api";
import { t } from "../../i18n";
import { FormDialog, TextAreaField, TextField, formatDuration, useAction, useField, useForm } from "../../kit";
import { previewSpeech, slowRequest, useSpeech } from "../../speech/shared";
import { NAME_HELP, isDocument, nameError, toName } from "../names";
import { useRecorder } from "./useRecorder";

const AUDIO_FILES = "audio/*,.wav,.mp3,.m4a,.ogg,.flac";
const FILE_HELP = t("WAV, MP3, M4A, OGG or FLAC, up to 15 minutes.");
export const [UPLOAD, RECORD, TEXT] = [t("Upload a file"), t("Record"), t("Text to speech")];

function Preview({ audio, autoPlay }: { audio: Blob; autoPlay?: boolean }) {
  const attach = useCallback(
    (element: HTMLAudioElement) => {
      const url = URL.createObjectURL(audio);
      element.src = url;
      return () => URL.revokeObjectURL(url);
    },
    [audio],
  );
  return <audio ref={attach} controls autoPlay={autoPlay} aria-label={t("Preview")} style={{ width: "100%" }} />;
}

function Recorder({ error, onRecorded }: { error?: string; onRecorded: (wav: Blob) => void }) {
  const { start, stop, seconds, error: failure } = useRecorder(onRecorded);
  const isRecording = seconds !== undefined;
  return (
    <Input.Wrapper error={failure ?? error}>
      <Group mb={4}>
        <Button
          variant={isRecording ? "filled" : "default"}
          color={isRecording ? "red.9" : undefined}
          leftSection={isRecording ? <Square size={14} /> : <Mic size={15} />}
          onClick={isRecording ? stop : start}
        >
          {isRecording ? t("Stop recording") : t("Start recording")}
        </Button>
        {isRecording && <Text role="timer">{formatDuration(seconds)}</Text>}
      </Group>
    </Input.Wrapper>
  );
}

function SpokenText({ tenant, text = "" }: { tenant: string; text?: string }) {
  const preview = useAction(() => previewSpeech(tenant, text));
  return (
    <>
      <TextAreaField name="text" label={t("Text")} placeholder={t("Thank you for calling. Please leave a message.")} />
      <Group>
        <Button
          variant="default"
          leftSection={<Play size={15} />}
          disabled={!text.trim()}
          loading={preview.isPending}
          onClick={() => preview.run()}
        >
          {t("Listen")}
        </Button>
      </Group>
      {preview.data && <Preview audio={preview.data} autoPlay />}
    </>
  );
}

interface SourceProps {
  source: string;
  allowPdf?: boolean;
  onChange: (audio?: Blob) => void;
}

export function Source({ source, allowPdf, onChange }: SourceProps) {
  const { value: audio, error } = useField<Blob>("body", { label: t("The file") });
  return (
    <>
      {source === RECORD ? (
        <Recorder error={error} onRecorded={onChange} />
      ) : (
        <FileInput
          label={t("File")}
          description={allowPdf ? t("{fileHelp} A PDF can be sent as a fax.", { fileHelp: FILE_HELP }) : FILE_HELP}
          placeholder={t("Choose a file")}
          leftSection={<Upload size={15} />}
          accept={allowPdf ? `${AUDIO_FILES},.pdf` : AUDIO_FILES}
          error={error}
          value={audio instanceof File ? audio : null}
          onChange={(file) => onChange(file ?? undefined)}
        />
      )}
      {audio && audio.type !== "application/pdf" && <Preview audio={audio} />}
    </>
  );
}

function suggestName({ name }: File): string {
  const base = isDocument(name) ? name : name.replace(/\.\w+$/, "");
  return base
    .normalize("NFD")
    .replace(/\p{M}/gu, "")
    .replace(/[^\w.]+/g, "-")
    .slice(-63)
    .replace(/^-|-(?=\.|$)/g, "");
}

async function refuseExisting(tenant: string, name: string) {
  const url = apiUrl("/v1/tenants/{tenant}/objects", { path: { tenant }, query: { q: name } });
  const files = await fetchAll<Schemas["ObjectView"]>(url);
  if (files.some((file) => file.name === name)) throw ApiError.alreadyInUse("name");
}

interface Props {
  tenant: string;
  /** The greeting whose audio is replaced. */
  replaces?: string;
  /** The text from which that greeting was made. */
  text?: string;
  allowPdf?: boolean;
  onClose: () => void;
  onSaved?: (name: string) => void;
}

export default function GreetingDialog({ tenant, replaces, text, allowPdf, onClose, onSaved }: Props) {
  const sources = useSpeech(tenant).speaks ? [UPLOAD, RECORD, TEXT] : [UPLOAD, RECORD];
  const [chosen, setSource] = useState(text ? TEXT : UPLOAD);
  const source = sources.includes(chosen) ? chosen : UPLOAD;
  const form = useForm<{ name?: string; body?: Blob; text?: string }, Schemas["ObjectView"]>({
    initial: { name: replaces, text },
    validate: (values) => ({
      body: source !== TEXT && !values.body && t("Choose a file or make a recording."),
      text: source === TEXT && !values.text?.trim() && t("Enter the text to speak."),
      name: nameError(values.name),
    }),
    onSubmit: async (values) => {
      const name = toName(values.name);
      if (!replaces) await refuseExisting(tenant, name);
      if (source === TEXT) {
        const url = apiUrl("/v1/tenants/{tenant}/objects/{name}/text", { path: { tenant, name } });
        return slowRequest<Schemas["ObjectView"]>("PUT", url, { text: values.text });
      }
      const body = new Blob([values.body ?? ""], { type: "application/octet-stream" });
      return api.put("/v1/tenants/{tenant}/objects/{name}", { path: { tenant, name }, body });
    },
    success: t("Greeting saved"),
    onSuccess: ({ name }) => {
      onSaved?.(name);
      onClose();
    },
  });
  const choose = (body?: Blob) => {
    form.set("body", body);
    if (body instanceof File && !form.values.name) form.set("name", suggestName(body));
  };
  return (
    <FormDialog
      form={form}
      title={replaces ? t("Replace {replaces}", { replaces }) : t("Add greeting")}
      submitLabel={t("Save greeting")}
      onClose={onClose}
    >
      <SegmentedControl aria-label={t("Source")} data={sources} value={source} onChange={setSource} />
      {source === TEXT ? (
        <SpokenText tenant={tenant} text={form.values.text} />
      ) : (
        <Source source={source} allowPdf={allowPdf} onChange={choose} />
      )}
      {!replaces && <TextField name="name" label={t("Name")} description={NAME_HELP} required />}
    </FormDialog>
  );
}
