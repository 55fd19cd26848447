import { Alert, Button, Checkbox, FileInput, Group, List, Modal, Stack, Text, TextInput } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { TriangleAlert, Upload } from "lucide-react";
import { useState } from "react";
import { type Schemas, api } from "../../api";
import { t } from "../../i18n";
import { ErrorAlert, Loading, SimpleTable, sentence, toast } from "../../kit";
import { TRANSFER_COLUMNS, type Transfer } from "./transfer";

type Report = Schemas["BankImportView"];

interface Statement {
  file: File;
  map: string;
  currency: string;
  savesMap?: boolean;
}

const ROWS_SHOWN = 20;

function send({ file, map, currency, savesMap }: Statement, isPreview: boolean): Promise<Report> {
  const body = new Blob([file], { type: "application/octet-stream" });
  return api.post("/v1/bank-statements", { query: { dry_run: isPreview, map, currency, save_map: savesMap }, body });
}

function Preview({ report }: { report: Report }) {
  const { booked, unassigned, known, debits, pending, transfers, columns, notes } = report;
  const read = columns.flatMap(({ number, header, field }) => (field ? `${field}=${header || number}` : []));
  const counts = Object.entries({
    "to book": booked,
    "left to assign": unassigned,
    "imported before": known,
    outgoing: debits,
    "not booked by the bank": pending,
  });
  const summary = counts.flatMap(([label, count]) => (count > 0 ? `${count} ${label}` : [])).join(", ");
  return (
    <>
      <Text size="sm" fw={600} role="status">
        {summary || t("The file has no transfers to import.")}
      </Text>
      {read.length > 0 && (
        <Text size="sm" c="dimmed">
          {t("Read as {read}", { read: read.join(", ") })}
        </Text>
      )}
      {transfers.length > 0 && (
        <SimpleTable<Transfer>
          rows={transfers.slice(0, ROWS_SHOWN)}
          label={t("First new transfers of the file")}
          rowKey={(transfer) => transfer.id}
          columns={TRANSFER_COLUMNS}
        />
      )}
      {notes.length > 0 && (
        <Alert role="note" color="yellow" icon={<TriangleAlert size={18} />}>
          <List size="sm" listStyleType="none" p={0}>
            {notes.map((note) => (
              <List.Item key={note}>{sentence(note)}</List.Item>
            ))}
          </List>
        </Alert>
      )}
    </>
  );
}

export function StatementDialog({ onClose }: { onClose: () => void }) {
  const [file, setFile] = useState<File | null>(null);
  const [map, setMap] = useState("");
  const [currency, setCurrency] = useState("");
  const [savesMap, setSavesMap] = useState(false);
  const preview = useMutation({ mutationFn: (statement: Statement) => send(statement, true) });
  const store = useMutation({
    mutationFn: (statement: Statement) => send(statement, false),
    onSuccess: ({ booked, unassigned }) => {
      toast.success(
        t("{count, plural, one {# transfer} other {# transfers}} booked, {unassigned} left to assign", {
          count: booked,
          unassigned,
        }),
      );
      onClose();
    },
  });
  const check = (chosen: File | null) => {
    setFile(chosen);
    if (chosen) preview.mutate({ file: chosen, map, currency });
  };
  const previewed = preview.variables;
  const isCurrent = previewed?.map === map && previewed.currency === currency;
  const count = preview.data && isCurrent ? preview.data.booked + preview.data.unassigned : 0;
  return (
    <Modal opened title={t("Import a bank statement")} size="xl" onClose={onClose}>
      <Stack>
        <FileInput
          label={t("File")}
          description={t(
            "CAMT.053, OFX, MT940, CSV, XLSX or ZIP. Transfers of earlier imports are skipped, so files may overlap.",
          )}
          placeholder={t("Choose a file")}
          leftSection={<Upload size={15} />}
          accept=".xml,.ofx,.qfx,.sta,.mt940,.940,.swi,.csv,.txt,.xlsx,.zip"
          value={file}
          onChange={check}
        />
        {previewed && (
          <Group gap="xs" align="flex-end">
            <TextInput
              label={t("Columns")}
              placeholder="text=Memo,date_order=dmy"
              flex="1 1 200px"
              value={map}
              onChange={(event) => setMap(event.currentTarget.value)}
            />
            <TextInput
              label={t("Currency")}
              w={100}
              maxLength={3}
              value={currency}
              onChange={(event) => setCurrency(event.currentTarget.value.toUpperCase())}
            />
            <Button variant="default" onClick={() => check(file)}>
              {t("Read again")}
            </Button>
          </Group>
        )}
        {map && (
          <Checkbox
            label={t("Remember the columns for files with this header")}
            checked={savesMap}
            onChange={(event) => setSavesMap(event.currentTarget.checked)}
          />
        )}
        {preview.isPending && <Loading />}
        {preview.data && <Preview report={preview.data} />}
        <ErrorAlert error={preview.error ?? store.error} />
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>
            {t("Cancel")}
          </Button>
          <Button
            disabled={count === 0}
            loading={store.isPending}
            onClick={() => previewed && store.mutate({ ...previewed, savesMap: savesMap && map !== "" })}
          >
            {count > 0 ? t("Import {count, plural, one {# transfer} other {# transfers}}", { count }) : t("Import")}
          </Button>
        </Group>
      </Stack>
    </Modal>
  );
}
