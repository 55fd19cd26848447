import { Alert, Button, FileInput, Group, List, Modal, Select, Stack, Text, TextInput } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { TriangleAlert, Upload } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useAll, useAllows } from "../../api";
import { nameOptions } from "../../customers/fields/PricingFields";
import { ErrorAlert, Loading, SimpleTable, formatMoney, formatPhone, plural, sentence, toast } from "../../kit";

type Report = Schemas["NumberImportView"];

interface Job {
  file: File | null;
  supplier: string;
  currency: string;
  map: string;
}

const ROWS_SHOWN = 20;

function send({ file, ...options }: Job, isPreview: boolean): Promise<Report> {
  const body = new Blob(file ? [file] : [], { type: "application/octet-stream" });
  return api.post("/v1/inventory", { query: { ...options, dry_run: isPreview }, body });
}

function Preview({ report: { added, known, ranges, notes } }: { report: Report }) {
  return (
    <>
      <Text size="sm" fw={600} role="status">
        {plural(added, "new number")}, {known} already in a range
      </Text>
      {ranges.length > 0 && (
        <SimpleTable<Schemas["NumberRange"]>
          rows={ranges.slice(0, ROWS_SHOWN)}
          label="First new ranges"
          rowKey={(range) => range.name ?? ""}
          columns={[
            { header: "Numbers", cell: (range) => `${formatPhone(range.first)} to ${formatPhone(range.last)}` },
            { header: "Locality", cell: (range) => range.locality },
            { header: "Cost per number", cell: (range) => formatMoney(range.monthly_cost, range.currency) },
          ]}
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

function Dialog({ onClose }: { onClose: () => void }) {
  const suppliers = useAll("/v1/number-suppliers", { live: false }).data ?? [];
  const [job, setJob] = useState<Job>({ file: null, supplier: "", currency: "", map: "" });
  const preview = useMutation({ mutationFn: (chosen: Job) => send(chosen, true) });
  const store = useMutation({
    mutationFn: (chosen: Job) => send(chosen, false),
    onSuccess: ({ added }) => {
      toast.success(`${plural(added, "number")} added`);
      onClose();
    },
  });
  const check = (chosen: Job) => {
    setJob(chosen);
    if (chosen.file) preview.mutate(chosen);
  };
  const count = preview.variables === job ? (preview.data?.added ?? 0) : 0;
  return (
    <Modal opened title="Import numbers" size="xl" onClose={onClose}>
      <Stack>
        <FileInput
          label="File"
          description="CSV, XLSX or ZIP, with a number or a block in each row. Known numbers are skipped."
          placeholder="Choose a file"
          leftSection={<Upload size={15} />}
          accept=".csv,.tsv,.txt,.xlsx,.xlsm,.zip,text/csv"
          value={job.file}
          onChange={(file) => check({ ...job, file })}
        />
        <Group gap="xs" align="flex-end">
          <Select
            label="Hosted at"
            placeholder="Own range"
            clearable
            data={nameOptions(suppliers)}
            value={job.supplier || null}
            onChange={(supplier) => check({ ...job, supplier: supplier ?? "" })}
          />
          <TextInput
            label="Columns"
            placeholder="number=DDI,country=44"
            flex="1 1 200px"
            value={job.map}
            onChange={(event) => setJob({ ...job, map: event.currentTarget.value })}
          />
          <TextInput
            label="Currency"
            w={100}
            maxLength={3}
            value={job.currency}
            onChange={(event) => setJob({ ...job, currency: event.currentTarget.value.toUpperCase() })}
          />
          <Button variant="default" disabled={!job.file} onClick={() => check(job)}>
            Read again
          </Button>
        </Group>
        {preview.isPending && <Loading />}
        {preview.data && <Preview report={preview.data} />}
        <ErrorAlert error={preview.error ?? store.error} />
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>
            Cancel
          </Button>
          <Button disabled={count === 0} loading={store.isPending} onClick={() => store.mutate(job)}>
            {count > 0 ? `Add ${plural(count, "number")}` : "Add numbers"}
          </Button>
        </Group>
      </Stack>
    </Modal>
  );
}

export function RangesImport() {
  const [isOpen, setOpen] = useState(false);
  if (!useAllows("POST /v1/inventory")) return null;
  return (
    <Group>
      <Button variant="default" leftSection={<Upload size={16} />} onClick={() => setOpen(true)}>
        Import numbers
      </Button>
      {isOpen && <Dialog onClose={() => setOpen(false)} />}
    </Group>
  );
}
