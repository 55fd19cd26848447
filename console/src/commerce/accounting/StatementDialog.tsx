import { Alert, Autocomplete, Button, Checkbox, FileInput, Group, List, Modal, Stack, Text } from "@mantine/core";
import { TextInput } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { TriangleAlert, Upload } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useAll } from "../../api";
import { t } from "../../i18n";
import { ErrorAlert, Loading, SimpleTable, sentence, toast } from "../../kit";
import { type Transfer, transferColumns } from "./transfer";

type Report = Schemas["BankImportView"];

interface Statement {
  file: File;
  map: string;
  currency: string;
  account: string;
  savesMap?: boolean;
}

const ROWS_SHOWN = 20;

function send({ file, map, currency, account, savesMap }: Statement, isPreview: boolean): Promise<Report> {
  const body = new Blob([file], { type: "application/octet-stream" });
  const query = { dry_run: isPreview, map, currency, account, save_map: savesMap };
  return api.post("/v1/bank-statements", { query, body });
}

function Preview({ report }: { report: Report }) {
  const { booked, unassigned, explained, known, debits, pending, transfers, columns, notes } = report;
  const read = columns.flatMap(({ number, header, field }) => (field ? `${field}=${header || number}` : []));
  const waiting = report.unassigned_debits;
  const counts = [
    booked > 0 && t("{count} to book", { count: booked }),
    unassigned > 0 && t("{count} left to assign", { count: unassigned }),
    explained > 0 && t("{count} entered by hand or paid out by a gateway", { count: explained }),
    known > 0 && t("{count} imported before", { count: known }),
    debits > 0 && t("{count} outgoing", { count: debits }),
    waiting > 0 && t("{count} outgoing left to assign", { count: waiting }),
    pending > 0 && t("{count} not booked by the bank", { count: pending }),
  ];
  const summary = counts.filter(Boolean).join(", ");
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
          columns={transferColumns()}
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
  const [account, setAccount] = useState("");
  const accounts = useAll("/v1/bank-balances", { live: false }).data ?? [];
  const [savesMap, setSavesMap] = useState(false);
  const preview = useMutation({ mutationFn: (statement: Statement) => send(statement, true) });
  const store = useMutation({
    mutationFn: (statement: Statement) => send(statement, false),
    onSuccess: ({ booked, unassigned, unassigned_debits }) => {
      toast.success(
        t("{count, plural, one {# transfer} other {# transfers}} booked, {unassigned} left to assign", {
          count: booked,
          unassigned: unassigned + unassigned_debits,
        }),
      );
      onClose();
    },
  });
  const check = (chosen: File | null) => {
    setFile(chosen);
    if (chosen) preview.mutate({ file: chosen, map, currency, account });
  };
  const previewed = preview.variables;
  const isCurrent = previewed?.map === map && previewed.currency === currency && previewed.account === account;
  // A file without new transfers can still have debits or a balance.
  const report = isCurrent ? preview.data : undefined;
  const count = report ? report.booked + report.unassigned + report.explained : 0;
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
            <Autocomplete
              label={t("Bank account")}
              placeholder={t("Automatic")}
              w={200}
              data={[...new Set(accounts.map((one) => one.account))]}
              value={account}
              onChange={setAccount}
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
            disabled={!report}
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
