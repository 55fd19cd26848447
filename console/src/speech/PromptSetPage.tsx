// The built-in prompts of one language.

import { Button, Code, FileButton, Group, Pagination, SegmentedControl, Text } from "@mantine/core";
import { Languages } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, apiUrl, saveFile, useGet } from "../api";
import { AudioPlayer, ConfirmButton, Loaded, Page, SimpleTable, StatusBadge, plural, toast } from "../kit";
import { useAction, useParam, useUrlState } from "../kit";
import { SetBadge, countOf } from "./PromptSetList";
import { languageName, promptUrl, slowRequest } from "./shared";

type PromptSet = Schemas["PromptSetView"];
type Prompt = Schemas["SystemPromptView"];
type Uploaded = Schemas["PromptUploadView"];

const SET = "/v1/prompt-sets/{language}";
const PAGE_SIZE = 20;
const SOURCES = {
  shipped: { tone: "neutral", label: "Built in" },
  uploaded: { tone: "good", label: "Uploaded" },
  missing: { tone: "warning", label: "Missing" },
} as const;

function showUpload({ stored, ignored }: Uploaded) {
  toast.success(`${plural(stored.length, "prompt")} uploaded`);
  const names = `${ignored.slice(0, 5).join(", ")}${ignored.length > 5 ? ", …" : ""}`;
  if (ignored.length > 0) toast.warning(`Skipped ${plural(ignored.length, "file")} with an unknown name: ${names}`);
}

function UploadButton({ url, isArchive }: { url: string; isArchive?: boolean }) {
  // A file input reports no change for the same file, so each upload gets a new one.
  const [count, setCount] = useState(0);
  const upload = useAction(
    (file: File) => slowRequest<Uploaded>("PUT", url, new Blob([file], { type: "application/octet-stream" })),
    { onSuccess: showUpload },
  );
  const choose = (file: File | null) => {
    setCount(count + 1);
    if (file) upload.run(file);
  };
  const look = isArchive ? {} : { size: "xs", variant: "default" };
  return (
    <FileButton key={count} accept={isArchive ? ".zip" : "audio/*,.wav,.mp3,.m4a,.ogg,.flac"} onChange={choose}>
      {(props) => (
        <Button {...props} {...look} loading={upload.isPending}>
          {isArchive ? "Upload ZIP" : "Upload"}
        </Button>
      )}
    </FileButton>
  );
}

function PromptActions({ language, prompt: { name, source } }: { language: string; prompt: Prompt }) {
  const url = promptUrl(language, name);
  return (
    <Group gap="xs" justify="flex-end">
      {source !== "missing" && <AudioPlayer key={source} url={url} label={name} />}
      <UploadButton url={url} />
      {source === "uploaded" && (
        <ConfirmButton
          size="xs"
          title={`Delete your recording of ${name}?`}
          message="Callers hear the built-in prompt again, or the English one."
          success="Recording deleted"
          onConfirm={() => api.delete(`${SET}/{prompt}`, { path: { language, prompt: name } })}
        >
          Delete
        </ConfirmButton>
      )}
    </Group>
  );
}

function Words({ prompt }: { prompt: Prompt }) {
  return (
    <>
      <Text inherit maw={520}>
        {prompt.text || "Tone or music"}
      </Text>
      <Code>{prompt.name}</Code>
    </>
  );
}

function Prompts({ set }: { set: PromptSet }) {
  const [show, setShow] = useUrlState("show", "all");
  const [wantedPage, setPage] = useState(1);
  const rows = set.prompts.filter(({ source }) => show === "all" || source === show);
  const pages = Math.max(1, Math.ceil(rows.length / PAGE_SIZE));
  const page = Math.min(wantedPage, pages);
  const filters = [
    { value: "all", label: "All" },
    { value: "missing", label: `Missing (${countOf(set, "missing")})` },
    { value: "uploaded", label: `Uploaded (${countOf(set, "uploaded")})` },
  ];
  return (
    <>
      <Group justify="space-between">
        <SegmentedControl aria-label="Show" data={filters} value={show} onChange={setShow} />
        <Pagination
          total={pages}
          value={page}
          onChange={setPage}
          size="sm"
          siblings={0}
          withControls={false}
          hideWithOnePage
        />
      </Group>
      <SimpleTable
        label="Prompts"
        rows={rows.slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE)}
        rowKey={({ name }) => name}
        columns={[
          { header: set.built_in ? "Text" : "Text to translate", cell: (prompt) => <Words prompt={prompt} /> },
          {
            header: "Audio",
            secondary: true,
            cell: ({ source }) => <StatusBadge tone={SOURCES[source].tone}>{SOURCES[source].label}</StatusBadge>,
          },
          { header: "", cell: (prompt) => <PromptActions language={set.language} prompt={prompt} /> },
        ]}
        empty={{ icon: Languages, title: show === "missing" ? "No prompt is missing" : "No uploaded prompts" }}
      />
    </>
  );
}

function SetActions({ set }: { set: PromptSet }) {
  const { language, prompts } = set;
  const script = () => new Blob(prompts.flatMap(({ name, text }) => (text ? [`${name}.wav\t${text}\n`] : [])));
  return (
    <Group gap="xs">
      {countOf(set, "uploaded") > 0 && (
        <ConfirmButton
          title={`Delete all your ${languageName(language)} recordings?`}
          message="Callers hear the built-in prompts again, or the English ones."
          success="Recordings deleted"
          onConfirm={() => api.delete(SET, { path: { language } })}
        >
          Delete uploads
        </ConfirmButton>
      )}
      <Button variant="default" onClick={() => saveFile(script(), `prompts-${language}.txt`)}>
        Download script
      </Button>
      <UploadButton url={apiUrl(SET, { path: { language } })} isArchive />
    </Group>
  );
}

export default function PromptSetPage() {
  const language = useParam("language");
  const query = useGet(SET, { path: { language } });
  return (
    <Page
      title={query.data ? languageName(language) : "Language"}
      description="Name each file in a ZIP archive after its prompt, such as goodbye.wav. A missing prompt plays in English."
      breadcrumbs={[{ label: "Languages", href: "/languages" }]}
      badge={query.data && <SetBadge set={query.data} />}
      actions={query.data && <SetActions set={query.data} />}
    >
      <Loaded query={query}>{(set) => <Prompts set={set} />}</Loaded>
    </Page>
  );
}
