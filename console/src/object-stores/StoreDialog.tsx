// Adds or edits an object store.

import { Divider } from "@mantine/core";
import { api, useCurrent } from "../api";
import {
  DurationField,
  FieldRow,
  FormDialog,
  NumberField,
  SecretField,
  SelectField,
  SwitchField,
  TextField,
  useForm,
} from "../kit";
import { nameError, toName } from "../pbx/names";
import { PATH, type Settings, type Store } from "./store";

type Values = Settings & { has_backups: boolean; moves_history: boolean };

const POLICIES = [
  { value: "move", label: "Move to the bucket" },
  { value: "keep", label: "Leave where they are" },
  { value: "return", label: "Bring back to the nodes" },
];
const CHECKSUMS = [
  { value: "none", label: "None" },
  { value: "crc64nvme", label: "CRC-64/NVME" },
  { value: "sha256", label: "SHA-256" },
];
const EFFECTS = {
  move: "The bucket then has the only copy. Backups do not contain moved files.",
  keep: "No further file moves. Files in the bucket stay available.",
  return: "Every node needs disk space for the files and its history. Their objects are then deleted.",
};

function initialValues(saved: Store | undefined, isFirst: boolean): Values {
  const files = isFirst ? "move" : "keep";
  const store: Settings = saved ?? { region: "us-east-1", files, move_after: "0s", backup_keep: 7, protected: true };
  const backups = { has_backups: Boolean(store.backup_interval), backup_interval: store.backup_interval ?? "1d" };
  const age = store.move_history_after;
  return { ...store, ...backups, moves_history: Boolean(age), move_history_after: age ?? "400d" };
}

function save({ has_backups, moves_history, ...store }: Values, isNew: boolean) {
  const key = isNew ? toName(store.name) : (store.name ?? "");
  const body = {
    ...store,
    name: key,
    backup_interval: has_backups ? store.backup_interval : undefined,
    move_history_after: moves_history ? store.move_history_after : undefined,
  };
  return isNew ? api.create(PATH, { path: { key }, body }) : api.put(PATH, { path: { key }, body });
}

function BackupFields({ hasPassphrase }: { hasPassphrase: boolean }) {
  return (
    <>
      <FieldRow>
        <DurationField name="backup_interval" label="Interval" required />
        <NumberField name="backup_keep" label="Backups to keep" min={1} max={1000} required />
      </FieldRow>
      <DurationField name="backup_max_age" label="Alert after" placeholder="Twice the interval" />
      <SecretField
        name="backup_passphrase"
        label="Passphrase"
        description="At least 12 characters. Keep it outside the cluster: no backup can be restored without it."
        placeholder={hasPassphrase ? "Unchanged" : undefined}
        required={!hasPassphrase}
      />
    </>
  );
}

type Props = { saved?: Store; /** No other store takes the files. */ isFirst: boolean; onClose: () => void };

export function StoreDialog({ saved, isFirst, onClose }: Props) {
  const form = useForm<Values>({
    initial: initialValues(useCurrent(PATH, { key: saved?.name }, saved), isFirst),
    validate: ({ name }) => ({ name: !saved && nameError(name) }),
    onSubmit: (values) => save(values, !saved),
    success: "Object store saved",
    onSuccess: onClose,
  });
  const { url, files = "move", has_backups, moves_history } = form.values;
  const keepsKey = saved !== undefined && saved.url === url;
  const holdsFiles = Boolean(saved?.stored_files);
  const disabled = holdsFiles && form.values.protected;
  return (
    <FormDialog
      form={form}
      history={{ kind: "object_store", key: saved?.name }}
      size="lg"
      title={saved ? `Edit ${saved.name}` : "Add object store"}
      onClose={onClose}
    >
      {!saved && <TextField name="name" label="Name" required />}
      <FieldRow>
        <TextField name="url" label="Endpoint" placeholder="https://s3.example.com" required disabled={disabled} />
        <TextField name="region" label="Region" required />
      </FieldRow>
      <FieldRow>
        <TextField name="bucket" label="Bucket" required disabled={disabled} />
        <TextField name="prefix" label="Prefix" placeholder="None" disabled={disabled} />
      </FieldRow>
      <FieldRow>
        <TextField name="access_key_id" label="Access key ID" required />
        <SecretField
          name="secret_access_key"
          label="Secret access key"
          placeholder={keepsKey ? "Unchanged" : undefined}
          required={!keepsKey}
        />
      </FieldRow>
      <SelectField
        name="checksum"
        label="Checksum of uploads"
        options={CHECKSUMS}
        placeholder="None"
        description="A bucket with Object Lock needs one."
      />
      <Divider />
      <SelectField
        name="files"
        label="Recordings, voicemail and faxes"
        options={POLICIES}
        description={EFFECTS[files]}
      />
      {files === "move" && (
        <DurationField
          name="move_after"
          label="Move after"
          description="Younger files stay on the nodes, and play even while the bucket is down."
        />
      )}
      {files === "move" && (
        <SwitchField
          name="moves_history"
          label="Move older history too"
          description="CDRs, events, audit records, ledger entries and chat. Each erasure downloads all of it."
        />
      )}
      {files === "move" && moves_history && (
        <DurationField
          name="move_history_after"
          label="Move history after"
          description="Younger months stay on the nodes, and can be read while the bucket is down."
        />
      )}
      <Divider />
      <SwitchField name="has_backups" label="Scheduled backups" />
      {has_backups && <BackupFields hasPassphrase={Boolean(saved?.backup_interval)} />}
      {saved && (
        <>
          <Divider />
          <SwitchField
            name="read_only"
            label="Read-only"
            description="Moved files play. Nothing is written or deleted."
          />
          <SwitchField
            name="protected"
            label="Protected"
            description="While the store holds files, it cannot be deleted, and its location cannot change."
          />
        </>
      )}
    </FormDialog>
  );
}
