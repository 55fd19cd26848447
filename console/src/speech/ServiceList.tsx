// The provider's speech services.

import { Button, Group, Text } from "@mantine/core";
import { AudioLines, Plus } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, apiUrl } from "../api";
import { ConfirmButton, DataTable, Page, StatusBadge, sentence, toast, useAction } from "../kit";
import { type Service, ServiceDialog } from "./ServiceDialog";
import { slowRequest } from "./shared";

type TestResult = Schemas["SpeechTestView"];

function showResult({ errors, spoken_ms, transcript }: TestResult) {
  if (errors.length > 0) return toast.warning(errors.map(sentence).join(" "));
  const spoken = spoken_ms ? "Text-to-speech works." : "";
  const heard = typeof transcript === "string" ? `The test prompt was transcribed as “${transcript}”` : "";
  toast.success(`${spoken} ${heard}`.trim() || "The service has no models, so nothing was tested.");
}

function Actions({ name, onEdit }: { name: string; onEdit: () => void }) {
  const path = { key: name };
  const test = useAction(() => slowRequest<TestResult>("POST", apiUrl("/v1/speech-services/{key}/test", { path })), {
    onSuccess: showResult,
  });
  return (
    <Group gap="xs" justify="flex-end">
      <Button size="xs" variant="default" loading={test.isPending} onClick={() => test.run()}>
        Test
      </Button>
      <Button size="xs" variant="default" onClick={onEdit}>
        Edit
      </Button>
      <ConfirmButton
        size="xs"
        title={`Delete speech service ${name}?`}
        message="Existing transcripts and greetings stay. A service that a customer uses cannot be deleted."
        success="Speech service deleted"
        onConfirm={() => api.delete("/v1/speech-services/{key}", { path })}
      >
        Delete
      </ConfirmButton>
    </Group>
  );
}

function Name({ service }: { service: Service }) {
  return (
    <>
      <Group gap="0 8px">
        {service.name}
        {service.restricted && <StatusBadge tone="neutral">Restricted</StatusBadge>}
        {Boolean(service.last_error) && <StatusBadge tone="bad">Failing</StatusBadge>}
      </Group>
      {Boolean(service.last_error) && (
        <Text size="xs" c="var(--tone-bad)" maw={360}>
          {sentence(service.last_error)}
        </Text>
      )}
    </>
  );
}

export default function ServiceList() {
  const [dialog, setDialog] = useState<{ saved?: Service }>();
  return (
    <Page
      title="Speech services"
      description="OpenAI-compatible servers for transcripts and text-to-speech. Each customer opts in under “Language and speech”."
      actions={
        <Button leftSection={<Plus size={16} />} onClick={() => setDialog({})}>
          Add speech service
        </Button>
      }
    >
      <DataTable
        list="/v1/speech-services"
        label="Speech services"
        search={false}
        csv={false}
        rowKey={({ name = "" }) => name}
        columns={[
          { header: "Name", cell: (service) => <Name service={service} /> },
          { header: "Server", secondary: true, cell: ({ url = "" }) => url.split("/")[2] },
          { header: "Transcripts", secondary: true, cell: (service) => service.transcription_model || "Off" },
          { header: "Text-to-speech", secondary: true, cell: (service) => service.speech_model || "Off" },
          { header: "", cell: (saved) => <Actions name={saved.name ?? ""} onEdit={() => setDialog({ saved })} /> },
        ]}
        empty={{
          icon: AudioLines,
          title: "No speech services yet",
          description: "Add a cloud service or your own server to offer voicemail as text, and greetings from text.",
        }}
      />
      {dialog && <ServiceDialog {...dialog} onClose={() => setDialog(undefined)} />}
    </Page>
  );
}
