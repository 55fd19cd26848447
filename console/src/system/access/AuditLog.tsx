import { Code } from "@mantine/core";
import { ScrollText } from "lucide-react";
import { DataTable, Page, formatDate, formatTime } from "../../kit";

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

/** The log records changes as "put KIND NAME" and "remove KIND NAME". Other actions are free text. */
function Action({ action }: { action: string }) {
  const [, verb, kind, name] = /^(put|remove) ([a-zA-Z ]+) (\S+)$/.exec(action) ?? [];
  if (!verb) return <Code style={{ overflowWrap: "anywhere" }}>{action}</Code>;
  return (
    <>
      {verb === "put" ? "Saved" : "Deleted"} {kind} <Code>{name}</Code>
    </>
  );
}

export default function AuditLog() {
  return (
    <Page title="Audit log" description="Who changed the configuration or took another audited action, newest first.">
      <DataTable
        list="/v1/audit"
        label="Audit log"
        search="User, token or resource"
        live={false}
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
