// Uploads an old system's file, shows what it would become, and imports it. It also lists the staged customers.

import { Alert, Button, Group, Stack } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { Building2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { type Schemas, apiUrl, request } from "../api";
import { DataTable, ErrorAlert, FieldRow, Form, Page, PageTabs, PickerField, Section, SelectField } from "../kit";
import { TextField, TextLink, formatNumber, plural, tenantPath, useForm } from "../kit";
import { labelOf, tenantName } from "../kit/names";
import { FileField, bytesOf } from "./FileField";
import { Findings } from "./Findings";
import { Report, SYSTEMS, sourceOf } from "./Report";

type Imported = Schemas["ImportView"];

interface Upload {
  system: string;
  file?: File;
  tenant?: string;
  domain?: string;
  country?: string;
  timezone?: string;
  currency?: string;
  rate_deck?: string;
}

const FILES: Record<string, string> = {
  fusionpbx: "A plain PostgreSQL dump, or a ZIP or tar.gz with it and its audio folders.",
  freepbx: "A backup archive, an SQL dump or a bulk CSV.",
  asterisk: "A ZIP or tar.gz of /etc/asterisk and the voicemail spool, not a single file.",
  "3cx": "An extension CSV, or a backup without a password.",
};
const SYSTEM_OPTIONS = Object.entries(SYSTEMS).map(([value, label]) => ({ value, label }));
const TENANTS_LINKED = 10;
const FILE_MAX = 128 * 2 ** 20;
const TOO_LARGE = "The file has more than 128 MiB. Import it with the command tandem import.";

/** One FusionPBX holds many customers, and names them itself. */
const hasDomains = ({ system }: Upload): boolean => system === "fusionpbx";

function send({ file, ...settings }: Upload, isCheck: boolean): Promise<Imported> {
  const query = { ...settings, tenant: hasDomains(settings) ? undefined : settings.tenant, dry_run: isCheck };
  return request("POST", apiUrl("/v1/imports", { query }), bytesOf(file));
}

function UploadForm({ initial, onChecked }: { initial: Upload; onChecked: (checked: Checked) => void }): ReactNode {
  const form = useForm({
    initial,
    validate: ({ file }) => ({ file: (file?.size ?? 0) > FILE_MAX && TOO_LARGE }),
    onSubmit: (upload) => send(upload, true),
    onSuccess: (result, upload) => onChecked({ upload, result }),
  });
  return (
    <Section title="The old system" description="The check changes nothing. A large file can take minutes.">
      <Form form={form} submitLabel={false}>
        <FieldRow>
          <SelectField name="system" label="System" options={SYSTEM_OPTIONS} required />
          <FileField label="File" description={FILES[form.values.system] ?? ""} />
        </FieldRow>
        {hasDomains(form.values) ? (
          <TextField name="domain" label="SIP domain" description="Leave it empty to make each domain a customer." />
        ) : (
          <FieldRow>
            <TextField name="tenant" label="Short name" description="For links and the API." required />
            <TextField name="domain" label="SIP domain" description="Its phones register with it." required />
          </FieldRow>
        )}
        <FieldRow>
          <PickerField
            name="country"
            kind="country"
            label="Country"
            description="Without it, national DIDs and emergency numbers do not work."
          />
          <PickerField name="timezone" kind="timeZone" label="Time zone" description="For the business hours." />
        </FieldRow>
        <FieldRow>
          <PickerField name="rate_deck" kind="rateDeck" label="Rate deck" description="Without it, calls are free." />
          <PickerField name="currency" kind="currency" label="Currency" description="That of the rate deck." />
        </FieldRow>
        <Button type="submit" loading={form.isSubmitting} ml="auto">
          Check file
        </Button>
      </Form>
    </Section>
  );
}

function Done({ result: { tenants, failures } }: { result: Imported }): ReactNode {
  const title = failures.length > 0 ? "The import is incomplete" : `${plural(tenants.length, "customer")} imported`;
  return (
    <Alert role="status" color={failures.length > 0 ? "yellow" : "green"} title={title}>
      A new customer is staged until you activate it on its migration page.
      <Group gap="md" mt={4}>
        {tenants.slice(0, TENANTS_LINKED).map(({ name }) => (
          <TextLink key={name} href={tenantPath(name, "migration")}>
            {tenantName(name)}
          </TextLink>
        ))}
        {tenants.length > TENANTS_LINKED && <TextLink href="/migration?tab=staged">All staged customers</TextLink>}
      </Group>
    </Alert>
  );
}

interface Checked {
  upload: Upload;
  result: Imported;
}

function Review({ checked, onBack }: { checked: Checked; onBack: () => void }): ReactNode {
  const load = useMutation({ mutationFn: () => send(checked.upload, false) });
  const result = load.data ?? checked.result;
  const { tenants, objects, warnings, failures } = result;
  const audio = tenants.reduce((sum, { files }) => sum + files, 0);
  const counts = [plural(tenants.length, "customer"), plural(objects.length, "object"), plural(audio, "audio file")];
  const actions = (
    <>
      <Button variant="default" disabled={load.isPending} onClick={onBack}>
        {load.data ? "Import another file" : "Back"}
      </Button>
      {!load.data && (
        <Button disabled={tenants.length === 0} loading={load.isPending} onClick={() => load.mutate()}>
          Import {plural(tenants.length, "customer")}
        </Button>
      )}
    </>
  );
  return (
    <Stack gap="lg">
      <Section
        title={checked.upload.file?.name}
        description={`${sourceOf(result)}: ${counts.join(", ")}.${load.data ? "" : " Nothing is imported yet."}`}
        actions={actions}
      >
        {load.data && <Done result={load.data} />}
        <ErrorAlert error={load.error} />
      </Section>
      <Findings title="Refused by the cluster" lines={failures} isGrave />
      <Findings title="Collisions and warnings" lines={warnings} />
      <Report report={result} />
    </Stack>
  );
}

function Import(): ReactNode {
  const [checked, setChecked] = useState<Checked>();
  const [isReviewing, setReviewing] = useState(false);
  if (checked && isReviewing) return <Review checked={checked} onBack={() => setReviewing(false)} />;
  const review = (next: Checked): void => {
    setChecked(next);
    setReviewing(true);
  };
  return <UploadForm initial={checked?.upload ?? { system: "fusionpbx" }} onChecked={review} />;
}

function Staged(): ReactNode {
  return (
    <DataTable
      list="/v1/tenants"
      label="Staged customers"
      search="Name or domain"
      defaultSort="name"
      query={{ filter: "staged:true" }}
      csv={["name", "display_name", "domain"]}
      rowKey={({ name }) => name}
      rowHref={({ name = "" }) => tenantPath(name, "migration")}
      columns={[
        { header: "Customer", sort: "name", cell: labelOf },
        { header: "SIP domain", sort: "domain", cell: ({ domain }) => domain },
        { header: "Phones", sort: "registrations", align: "right", cell: (one) => formatNumber(one.registrations) },
      ]}
      empty={{
        icon: Building2,
        title: "No customer is staged",
        description: "An imported customer waits here until you activate it.",
      }}
    />
  );
}

export default function ImportPage(): ReactNode {
  return (
    <Page title="Migration" description="Move customers in from FusionPBX, FreePBX, Asterisk or 3CX.">
      <PageTabs
        tabs={[
          { value: "import", label: "Import", content: <Import /> },
          { value: "staged", label: "Staged customers", content: <Staged /> },
        ]}
      />
    </Page>
  );
}
