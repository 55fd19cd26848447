// One object store: its status, its contents and its backups.

import { Alert, Button, Code, Group } from "@mantine/core";
import { type Schemas, api, apiUrl } from "../api";
import {
  ConfirmButton,
  CopyButton,
  Section,
  SimpleTable,
  Stat,
  StatGrid,
  StatusBadge,
  formatBytes,
  formatDateTime,
  formatNumber,
  formatRelative,
  plural,
  sentence,
  toast,
  useAction,
} from "../kit";
import { slowRequest } from "../speech/shared";
import { PATH, type Store, addressOf } from "./store";

const BACKUPS_SHOWN = 7;

function DeleteButton({ store }: { store: Store }) {
  const files = plural(store.stored_files, "file");
  const message = !store.stored_files
    ? "Backups in the bucket stay, and no further ones are made."
    : store.protected
      ? `The store holds ${files}, so it cannot be deleted yet. Edit it, and bring the files back to the nodes first.`
      : `The store holds ${files}. These recordings, voicemail messages and faxes can no longer be opened.`;
  return (
    <ConfirmButton
      size="xs"
      title={`Delete object store ${store.name}?`}
      message={message}
      success="Object store deleted"
      onConfirm={() => api.delete(PATH, { path: { key: store.name } })}
    >
      Delete
    </ConfirmButton>
  );
}

function Actions({ store, onEdit }: { store: Store; onEdit: () => void }) {
  const path = { key: store.name };
  const url = apiUrl("/v1/object-stores/{key}/test", { path });
  const passed = store.read_only ? "The bucket can be listed." : "The bucket can be listed, written and read.";
  const test = useAction(() => slowRequest<Schemas["ObjectStoreTest"]>("POST", url), {
    onSuccess: ({ error }) => (error ? toast.warning(sentence(error)) : toast.success(passed)),
  });
  const backUp = useAction(() => api.post("/v1/object-stores/{key}/backup", { path }), { success: "Backup requested" });
  return (
    <>
      <Button size="xs" variant="default" loading={test.isPending} onClick={() => test.run()}>
        Test
      </Button>
      {store.backup_interval && !store.read_only && (
        <Button size="xs" variant="default" loading={backUp.isPending} onClick={() => backUp.run()}>
          Back up now
        </Button>
      )}
      <Button size="xs" variant="default" onClick={onEdit}>
        Edit
      </Button>
      <DeleteButton store={store} />
    </>
  );
}

function filesHint({ files, read_only, stored_files }: Store): string {
  if (read_only || files === "keep") return "No file moves";
  if (files === "return") return stored_files > 0 ? "Returning to the nodes" : "All files are on the nodes";
  return "New files move here";
}

function backupHint(store: Store): string {
  if (!store.backup_interval) return "Scheduled backups are off";
  if (store.backup_overdue) return "Overdue";
  if (store.backup_due) return store.backup_error ? "Retrying" : "A backup is running";
  return `Keeps ${plural(store.backup_keep ?? 0, "backup")}`;
}

function Problems({ store: { last_error, backup_error, read_only } }: { store: Store }) {
  return (
    <>
      {last_error && (
        <Alert color="red" title="The last request to the bucket failed">
          {sentence(last_error)}
        </Alert>
      )}
      {backup_error && !last_error?.endsWith(backup_error) && (
        <Alert color="red" title="The last backup failed">
          {sentence(backup_error)}
        </Alert>
      )}
      {read_only && (
        <Alert color="yellow" title="The store is read-only">
          Nothing is moved, backed up or deleted. After a restore, turn this off once the old cluster is gone.
        </Alert>
      )}
    </>
  );
}

function Backups({ store }: { store: Store }) {
  return (
    <SimpleTable
      label={`Latest backups in ${store.name}`}
      rows={store.backups.slice(0, BACKUPS_SHOWN)}
      rowKey={({ name }) => name}
      columns={[
        { header: "Latest backups", cell: ({ time }) => formatDateTime(time) },
        { header: "Size", align: "right", cell: ({ bytes }) => formatBytes(bytes) },
        {
          header: "",
          cell: ({ name }) => (
            <Group justify="flex-end">
              <CopyButton label="Copy the address for a restore" value={`${addressOf(store)}/backups/${name}`} />
            </Group>
          ),
        },
      ]}
    />
  );
}

export function StoreCard({ store, onEdit }: { store: Store; onEdit: () => void }) {
  const [last] = store.backups;
  const location = (
    <Group gap="4px 8px">
      <Code style={{ overflowWrap: "anywhere" }}>{addressOf(store)}</Code>
      <span>at {store.url?.split("/")[2]}</span>
      {!store.protected && <StatusBadge tone="warning">Unprotected</StatusBadge>}
    </Group>
  );
  return (
    <Section title={store.name} description={location} actions={<Actions store={store} onEdit={onEdit} />}>
      <Problems store={store} />
      <StatGrid>
        <Stat label="Files in the bucket" value={formatNumber(store.stored_files)} hint={filesHint(store)} />
        <Stat
          label="Size of the files"
          value={formatBytes(store.stored_bytes)}
          hint="Recordings, voicemail and faxes"
        />
        <Stat
          label="Last backup"
          value={last ? formatRelative(last.time) : "None"}
          hint={backupHint(store)}
          tone={store.backup_overdue ? "bad" : undefined}
        />
      </StatGrid>
      {last && <Backups store={store} />}
    </Section>
  );
}
