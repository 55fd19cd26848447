import { Button, Checkbox, Group } from "@mantine/core";
import { Trash2 } from "lucide-react";
import { useState } from "react";
import { useSearch } from "wouter";
import { apiUrl, fetchAll, useIsFrozen, useSession } from "../api";
import { type Column, ConfirmButton, UrlTable, formatDateTime, formatNumber, plural, useAction } from "../kit";
import { RestoreButton } from "./RestoreButton";
import { type Actions, type Entry, nameOf, purgeAll, restoreAll, typeOf } from "./entries";

interface Props {
  url: string;
  actions: Actions;
  showsTenant?: boolean;
}

function PurgeButton({ name, label, purge }: { name: string; label?: string; purge: () => unknown }) {
  return (
    <ConfirmButton
      size={label ? "sm" : "xs"}
      title={`Purge ${name}?`}
      message="What you purge is deleted for good, with its audio. This cannot be undone."
      confirmLabel="Purge"
      success="Purged"
      onConfirm={purge}
    >
      {label ?? "Purge"}
    </ConfirmButton>
  );
}

export function TrashTable({ url, actions, showsTenant = false }: Props) {
  const isOperator = useSession().role === "operator";
  const isFrozen = useIsFrozen();
  const mayActOn = (entry: Entry) => !isFrozen && (isOperator || !entry.needs_operator);
  const [selected, setSelected] = useState<Entry[]>([]);
  const deselect = (ids: number[]) => setSelected((before) => before.filter(({ id }) => !ids.includes(id)));
  const q = new URLSearchParams(useSearch()).get("q")?.trim() ?? "";
  const selectAll = useAction(async () => {
    const found = await fetchAll<Entry>(apiUrl(url, { query: { q } }));
    setSelected(found.filter(mayActOn));
  });

  const checkbox = (entry: Entry) => (
    <Checkbox
      label={entry.key}
      disabled={!mayActOn(entry)}
      checked={selected.some(({ id }) => id === entry.id)}
      onChange={(event) => (event.currentTarget.checked ? setSelected([...selected, entry]) : deselect([entry.id]))}
    />
  );
  const buttons = (entry: Entry) => (
    <Group gap="xs" justify="flex-end" wrap="nowrap">
      <RestoreButton name={nameOf(entry)} restore={(skips) => restoreAll([entry], actions, skips, deselect)} />
      <PurgeButton name={nameOf(entry)} purge={() => purgeAll([entry], actions, deselect)} />
    </Group>
  );
  const columns: (Column<Entry> | false)[] = [
    { header: "Name", cell: checkbox },
    showsTenant && { header: "Tenant", cell: (entry) => entry.tenant ?? "Provider" },
    { header: "Type", cell: typeOf },
    { header: "Audio files", secondary: true, cell: (entry) => formatNumber(entry.audio_files) },
    { header: "Deleted", secondary: true, cell: (entry) => formatDateTime(entry.deleted) },
    { header: "Deleted by", secondary: true, cell: (entry) => entry.deleted_by?.replace(/^user:/, "") },
    { header: "Kept until", secondary: true, cell: (entry) => formatDateTime(entry.expires) },
    !isFrozen && { header: "", cell: (entry) => (mayActOn(entry) ? buttons(entry) : "Ask your provider") },
  ];
  const count = plural(selected.length, "item");
  const toolbar =
    selected.length === 0 ? (
      <Button variant="default" loading={selectAll.isPending} onClick={() => selectAll.run()}>
        {q ? "Select all matches" : "Select all"}
      </Button>
    ) : (
      <>
        <RestoreButton
          name={count}
          label={`Restore ${count}`}
          restore={(skips) => restoreAll(selected, actions, skips, deselect)}
        />
        <PurgeButton name={count} label={`Purge ${count}`} purge={() => purgeAll(selected, actions, deselect)} />
        <Button variant="subtle" onClick={() => setSelected([])}>
          Clear selection
        </Button>
      </>
    );
  return (
    <UrlTable<Entry>
      url={url}
      label="Deleted items"
      search={showsTenant ? "Name, type, tenant or user" : "Name, type or user"}
      rowKey={({ id }) => String(id)}
      columns={columns}
      toolbar={!isFrozen && toolbar}
      empty={{ icon: Trash2, title: "The trash is empty", description: "Deleted items stay here until they expire." }}
    />
  );
}
