// Imports a list of people, after a preview.

import { Alert, FileInput, List } from "@mantine/core";
import { Upload } from "lucide-react";
import { type ReactNode, useState } from "react";
import { type Message, ApiError, type Schemas, api, useTenant } from "../../api";
import { t } from "../../i18n";
import { ImportNote } from "../../i18n/ServerText";
import { Form, LinkButton, Page, Section, SwitchField, tenantPath, useField, useForm, useNavigate } from "../../kit";
import { Quote } from "../../shop/Quote";
import { ReadingHelp, TABLE_FILES } from "../phones/ImportPage";
import { ColumnMapping } from "../phones/ImportPreview";
import { type ImportOptions, mapping } from "../phones/importing";
import { PeopleTable } from "./PeopleTable";

type Report = Schemas["PeopleImportView"];
type Values = ImportOptions & { welcomes: boolean };

const FIELDS = {
  extension: t("Extension"),
  name: t("Name"),
  first_name: t("First name"),
  last_name: t("Last name"),
  email: t("E-mail address"),
  mac: t("MAC address"),
  vendor: t("Vendor"),
  model: t("Model"),
  did: t("Direct number"),
  location: t("Location"),
  mobile: t("Mobile number"),
  role: t("Role"),
  groups: t("Ring groups"),
  queues: t("Queues"),
};

function send(tenant: string, values: Values, isPreview: boolean): Promise<Report> {
  const query = { dry_run: isPreview, no_mail: !values.welcomes, map: mapping(values) || undefined };
  const body = new Blob([values.file ?? ""], { type: "application/octet-stream" });
  return api.post("/v1/tenants/{tenant}/people/import", { path: { tenant }, query, body });
}

function ListFile({ onChange }: { onChange: (file: File | null) => void }): ReactNode {
  const { value, error } = useField<File>("file");
  return (
    <FileInput
      label={t("List of people")}
      description={t(
        "CSV or XLSX with extension and name, and optionally e-mail, MAC, model, direct number, location, mobile, " +
          "role, groups and queues.",
      )}
      placeholder={t("Choose a file")}
      leftSection={<Upload size={15} />}
      accept={TABLE_FILES}
      value={value ?? null}
      error={error}
      onChange={onChange}
    />
  );
}

function Faults({ faults }: { faults: Message[] }): ReactNode {
  return (
    <Alert color="red" title={t("Nothing was imported. Correct the file, and choose it again.")}>
      <List size="sm">
        {faults.map((fault) => (
          <List.Item key={fault.text}>
            <ImportNote note={fault} fields={FIELDS} />
          </List.Item>
        ))}
      </List>
    </Alert>
  );
}

function ImportForm({ onImported }: { onImported: (report: Report) => void }): ReactNode {
  const [tenant, navigate] = [useTenant(), useNavigate()];
  const [kept, keep] = useState<Values>({ welcomes: true });
  const [preview, setPreview] = useState<{ map: string; report: Report }>();
  const [faults, setFaults] = useState<Message[]>();
  const [hasFailed, setFailed] = useState(false);
  // Only a file and a mapping that were previewed are imported.
  const previewOf = (values: Values) => (preview?.map === mapping(values) ? preview.report : undefined);
  const submit = async (values: Values) => {
    keep(values);
    setFaults(undefined);
    try {
      if (previewOf(values)) onImported(await send(tenant, values, false));
      else setPreview({ map: mapping(values), report: await send(tenant, values, true) });
    } catch (error) {
      if (!(error instanceof ApiError) || error.field !== "body") throw error;
      setFaults(error.messages);
      setFailed(true);
    }
  };
  const form = useForm<Values>({
    initial: kept,
    validate: ({ file }) => ({ file: !file && t("Choose a file.") }),
    onSubmit: submit,
  });
  const chooseFile = (file: File | null) => {
    setPreview(undefined);
    setFaults(undefined);
    form.set("columns", undefined);
    form.set("file", file ?? undefined);
  };
  const current = previewOf(form.values);
  const extensions = current?.people.filter((person) => person.new_extension).length ?? 0;
  const submitLabel = current
    ? t("Import {count, plural, one {# person} other {# people}}", { count: current.people.length })
    : t("Preview");
  return (
    <Form form={form} submitLabel={submitLabel} onCancel={() => navigate(tenantPath(tenant, "extensions"))}>
      <Section>
        <ListFile onChange={chooseFile} />
        <SwitchField name="welcomes" label={t("Send a welcome e-mail")} />
      </Section>
      {faults && <Faults faults={faults} />}
      {hasFailed && !preview && <ReadingHelp fields={FIELDS} />}
      {preview && (
        <ColumnMapping
          columns={preview.report.columns}
          fields={FIELDS}
          chosen={form.values.columns}
          onChange={(next) => form.set("columns", next)}
        />
      )}
      {current && (
        <Section title={t("Preview")}>
          <PeopleTable report={current} />
        </Section>
      )}
      {extensions > 0 && <Quote change={{ extensions }} title={t("Price")} />}
    </Form>
  );
}

export default function ImportPeople(): ReactNode {
  const list = tenantPath(useTenant(), "extensions");
  const [imported, setImported] = useState<Report>();
  const done = <LinkButton href={list}>{t("Done")}</LinkButton>;
  return (
    <Page
      title={t("Import people")}
      description={t("Each row gets an extension with voicemail, and a login.")}
      breadcrumbs={[{ label: t("Extensions"), href: list }]}
    >
      {imported ? (
        <Section
          title={t("Imported {count, plural, one {# person} other {# people}}", { count: imported.people.length })}
          actions={done}
        >
          <PeopleTable report={imported} />
        </Section>
      ) : (
        <ImportForm onImported={setImported} />
      )}
    </Page>
  );
}
