import { Button } from "@mantine/core";
import { FileText, Upload } from "lucide-react";
import { useState } from "react";
import { apiUrl, download } from "../../api";
import { DownloadButton } from "../../customers/DownloadButton";
import { t } from "../../i18n";
import { FormDialog, Section, SelectField, SimpleTable, formatBytes, useForm } from "../../kit";
import { May } from "../../kit/rights";
import { FileField } from "./FileField";
import { type DocumentKind, PORT, type Port, upload } from "./portForm";

const KINDS: Record<DocumentKind, string> = {
  loa: t("Signed LOA"),
  bill: t("Recent bill"),
  other: t("Other document"),
};

function UploadDialog({ port: { tenant, id, missing }, onClose }: { port: Port; onClose: () => void }) {
  const form = useForm<{ kind?: DocumentKind; file?: File }>({
    initial: { kind: (["loa", "bill"] as const).find((kind) => missing.includes(kind)) ?? "other" },
    onSubmit: async ({ kind = "other", file }) => file && upload({ tenant, id }, kind, file),
    success: t("Document uploaded"),
    onSuccess: onClose,
  });
  const options = Object.entries(KINDS).map(([value, label]) => ({ value, label }));
  return (
    <FormDialog form={form} title={t("Upload a document")} submitLabel={t("Upload")} onClose={onClose}>
      <SelectField
        name="kind"
        label={t("Document")}
        description={t("A new LOA or bill replaces the previous one.")}
        options={options}
        required
      />
      <FileField name="file" label={t("File")} description={t("A PDF, PNG or JPEG file.")} required />
    </FormDialog>
  );
}

export function Documents({ port, mayUpload }: { port: Port; mayUpload: boolean }) {
  const { tenant, id, documents } = port;
  const [isAdding, setAdding] = useState(false);
  const add = (
    <Button size="xs" variant="default" leftSection={<Upload size={14} />} onClick={() => setAdding(true)}>
      {t("Upload document")}
    </Button>
  );
  const save = ({ index, name }: Port["documents"][number]) => (
    <May to={`GET ${PORT}/documents/{index}`}>
      <DownloadButton
        what={name}
        onDownload={() => download(apiUrl(`${PORT}/documents/{index}`, { path: { tenant, id, index } }), name)}
      >
        {t("Download")}
      </DownloadButton>
    </May>
  );
  return (
    <Section title={t("Documents")} actions={mayUpload && add}>
      <SimpleTable
        label={t("Documents")}
        rows={documents}
        rowKey={({ index }) => index}
        columns={[
          { header: t("Document"), cell: ({ kind }) => KINDS[kind] },
          { header: t("File"), cell: ({ name }) => name },
          { header: t("Size"), align: "right", secondary: true, cell: ({ bytes }) => formatBytes(bytes) },
          { header: "", cell: save },
        ]}
        empty={{ icon: FileText, title: t("No documents") }}
      />
      {isAdding && <UploadDialog port={port} onClose={() => setAdding(false)} />}
    </Section>
  );
}
