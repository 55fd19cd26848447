// A dealer's list of desk phones.

import { Alert, Button, FileInput, Group, TextInput } from "@mantine/core";
import { type FormEvent, useState } from "react";
import { useApi } from "./api";
import { ImportReport, type Report, TABLE_FILES } from "./ImportReport";

interface Preview extends Report {
  rows: number;
}

export function PhoneList({ path, done }: { path: string; done: () => void }) {
  const api = useApi();
  const [file, setFile] = useState<File | null>(null);
  const [map, setMap] = useState("");
  const [shown, setShown] = useState<{ file: File; map: string; preview: Preview }>();
  const [said, setSaid] = useState<{ isGood: boolean; text: string }>();
  const preview = shown?.file === file && shown.map === map ? shown.preview : undefined;
  const send = async (isDry: boolean) => {
    if (!file) return;
    const query = new URLSearchParams({ dry_run: String(isDry), map });
    const list = new Blob([file], { type: "application/octet-stream" });
    try {
      const preview = await api.ask<Preview>(`${path}?${query}`, "POST", list);
      setShown(isDry ? { file, map, preview } : undefined);
      setSaid(isDry ? undefined : { isGood: true, text: `${preview.rows} phones are there now.` });
      if (!isDry) done();
    } catch (error) {
      setSaid({ isGood: false, text: (error as Error).message });
    }
  };
  const look = (event: FormEvent) => {
    event.preventDefault();
    send(true);
  };
  return (
    <>
      <form onSubmit={look}>
        <Group align="end">
          <FileInput
            label="A list of phones in CSV, XLSX or ZIP"
            description="With the columns mac, vendor, model and extension"
            placeholder="Choose a file"
            accept={TABLE_FILES}
            miw={300}
            value={file}
            onChange={setFile}
          />
          <TextInput label="Column mapping" placeholder="mac=Serial,extension=3" value={map} onChange={(event) => setMap(event.currentTarget.value)} />
          <Button type="submit" disabled={!file}>
            Preview
          </Button>
        </Group>
      </form>
      {said && <Alert color={said.isGood ? "green" : "red"}>{said.text}</Alert>}
      {preview && <ImportReport report={preview} />}
      {preview && (
        <Group>
          <Button onClick={() => send(false)}>Import {preview.rows} phones</Button>
        </Group>
      )}
    </>
  );
}
