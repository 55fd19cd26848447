import { Group } from "@mantine/core";
import { Trash2 } from "lucide-react";
import type { Schemas } from "../api";
import { ConfirmButton, formatDateTime, formatNumber } from "../kit";
import { RestoreButton } from "./RestoreButton";

type Entry = Schemas["TrashEntryView"];

interface Actions {
  restore: (id: number, skipConflicts: boolean) => Promise<Schemas["RestoredView"]>;
  purge: (id: number) => unknown;
}

const typeOf = (entry: Entry) => entry.kind.replaceAll("_", " ");

const buttons = (entry: Entry, { restore, purge }: Actions) => (
  <Group gap="xs" justify="flex-end" wrap="nowrap">
    <RestoreButton name={`${typeOf(entry)} ${entry.key}`} restore={(skip) => restore(entry.id, skip)} />
    <ConfirmButton
      size="xs"
      title={`Purge ${typeOf(entry)} ${entry.key}?`}
      message="It is deleted for good, with its audio. This cannot be undone."
      success="Purged"
      onConfirm={() => purge(entry.id)}
    >
      Purge
    </ConfirmButton>
  </Group>
);

export const columns = (actions: Actions, isOperator = true) => [
  { header: "Name", cell: (entry: Entry) => entry.key },
  { header: "Type", cell: typeOf },
  { header: "Audio files", secondary: true, cell: (entry: Entry) => formatNumber(entry.audio_files) },
  { header: "Deleted", secondary: true, cell: (entry: Entry) => formatDateTime(entry.deleted) },
  { header: "Kept until", secondary: true, cell: (entry: Entry) => formatDateTime(entry.expires) },
  {
    header: "",
    cell: (entry: Entry) => (entry.needs_operator && !isOperator ? "Ask your provider" : buttons(entry, actions)),
  },
];

export const empty = { icon: Trash2, title: "The trash is empty", description: "Deleted items stay here for 14 days." };
