import { Code } from "@mantine/core";
import { ScrollText } from "lucide-react";
import { Fragment } from "react";
import { DataTable, Page, TextLink, formatDate, formatPhone, formatTime } from "../../kit";
import { NameOf, type NamedKind, tenantName } from "../../kit/names";
import { Author } from "./Author";

/** A word as code if it is a name or an ID, and as a link if it is a call ID. */
function Word({ word, previous }: { word: string; previous?: string }) {
  if (/^[a-z]+[,:;]?$/i.test(word)) return word;
  const code = <Code style={{ overflowWrap: "anywhere" }}>{word}</Code>;
  return previous === "call" ? <TextLink href={`/calls/${encodeURIComponent(word)}`}>{code}</TextLink> : code;
}

/** The kinds with a display name, by the last word of the log's noun. */
const NAMED = new Map<string | undefined, NamedKind>([
  ["flow", "flow"],
  ["list", "holiday_list"],
  ["location", "location"],
  ["mode", "night_mode"],
  ["object", "prompt"],
  ["queue", "queue"],
  ["room", "room"],
  ["group", "ring_group"],
]);

/** A tenant's resource, as in "acme/support", or a tenant. */
const KEY = /(?<= )([a-z0-9][\w.-]*)\/(\S*[^\s,:;])|(?<=\b(?:tenant|into account|to account|of account) )[\w.-]*\w/;

function words(text: string) {
  return text.split(" ").map((word, index, all) => (
    <Fragment key={index}>
      {index > 0 && " "}
      {word && <Word word={word} previous={all[index - 1]} />}
    </Fragment>
  ));
}

/**
 * The log records a change as "put KIND KEY" or "remove KIND KEY". Other actions are free text. The first key is shown
 * by today's display name, and as it was recorded in a column of its own.
 */
function Action({ action }: { action: string }) {
  const verb = action.replace(/^put /, "save ").replace(/^remove /, "delete ");
  const text = verb.replace(/^./, (first) => first.toUpperCase());
  const found = KEY.exec(text);
  if (!found) return words(text);
  const [whole, tenant = whole, key] = found;
  const [before, after] = [text.slice(0, found.index), text.slice(found.index + whole.length)];
  const kind = NAMED.get(before.trimEnd().split(" ").at(-1));
  return (
    <>
      {words(before)}
      {key && kind && (
        <b>
          <NameOf kind={kind} name={key} tenant={tenant} />
        </b>
      )}
      {key && !kind && (/^\+?\d+$/.test(key) ? <b>{formatPhone(key)}</b> : <Word word={key} />)}
      {key && " of "}
      <b>{tenantName(tenant)}</b>
      {words(after)}
    </>
  );
}

function Key({ action }: { action: string }) {
  const key = KEY.exec(action)?.[0];
  return key && <Code style={{ overflowWrap: "anywhere" }}>{key}</Code>;
}

export default function AuditLog() {
  return (
    <Page title="Audit log" description="Who changed the configuration or took another audited action, newest first.">
      <DataTable
        list="/v1/audit"
        label="Audit log"
        search="User, token or key"
        live={false}
        pageSize={25}
        rowKey={() => undefined}
        columns={[
          { header: "Time", cell: ({ at }) => `${formatDate(at)}, ${formatTime(at)}` },
          { header: "Author", cell: ({ principal }) => <Author principal={principal} /> },
          { header: "Address", secondary: true, cell: ({ address }) => address },
          { header: "Action", cell: ({ action }) => <Action action={action} /> },
          { header: "Key", secondary: true, cell: ({ action }) => <Key action={action} /> },
        ]}
        empty={{ icon: ScrollText, title: "No audit records yet", description: "Each change is recorded here." }}
      />
    </Page>
  );
}
