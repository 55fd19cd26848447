import { Code } from "@mantine/core";
import { ScrollText } from "lucide-react";
import { Fragment } from "react";
import { DataTable, Page, TextLink, formatDate, formatTime } from "../../kit";

const KINDS: Record<string, string> = { token: "API token", node: "Node" };

function Author({ principal }: { principal: string }) {
  const [, kind = "", name = principal] = /^(\w+):(.*)/.exec(principal) ?? [];
  if (!KINDS[kind]) return name;
  return (
    <>
      {KINDS[kind]} <Code>{name}</Code>
    </>
  );
}

/** A word as code if it is a name or an ID, and as a link if it is a call ID. */
function Word({ word, previous }: { word: string; previous?: string }) {
  if (/^[a-z]+[,:;]?$/i.test(word)) return word;
  const code = <Code style={{ overflowWrap: "anywhere" }}>{word}</Code>;
  return previous === "call" ? <TextLink href={`/calls/${encodeURIComponent(word)}`}>{code}</TextLink> : code;
}

/** The log records a change as "put KIND NAME" or "remove KIND NAME". Other actions are free text. */
function Action({ action }: { action: string }) {
  const text = action.replace(/^put /, "save ").replace(/^remove /, "delete ");
  const words = text.replace(/^./, (first) => first.toUpperCase()).split(" ");
  return words.map((word, index) => (
    <Fragment key={index}>
      <Word word={word} previous={words[index - 1]} />{" "}
    </Fragment>
  ));
}

export default function AuditLog() {
  return (
    <Page title="Audit log" description="Who changed the configuration or took another audited action, newest first.">
      <DataTable
        list="/v1/audit"
        label="Audit log"
        search="User, token or resource"
        live={false}
        pageSize={25}
        rowKey={() => undefined}
        columns={[
          { header: "Time", cell: ({ at }) => `${formatDate(at)}, ${formatTime(at)}` },
          { header: "Author", cell: ({ principal }) => <Author principal={principal} /> },
          { header: "Action", cell: ({ action }) => <Action action={action} /> },
        ]}
        empty={{ icon: ScrollText, title: "No audit records yet", description: "Each change is recorded here." }}
      />
    </Page>
  );
}
