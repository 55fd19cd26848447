// Uploads or records a greeting, or makes it from text.

import { Button, FileInput, Group, Input, SegmentedControl, Text } from "@mantine/core";
import { Mic, Play, Square, Upload } from "lucide-react";
import { useCallback, useState } from "react";
import { ApiError, api, fetchAll, apiUrl, type Schemas } from "../../api";
import { t } from "../../i18n";
import { FormDialog, TextAreaField, TextField, formatDuration, toast, useAction, useField, useForm } from "../../kit";
import { useName } from "../../kit/names";
import { previewSpeech, slowRequest, useSpeech } from "../../speech/shared";
import { isDocument, nameError, toDisplayName, toKey, toName } from "../names";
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

const suggestName = ({ name }: File) => (isDocument(name) ? name : name.replace(/\.\w+$/, ""));

/** A name that can be a key stays as it is, because a file replaces the built-in prompt of its name. */
function keyOf(typed = ""): string {
  if (!nameError(typed)) return toName(typed);
  return isDocument(typed.trim()) ? `${toKey(typed.trim().slice(0, -4)).slice(0, 59)}.pdf` : toKey(typed);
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
  const replaced = useName("prompt", replaces);
  const source = sources.includes(chosen) ? chosen : UPLOAD;
  const form = useForm<{ name?: string; body?: Blob; text?: string }, Schemas["ObjectView"]>({
    initial: { name: replaces, text },
    validate: (values) => ({
      body: source !== TEXT && !values.body && t("Choose a file or make a recording."),
      text: source === TEXT && !values.text?.trim() && t("Enter the text to speak."),
      name: nameError(keyOf(values.name)),
    }),
    onSubmit: async (values) => {
      const path = { tenant, name: keyOf(values.name) };
      if (!replaces) await refuseExisting(tenant, path.name);
      const spoken = apiUrl("/v1/tenants/{tenant}/objects/{name}/text", { path });
      const body = new Blob([values.body ?? ""], { type: "application/octet-stream" });
      const saved = await (source === TEXT
        ? slowRequest<Schemas["ObjectView"]>("PUT", spoken, { text: values.text })
        : api.put("/v1/tenants/{tenant}/objects/{name}", { path, body }));
      const display_name = toDisplayName(path.name, values.name);
      // The file exists by now, so the form must not be submitted again. The list can rename it.
      if (display_name) {
        await api
          .put("/v1/tenants/{tenant}/objects/{name}/display-name", { path, body: { display_name } })
          .catch((error: unknown) => toast.error(error));
      }
      return saved;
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
      title={replaces ? t("Replace {replaces}", { replaces: replaced }) : t("Add greeting")}
      submitLabel={t("Save greeting")}
      onClose={onClose}
    >
      <SegmentedControl aria-label={t("Source")} data={sources} value={source} onChange={setSource} />
      {source === TEXT ? (
        <SpokenText tenant={tenant} text={form.values.text} />
      ) : (
        <Source source={source} allowPdf={allowPdf} onChange={choose} />
      )}
      {!replaces && <TextField name="name" label={t("Name")} required />}
    </FormDialog>
  );
}
