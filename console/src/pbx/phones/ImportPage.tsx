import { FileInput, Text } from "@mantine/core";
import { Upload } from "lucide-react";
import { useState } from "react";
import { useTenant } from "../../api";
import { t } from "../../i18n";
import { FieldRow, Form, Page, Section, SelectField, TextField } from "../../kit";
import { tenantPath, toast, useField, useForm, useNavigate } from "../../kit";
import { toOptions } from "../fields";
import { ColumnMapping, ImportPreview } from "./ImportPreview";
import { FIELDS, type ImportOptions, type Report, sendList } from "./importing";
import { ModelFields } from "./ModelFields";

export const TABLE_FILES = ".csv,.tsv,.txt,.xlsx,.xlsm,.zip,text/csv";

function ListFile({ onChange }: { onChange: (file: File | null) => void }) {
  const { value, error } = useField<File>("file");
  return (
    <FileInput
      label={t("Phone list")}
      description={t("CSV, XLSX or ZIP, with MAC addresses and optionally vendors, models and extensions.")}
      placeholder={t("Choose a file")}
      leftSection={<Upload size={15} />}
      accept={TABLE_FILES}
      value={value ?? null}
      error={error}
      onChange={onChange}
    />
  );
}

/** Help for a file that the server could not read, and whose columns are therefore unknown. */
export function ReadingHelp({ fields = FIELDS }: { fields?: Record<string, string> }) {
  return (
    <>
      <Section
        title={t("Column names")}
        description={t("Enter a column's header or number if the import does not recognize it.")}
      >
        <FieldRow>
          {Object.entries(fields).map(([field, label]) => (
            <TextField
              key={field}
              name={`typed.${field}`}
              label={t("{label} column", { label })}
              placeholder={t("Automatic")}
            />
          ))}
        </FieldRow>
      </Section>
      <Section title={t("Reading options")}>
        <FieldRow>
          <TextField name="reader.sheet" label={t("Worksheet")} placeholder={t("Automatic")} />
          <TextField name="reader.file" label={t("File in the ZIP archive")} placeholder={t("Automatic")} />
          <TextField name="reader.encoding" label={t("Text encoding")} placeholder={t("Automatic")} />
          <SelectField
            name="reader.struck"
            label={t("Struck-out rows")}
            options={toOptions({ skip: t("Skip them"), read: t("Import them") })}
            clearable
          />
          <TextField name="reader.ignore" label={t("Columns to ignore")} placeholder={t("Manager, Room")} />
          <TextField name="reader.skip" label={t("Rows to leave out")} placeholder={t("Status:Left, Status:Retired")} />
        </FieldRow>
      </Section>
    </>
  );
}

export default function ImportPage() {
  const [tenant, navigate] = [useTenant(), useNavigate()];
  const list = tenantPath(tenant, "phones");
  const [options, setOptions] = useState<ImportOptions>({});
  const [report, setReport] = useState<Report>();
  const [hasFailed, setFailed] = useState(false);
  // Only options that were previewed unchanged are imported.
  const isPreviewed = (values: ImportOptions) =>
    report !== undefined && values.file === options.file && JSON.stringify(values) === JSON.stringify(options);
  const preview = async (values: ImportOptions) => {
    setReport(await sendList(tenant, values, true));
    setOptions(values);
  };
  const finish = async (values: ImportOptions) => {
    toast.success(
      t("Imported {count, plural, one {# phone} other {# phones}}", {
        count: (await sendList(tenant, values, false)).rows,
      }),
    );
    navigate(list);
  };
  const form = useForm<ImportOptions>({
    initial: options,
    validate: ({ file }) => ({ file: !file && t("Choose a file.") }),
    onSubmit: (values) =>
      (isPreviewed(values) ? finish(values) : preview(values)).catch((error: unknown) => {
        setFailed(true);
        throw error;
      }),
  });
  const chooseFile = (file: File | null) => {
    setReport(undefined);
    form.set("columns", undefined);
    form.set("file", file ?? undefined);
  };
  const current = isPreviewed(form.values) ? report : undefined;
  return (
    <Page width="narrow" title={t("Import desk phones")} breadcrumbs={[{ label: t("Desk phones"), href: list }]}>
      <Form
        form={form}
        submitLabel={
          current ? t("Import {count, plural, one {# phone} other {# phones}}", { count: current.rows }) : t("Preview")
        }
        onCancel={() => navigate(list)}
      >
        <Section>
          <ListFile onChange={chooseFile} />
          <Text size="sm" c="dimmed">
            {t("Rows without a vendor or model get these defaults:")}
          </Text>
          <ModelFields />
        </Section>
        {hasFailed && <ReadingHelp />}
        {report?.columns && (
          <ColumnMapping
            columns={report.columns}
            chosen={form.values.columns}
            onChange={(next) => form.set("columns", next)}
          />
        )}
        {current && <ImportPreview report={current} />}
      </Form>
    </Page>
  );
}
