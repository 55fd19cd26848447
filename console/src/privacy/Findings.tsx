import { Alert, Button, Group } from "@mantine/core";
import { Download } from "lucide-react";
import { type Schemas, api, apiUrl, download, useTenant } from "../api";
import { ConfirmButton, DescriptionList, Section, SimpleTable, formatNumber, formatPhone, useAction } from "../kit";

export type PersonalData = Schemas["PersonalDataView"];

function rowsOf(data: PersonalData) {
  const archived = (label: string, count: number, effect: string) => ({
    label,
    count,
    effect,
    more: !data.is_complete,
  });
  const stored = (label: string, count: number, effect = "Deleted") => ({ label, count, effect, more: false });
  const rows = [
    archived("CDRs", data.cdrs, "Number and name removed; times and amounts stay"),
    archived("Events", data.events, "Number and name removed"),
    archived("Audit records", data.audit_records, "Person removed"),
    archived("Chat and SMS", data.chat_messages, "Text, number and name removed"),
    stored("Voicemail", data.voicemail, "Deleted, with transcripts and queued e-mails"),
    stored("Received faxes", data.faxes),
    stored("Recordings", data.recordings, "Deleted, with transcripts"),
    stored("Contacts", data.contacts),
    stored("Scheduled calls", data.scheduled_calls),
    stored("Console users", data.users.length),
    stored("Extension", Number(data.is_extension), "Stays in service, without its name and personal settings"),
    stored("Extensions in the trash", data.deleted_extensions, "Name and personal settings removed"),
  ];
  return rows.filter(({ count, more }) => count > 0 || more);
}

const listed = (label: string, values: string[]) => values.length > 0 && { label, value: values.join(", ") };

/** Shows one person's data, and offers its export and its erasure. */
export function Findings({ data, onErased }: { data: PersonalData; onErased: () => void }) {
  const path = { tenant: useTenant() };
  const { number } = data;
  const title = data.is_extension ? `extension ${number}` : formatPhone(number);
  const rows = rowsOf(data);
  const save = useAction(() =>
    download(apiUrl("/v1/tenants/{tenant}/personal-data/export", { path, query: { number } }), "personal-data.zip"),
  );
  const erase = async () => {
    await api.post("/v1/tenants/{tenant}/erasures", { path, body: { number } });
    onErased();
  };
  const details = [
    listed("Name", data.names),
    listed("Console users", data.users),
    listed("Other numbers, to erase separately", data.other_numbers.map(formatPhone)),
    listed("Stays in the settings of", data.configured_in),
  ];
  const actions = rows.length > 0 && (
    <Group gap="xs">
      <Button
        variant="default"
        leftSection={<Download size={16} />}
        loading={save.isPending}
        onClick={() => save.run()}
      >
        Export
      </Button>
      <ConfirmButton
        disabled={data.is_in_call}
        title={`Erase the data of ${title}?`}
        message="This cannot be undone. Issued invoices, earlier backups and copies in other systems, such as a CRM, are kept."
        success="Data erased"
        onConfirm={erase}
      >
        Erase
      </ConfirmButton>
    </Group>
  );
  return (
    <Section title={`Data of ${title}`} actions={actions}>
      {data.is_in_call && <Alert color="yellow">This person is in a call. Search again when it has ended.</Alert>}
      {details.some(Boolean) && <DescriptionList items={details} />}
      <SimpleTable
        label="Data found"
        rows={rows}
        rowKey={({ label }) => label}
        columns={[
          { header: "Data", cell: ({ label }) => label },
          {
            header: "Found",
            align: "right",
            cell: ({ count, more }) => formatNumber(count) + (more ? " or more" : ""),
          },
          { header: "After an erasure", cell: ({ effect }) => <span style={{ whiteSpace: "normal" }}>{effect}</span> },
        ]}
        empty={{ title: "No data found", description: "Check the number, and try it with its country code." }}
      />
    </Section>
  );
}
