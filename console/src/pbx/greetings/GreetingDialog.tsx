// Uploads or records a greeting.

import { Button, FileInput, Group, Input, SegmentedControl, Text } from "@mantine/core";
import { Mic, Square, Upload } from "lucide-react";
import { useCallback, useState } from "react";
import { ApiError, api, fetchAll, apiUrl, type Schemas } from "../../api";
import { FormDialog, TextField, formatDuration, useField, useForm } from "../../kit";
import { NAME_HELP, isDocument, nameError, toName } from "../names";
import { useRecorder } from "./useRecorder";

const AUDIO_FILES = "audio/*,.wav,.mp3,.m4a,.ogg,.flac";
const FILE_HELP = "WAV, MP3, M4A, OGG or FLAC, up to 15 minutes.";

function Preview({ audio }: { audio: Blob }) {
  const attach = useCallback(
    (element: HTMLAudioElement) => {
      const url = URL.createObjectURL(audio);
      element.src = url;
      return () => URL.revokeObjectURL(url);
    },
    [audio],
  );
  return <audio ref={attach} controls aria-label="Preview" style={{ width: "100%" }} />;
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
          {isRecording ? "Stop recording" : "Start recording"}
        </Button>
        {isRecording && <Text role="timer">{formatDuration(seconds)}</Text>}
      </Group>
    </Input.Wrapper>
  );
}

function Source({ allowPdf, onChange }: { allowPdf?: boolean; onChange: (audio?: Blob) => void }) {
  const { value: audio, error } = useField<Blob>("body", { label: "The file" });
  const [source, setSource] = useState("Upload a file");
  return (
    <>
      <SegmentedControl aria-label="Source" data={["Upload a file", "Record"]} value={source} onChange={setSource} />
      {source === "Record" ? (
        <Recorder error={error} onRecorded={onChange} />
      ) : (
        <FileInput
          label="File"
          description={allowPdf ? `${FILE_HELP} A PDF can be sent as a fax.` : FILE_HELP}
          placeholder="Choose a file"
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
  if (files.some((file) => file.name === name)) throw new ApiError(409, "is already in use", "name");
}

interface Props {
  tenant: string;
  /** The greeting whose audio is replaced. */
  replaces?: string;
  allowPdf?: boolean;
  onClose: () => void;
  onSaved?: (name: string) => void;
}

export default function GreetingDialog({ tenant, replaces, allowPdf, onClose, onSaved }: Props) {
  const form = useForm<{ name?: string; body?: Blob }, Schemas["ObjectView"]>({
    initial: { name: replaces },
    validate: ({ name, body }) => ({ body: !body && "Choose a file or make a recording.", name: nameError(name) }),
    onSubmit: async (values) => {
      const name = toName(values.name);
      if (!replaces) await refuseExisting(tenant, name);
      const body = new Blob([values.body ?? ""], { type: "application/octet-stream" });
      return api.put("/v1/tenants/{tenant}/objects/{name}", { path: { tenant, name }, body });
    },
    success: "Greeting saved",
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
      title={replaces ? `Replace ${replaces}` : "Add greeting"}
      submitLabel="Save greeting"
      onClose={onClose}
    >
      <Source allowPdf={allowPdf} onChange={choose} />
      {!replaces && <TextField name="name" label="Name" description={NAME_HELP} required />}
    </FormDialog>
  );
}
