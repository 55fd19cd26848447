import { Alert, Button, FileInput, Group, List, Modal, Stack, Text } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { TriangleAlert, Upload } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, errorText } from "../../api";
import { t } from "../../i18n";
import { ImportNote } from "../../i18n/ServerText";
import { ErrorAlert, Loading, SimpleTable, formatPhone, toast } from "../../kit";
import { type Contact, nameOf } from "./contact";

type Report = Schemas["ContactImport"];

const ROWS_SHOWN = 5;

function send(tenant: string, file: File, isPreview: boolean): Promise<Report> {
  const body = new Blob([file], { type: "application/octet-stream" });
  return api.post("/v1/tenants/{tenant}/phone-book", { path: { tenant }, query: { dry_run: isPreview }, body });
}

function Preview({ report }: { report: Report }) {
  const { added, updated, unchanged, skipped, contacts, note_messages: notes = [] } = report;
  const counts = Object.entries({
    new: added,
    updated,
    "already known or merged with another entry": unchanged,
    skipped,
  });
  const numbersOf = ({ numbers = [] }: Contact) => numbers.map(({ number = "" }) => formatPhone(number)).join(", ");
  return (
    <>
      <Text size="sm" fw={600} role="status">
        {counts.flatMap(([label, count]) => (count > 0 ? `${count} ${label}` : [])).join(", ")}
      </Text>
      {contacts.length > 0 && (
        <SimpleTable<Contact>
          rows={contacts.slice(0, ROWS_SHOWN)}
          label={t("First contacts of the file")}
          rowKey={(contact) => contact.id}
          columns={[
            { header: t("Name"), cell: nameOf },
            { header: t("Numbers"), cell: numbersOf },
          ]}
        />
      )}
      {notes.length > 0 && (
        <Alert role="note" color="yellow" icon={<TriangleAlert size={18} />}>
          <List size="sm" listStyleType="none" p={0}>
            {notes.map((note) => (
              <List.Item key={note.text}>
                <ImportNote note={note} />
              </List.Item>
            ))}
          </List>
        </Alert>
      )}
    </>
  );
}

export function ImportDialog({ tenant, onClose }: { tenant: string; onClose: () => void }) {
  const [file, setFile] = useState<File | null>(null);
  const preview = useMutation({ mutationFn: (chosen: File) => send(tenant, chosen, true) });
  const store = useMutation({
    mutationFn: (chosen: File) => send(tenant, chosen, false),
    onSuccess: ({ added, updated }) => {
      toast.success(t("{count, plural, one {# contact} other {# contacts}} imported", { count: added + updated }));
      onClose();
    },
  });
  const choose = (chosen: File | null) => {
    setFile(chosen);
    if (chosen) preview.mutate(chosen);
  };
  const count = preview.data ? preview.data.added + preview.data.updated : 0;
  return (
    <Modal opened title={t("Import contacts")} size="lg" onClose={onClose}>
      <Stack>
        <FileInput
          label={t("File")}
          description={t(
            "CSV, XLSX or vCard, as Outlook, Google Contacts or a mobile exports it. An import removes nothing.",
          )}
          placeholder={t("Choose a file")}
          leftSection={<Upload size={15} />}
          accept=".csv,.txt,.xlsx,.vcf,.vcard"
          value={file}
          error={preview.error && errorText(preview.error)}
          onChange={choose}
        />
        {preview.isPending && <Loading />}
        {preview.data && <Preview report={preview.data} />}
        <ErrorAlert error={store.error} />
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>
            {t("Cancel")}
          </Button>
          <Button disabled={count === 0} loading={store.isPending} onClick={() => file && store.mutate(file)}>
            {count > 0 ? t("Import {count, plural, one {# contact} other {# contacts}}", { count }) : t("Import")}
          </Button>
        </Group>
      </Stack>
    </Modal>
  );
}
