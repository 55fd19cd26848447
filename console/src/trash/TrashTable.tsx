import { Button, Checkbox, Group } from "@mantine/core";
import { Trash2 } from "lucide-react";
import { useState } from "react";
import { useSearch } from "wouter";
import { apiUrl, fetchAll, useIsFrozen, useIsLimited, useSession } from "../api";
import { t } from "../i18n";
import { type Column, ConfirmButton, UrlTable, formatDateTime, formatNumber, useAction } from "../kit";
import { tenantName } from "../kit/names";
import { RestoreButton } from "./RestoreButton";
import { type Actions, type Entry, labelOf, nameOf, purgeAll, restoreAll, typeOf } from "./entries";

interface Props {
  url: string;
  actions: Actions;
  showsTenant?: boolean;
}

function PurgeButton({ name, label, purge }: { name: string; label?: string; purge: () => unknown }) {
  return (
    <ConfirmButton
      size={label ? "sm" : "xs"}
      title={t("Purge {name}?", { name })}
      message={t("What you purge is deleted for good, with its audio. This cannot be undone.")}
      confirmLabel={t("Purge")}
      success={t("Purged")}
      onConfirm={purge}
    >
      {label ?? t("Purge")}
    </ConfirmButton>
  );
}

export function TrashTable({ url, actions, showsTenant = false }: Props) {
  const isOperator = useSession().role === "operator";
  const isLimited = useIsLimited();
  const isReadOnly = useIsFrozen() || isLimited;
  const mayActOn = (entry: Entry) => !isReadOnly && (isOperator || !entry.needs_operator);
  const [selected, setSelected] = useState<Entry[]>([]);
  const deselect = (ids: number[]) => setSelected((before) => before.filter(({ id }) => !ids.includes(id)));
  const q = new URLSearchParams(useSearch()).get("q")?.trim() ?? "";
  const selectAll = useAction(async () => {
    const found = await fetchAll<Entry>(apiUrl(url, { query: { q } }));
    setSelected(found.filter(mayActOn));
  });

  const checkbox = (entry: Entry) => (
    <Checkbox
      label={labelOf(entry)}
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
    { header: t("Name"), cell: checkbox },
    showsTenant && { header: t("Tenant"), cell: ({ tenant }) => (tenant ? tenantName(tenant) : t("Provider")) },
    { header: t("Type"), cell: typeOf },
    { header: t("Audio files"), secondary: true, cell: (entry) => formatNumber(entry.audio_files) },
    { header: t("Deleted"), secondary: true, cell: (entry) => formatDateTime(entry.deleted) },
    { header: t("Deleted by"), secondary: true, cell: (entry) => entry.deleted_by?.replace(/^user:/, "") },
    { header: t("Kept until"), secondary: true, cell: (entry) => formatDateTime(entry.expires) },
    !isReadOnly && { header: "", cell: (entry) => (mayActOn(entry) ? buttons(entry) : t("Ask your provider")) },
  ];
  const count = t("{count, plural, one {# item} other {# items}}", { count: selected.length });
  const toolbar =
    selected.length === 0 ? (
      <Button variant="default" loading={selectAll.isPending} onClick={() => selectAll.run()}>
        {q ? t("Select all matches") : t("Select all")}
      </Button>
    ) : (
      <>
        <RestoreButton
          name={count}
          label={t("Restore {count}", { count })}
          restore={(skips) => restoreAll(selected, actions, skips, deselect)}
        />
        <PurgeButton
          name={count}
          label={t("Purge {count}", { count })}
          purge={() => purgeAll(selected, actions, deselect)}
        />
        <Button variant="subtle" onClick={() => setSelected([])}>
          {t("Clear selection")}
        </Button>
      </>
    );
  return (
    <UrlTable<Entry>
      url={url}
      label={t("Deleted items")}
      search={showsTenant ? t("Name, type, tenant or user") : t("Name, type or user")}
      rowKey={({ id }) => String(id)}
      columns={columns}
      toolbar={!isReadOnly && toolbar}
      empty={{
        icon: Trash2,
        title: t("The trash is empty"),
        description: t("Deleted items stay here until they expire."),
      }}
    />
  );
}
