// The price lists of a deck: what a new one would change, before it counts.

import { Alert, Button, Checkbox, FileInput, Group, Stack, Table, Text, TextInput, Title } from "@mantine/core";
import { type FormEvent, useRef, useState } from "react";
import { useApi, useLive } from "./api";
import { ImportReport, type Report, TABLE_FILES, withoutFlags } from "./ImportReport";
import { Refused } from "./session";
import { Value } from "./Value";

interface Rate {
  per_minute: string;
  connect: string;
  increments: string;
  off_peak?: string | null;
}
interface Preview extends Report {
  since: string;
  rows: number;
  new: number;
  ending: number;
  dearer: number;
  cheaper: number;
  changes: { prefix: string; before?: Rate; after?: Rate }[];
  later: { since: string; rows: number; changed: number }[];
}
/** A price list, and how it is to be read. */
interface List {
  file: File;
  since: string;
  map: string;
}
interface Version {
  id: string;
  since: string;
  rows: number;
  state: string;
}

/** Of more changes the numbers tell enough. */
const SHOWN_MAX = 200;

const counted = (rows: number) => `${rows} ${rows === 1 ? "prefix" : "prefixes"}`;

function price(rate?: Rate): string {
  if (!rate) return "can't be called";
  const connect = Number(rate.connect) ? `, ${rate.connect} to connect` : "";
  const offPeak = rate.off_peak ? `, ${rate.off_peak} off-peak` : "";
  return `${rate.per_minute} (${rate.increments})${offPeak}${connect}`;
}

function Changes({ preview }: { preview: Preview }) {
  const { rows, dearer, cheaper, ending, changes } = preview;
  return (
    <>
      <Text>
        {counted(rows)}: {dearer} dearer, {cheaper} cheaper, {preview.new} new, {ending} that can't be called any more.
      </Text>
      {preview.later.map(({ since, rows, changed }) => (
        <Text key={since}>
          From {new Date(since).toLocaleString()}: {counted(rows)}, {changed} changed.
        </Text>
      ))}
      {changes.length > 0 && (
        <Table.ScrollContainer minWidth={400} mah={320}>
          <Table striped>
            <Table.Thead>
              <Table.Tr>
                <Table.Th>prefix</Table.Th>
                <Table.Th>a minute now</Table.Th>
                <Table.Th>by the new list</Table.Th>
              </Table.Tr>
            </Table.Thead>
            <Table.Tbody>
              {changes.slice(0, SHOWN_MAX).map(({ prefix, before, after }) => (
                <Table.Tr key={prefix}>
                  <Table.Td>{prefix}</Table.Td>
                  <Table.Td>{price(before)}</Table.Td>
                  <Table.Td>{price(after)}</Table.Td>
                </Table.Tr>
              ))}
            </Table.Tbody>
          </Table>
        </Table.ScrollContainer>
      )}
    </>
  );
}

/** `path` is where the versions are. */
export function Prices({ path }: { path: string }) {
  const api = useApi();
  const { value: versions, again } = useLive<{ items: Version[] }>(path);
  const [file, setFile] = useState<File | null>(null);
  const [since, setSince] = useState("");
  const [map, setMap] = useState("");
  const [savesMap, setSavesMap] = useState(false);
  /** What was asked for it belongs to: that is what is used, whatever was chosen since. */
  const [shown, setShown] = useState<{ list: List; preview: Preview }>();
  const chosen = useRef<List>(undefined);
  const [refused, setRefused] = useState("");
  /** The list that is taken back by the next click. */
  const [sure, setSure] = useState("");
  const [isBusy, setBusy] = useState(false);

  const order = async (act: () => Promise<void>) => {
    setBusy(true);
    setRefused("");
    await act().catch((error: Error) => setRefused(error instanceof Refused ? error.whole : error.message));
    setBusy(false);
  };
  const send = ({ file, since, map }: List, isDry: boolean) => {
    const when = since && { since: new Date(since).toISOString() };
    const query = new URLSearchParams({ dry_run: String(isDry), ...(map && { map, save_map: String(savesMap) }), ...when });
    return api.ask<Preview>(`${path}?${query}`, "POST", new Blob([file], { type: "application/octet-stream" }));
  };
  const choose = (now: Partial<List>) => {
    chosen.current = undefined;
    setShown(undefined);
    if (now.since !== undefined) setSince(now.since);
    if (now.map !== undefined) setMap(now.map);
  };
  const look = (event: FormEvent) => {
    event.preventDefault();
    if (!file) return;
    const list = { file, since, map };
    chosen.current = list;
    order(async () => {
      const preview = await send(list, true);
      if (chosen.current === list) setShown({ list, preview });
    });
  };
  const use = () =>
    order(async () => {
      if (shown) await send(shown.list, false);
      setShown(undefined);
      setFile(null);
      again();
    });
  const takeBack = (id: string) =>
    order(async () => {
      await api.ask(`${path}/${id}`, "DELETE");
      again();
    });

  return (
    <Stack mt="lg">
      <Title order={3} size="h4">
        Price lists
      </Title>
      {versions?.items.map(({ id, since, rows, state }) => (
        <Group key={id} justify="space-between">
          <Group>
            <Value name="state" value={state} />
            <Text size="sm">
              from {new Date(since).toLocaleString()}, {counted(rows)}
            </Text>
          </Group>
          <Button
            size="compact-sm"
            variant={sure === id ? "filled" : "default"}
            color={sure === id ? "red.9" : undefined}
            disabled={state === "over"}
            onClick={() => (sure === id ? takeBack(id) : setSure(id))}
          >
            {sure === id ? "Take back for good" : "Take back"}
          </Button>
        </Group>
      ))}
      <form onSubmit={look}>
        <Group align="end">
          <FileInput
            label="A price list in CSV, XLSX or ZIP"
            placeholder="Choose a file"
            accept={TABLE_FILES}
            required
            miw={200}
            value={file}
            onChange={(file) => {
              setFile(file);
              choose({});
            }}
          />
          <TextInput label="It counts from" type="datetime-local" value={since} onChange={(event) => setSince(event.currentTarget.value)} />
          <TextInput label="Column mapping" placeholder="per_minute=Rate USD,ignore=Tax" value={map} onChange={(event) => choose({ map: event.currentTarget.value })} />
          {map && <Checkbox label="Save the mapping with the deck" checked={savesMap} onChange={(event) => setSavesMap(event.currentTarget.checked)} />}
          <Button type="submit" loading={isBusy}>
            What would change?
          </Button>
        </Group>
      </form>
      {refused && (
        <Alert color="red" style={{ whiteSpace: "pre-wrap" }}>
          {withoutFlags(refused)}
        </Alert>
      )}
      {shown && <ImportReport report={shown.preview} />}
      {shown && <Changes preview={shown.preview} />}
      {shown && (
        <Group>
          <Button loading={isBusy} onClick={use}>
            Use these prices
          </Button>
        </Group>
      )}
    </Stack>
  );
}
