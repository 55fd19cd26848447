// A dealer's list of desk phones.

import { Alert, Button, FileInput, Group, Table, TextInput } from "@mantine/core";
import { type FormEvent, useState } from "react";
import { useApi } from "./api";
import { ImportReport, type Report, TABLE_FILES, withoutFlags } from "./ImportReport";

interface Preview extends Report {
  rows: number;
  devices: { mac: string; vendor: string; model: string; extension: string | null }[];
}

function phoneCount(count: number): string {
  return count === 1 ? "1 phone" : `${count} phones`;
}

function Phones({ preview }: { preview: Preview }) {
  const more = preview.rows - preview.devices.length;
  return (
    <Table.ScrollContainer minWidth={400} mah={320}>
      <Table striped>
        {more > 0 && <Table.Caption>and {more} more</Table.Caption>}
        <Table.Thead>
          <Table.Tr>
            <Table.Th>MAC address</Table.Th>
            <Table.Th>vendor</Table.Th>
            <Table.Th>model</Table.Th>
            <Table.Th>extension</Table.Th>
          </Table.Tr>
        </Table.Thead>
        <Table.Tbody>
          {preview.devices.map(({ mac, vendor, model, extension }) => (
            <Table.Tr key={mac}>
              <Table.Td>{mac}</Table.Td>
              <Table.Td>{vendor}</Table.Td>
              <Table.Td>{model}</Table.Td>
              <Table.Td>{extension ?? "(none)"}</Table.Td>
            </Table.Tr>
          ))}
        </Table.Tbody>
      </Table>
    </Table.ScrollContainer>
  );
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
      setSaid(isDry ? undefined : { isGood: true, text: `Imported ${phoneCount(preview.rows)}.` });
      if (!isDry) done();
    } catch (error) {
      setSaid({ isGood: false, text: withoutFlags((error as Error).message) });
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
      {preview && <Phones preview={preview} />}
      {preview && (
        <Group>
          <Button onClick={() => send(false)}>Import {phoneCount(preview.rows)}</Button>
        </Group>
      )}
    </>
  );
}
