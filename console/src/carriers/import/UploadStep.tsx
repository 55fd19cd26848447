import { Button, FileButton, Stack, Text, TextInput, ThemeIcon } from "@mantine/core";
import { FileSpreadsheet } from "lucide-react";
import type { DragEvent } from "react";
import { randomHex } from "../../api";
import { t } from "../../i18n";
import { Section, formatBytes } from "../../kit";
import classes from "../carriers.module.css";
import type { ImportJob } from "./useImport";

const FILE_TYPES = ".csv,.tsv,.txt,.xlsx,.xlsm,.zip,text/csv";

interface Props {
  job: ImportJob;
  currency?: string;
  onChange: (changes: Partial<ImportJob>) => void;
}

export function UploadStep({ job: { upload, since }, currency, onChange }: Props) {
  const choose = (file?: File | null) => file && onChange({ upload: { id: randomHex(8), file } });
  const drop = (event: DragEvent) => {
    event.preventDefault();
    choose(event.dataTransfer.files[0]);
  };
  // Browsers report no change when the same file is chosen again, as it is after the user has corrected it.
  const inputProps = {
    onClick: ({ currentTarget }: { currentTarget: HTMLInputElement }) => (currentTarget.value = ""),
  };
  return (
    <Section
      title={t("Rate sheet")}
      description={t("Prices must be in {currency}. Nothing changes before the last step.", { currency })}
    >
      <Stack className={classes.dropZone} align="center" gap={6} onDragOver={(e) => e.preventDefault()} onDrop={drop}>
        <ThemeIcon variant="light" size={44} radius="xl">
          <FileSpreadsheet size={22} />
        </ThemeIcon>
        <Text fw={600}>{upload?.file.name ?? t("Drop the carrier's file here")}</Text>
        <Text size="sm" c="dimmed">
          {upload ? formatBytes(upload.file.size) : t("CSV, XLSX or ZIP, up to 256 MiB")}
        </Text>
        <FileButton accept={FILE_TYPES} onChange={choose} inputProps={inputProps}>
          {(props) => (
            <Button variant="default" {...props}>
              {upload ? t("Choose another file") : t("Choose file")}
            </Button>
          )}
        </FileButton>
      </Stack>
      <TextInput
        type="datetime-local"
        label={t("Effective from")}
        description={t(
          "In your time zone. If empty, rates apply at once, or from their date in the sheet. A past time " +
            "corrects the carrier costs of past calls.",
        )}
        maw={440}
        value={since}
        onChange={(event) => onChange({ since: event.currentTarget.value })}
      />
    </Section>
  );
}
