// Any list of the API: what is in it, live, with what can be done.

import { Alert, Button, Center, Group, Loader, Modal, Stack, Table, Text, TextInput, Title } from "@mantine/core";
import { useState } from "react";
import { useApi, useLive } from "./api";
import { Form } from "./Form";
import { Ladder } from "./Ladder";
import { LostFactor } from "./LostFactor";
import { OfficeLink } from "./OfficeLink";
import { PhoneList } from "./PhoneList";
import { Prices } from "./Prices";
import { Sound } from "./Sound";
import type { Document, Listing, Schema } from "./schema";
import { Value, headed } from "./Value";

type Item = Record<string, unknown>;
interface Page {
  items: Item[];
  next_cursor: string | null;
}

const COLUMNS_MAX = 6;
/** Where the server's order is not what people look for. */
const COLUMNS: Record<string, string[]> = {
  calls: ["tenant", "from", "to", "state", "start", "node"],
  cdrs: ["start", "from", "to", "status", "duration_s", "cost"],
  recordings: ["start", "legs", "duration_s", "queue"],
  registrations: ["tenant", "number", "state", "transport", "node", "user_agent"],
  trunks: ["name", "calls", "taken_percent", "answered_percent", "rings_after_ms", "mos_x100"],
};
/** What few people look for stands in the details. */
const DETAILS = ["interaction", "call", "attempt", "epoch", "legs", "instance", "contact", "tenant"];

function columns({ name, item, isOfTenant }: Listing, key: string, items: Item[]): string[] {
  if (COLUMNS[name]) return COLUMNS[name].filter((column) => column !== "tenant" || !isOfTenant);
  const known = Object.entries(item.properties ?? {}).filter(([, { writeOnly }]) => !writeOnly);
  const isUsed = (name: string) => items.some((one) => ![undefined, null, "", 0, false].includes(one[name] as never));
  const wanted = known.map(([name]) => name).filter((name) => !DETAILS.includes(name) || (name === "tenant" && !isOfTenant));
  // An id that nobody chose says nothing.
  const first = key === "id" && items.some((one) => String(one.id).length > 20) ? [] : [key];
  return [...new Set([...first, ...wanted.filter((name) => name !== "id" && isUsed(name))])].slice(0, COLUMNS_MAX);
}

/** What can be done with one besides changing it. */
function Beside({ name, path, item }: { name: string; path: string; item: Item }) {
  const { session } = useApi();
  if (name === "messages" || name === "recordings") return <Sound path={`${path}/sound`} />;
  if (name === "rate-decks") return <Prices path={`${path}/versions`} />;
  if (name === "users" && item.second_factors) return <LostFactor path={`${path}/second-factor`} />;
  if ((name === "calls" || name === "cdrs") && session.may.includes("GET /v1/sip/trace"))
    return <Ladder call={String(item.call ?? item.id)} />;
  return null;
}

/** The field that names one: resources say it by the order of their fields. */
const keyOf = (item: Schema) => Object.keys(item.properties ?? {})[0] ?? "id";

export function ListPage({ document, listing, tenant }: { document: Document; listing: Listing; tenant?: string }) {
  const api = useApi();
  const path = listing.path.replace("{tenant}", encodeURIComponent(tenant ?? ""));
  const [cursors, setCursors] = useState<string[]>([]);
  const cursor = cursors.at(-1);
  const { value, error, again } = useLive<Page>(`${path}?limit=100${cursor ? `&cursor=${encodeURIComponent(cursor)}` : ""}`);
  const [sought, setSought] = useState("");
  const [opened, setOpened] = useState<Item>();
  const [isNew, setNew] = useState(false);

  const { may } = api.session;
  const key = keyOf(listing.item);
  const canPut = listing.one && may.includes(`PUT ${listing.one}`);
  const items = (value?.items ?? []).filter((item) => JSON.stringify(item).toLowerCase().includes(sought.toLowerCase()));
  const shown = columns(listing, key, value?.items ?? []);
  const close = () => {
    setOpened(undefined);
    setNew(false);
    again();
  };

  return (
    <Stack>
      <Group justify="space-between">
        <div>
          <Title order={2}>{listing.title}</Title>
          <Text c="dimmed" size="sm">
            {listing.what}
          </Text>
        </div>
        <Group>
          <TextInput aria-label="Search" placeholder="Search" value={sought} onChange={(event) => setSought(event.currentTarget.value)} />
          {canPut && <Button onClick={() => setNew(true)}>New</Button>}
        </Group>
      </Group>
      {listing.name === "devices" && may.includes(`POST ${listing.path}`) && <PhoneList path={path} done={again} />}
      {listing.name === "devices" && may.includes("POST /v1/tokens") && <OfficeLink key={path} path={path} />}
      {error && (
        <Alert color="red" title="This can't be shown now">
          {error.message}
        </Alert>
      )}
      {!value && !error && (
        <Center p="xl">
          <Loader aria-label="Loading" />
        </Center>
      )}
      {value && items.length === 0 && <Text c="dimmed">{sought ? "Nothing fits." : "There is nothing here yet."}</Text>}
      {items.length > 0 && (
        <Table.ScrollContainer minWidth={600}>
          <Table striped highlightOnHover>
            <Table.Thead>
              <Table.Tr>
                {shown.map((name) => (
                  <Table.Th key={name}>{headed(name)}</Table.Th>
                ))}
                <Table.Th aria-label="Details" />
              </Table.Tr>
            </Table.Thead>
            <Table.Tbody>
              {items.map((item, at) => (
                <Table.Tr key={`${item[key]} ${at}`}>
                  {shown.map((name) => (
                    <Table.Td key={name}>
                      <Value name={name} value={item[name]} />
                    </Table.Td>
                  ))}
                  <Table.Td>
                    <Button variant="subtle" size="compact-sm" onClick={() => setOpened(item)}>
                      Open
                    </Button>
                  </Table.Td>
                </Table.Tr>
              ))}
            </Table.Tbody>
          </Table>
        </Table.ScrollContainer>
      )}
      <Group>
        {cursors.length > 0 && (
          <Button variant="default" onClick={() => setCursors(cursors.slice(0, -1))}>
            Back
          </Button>
        )}
        {value?.next_cursor && (
          <Button variant="default" onClick={() => setCursors([...cursors, value.next_cursor ?? ""])}>
            More
          </Button>
        )}
      </Group>
      <Modal opened={!!opened || isNew} onClose={close} size="lg" title={String(opened?.[key] ?? `New: ${listing.title}`)}>
        {(opened || isNew) && (
          <Form document={document} listing={listing} path={path} keyName={key} item={opened} canPut={!!canPut} done={close} />
        )}
        {opened && <Beside name={listing.name} path={`${path}/${encodeURIComponent(String(opened[key]))}`} item={opened} />}
      </Modal>
    </Stack>
  );
}
