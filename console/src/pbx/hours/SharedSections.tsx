// The night modes and holiday lists, which schedules share.

import { Button, Group } from "@mantine/core";
import { CalendarDays, Moon, Plus } from "lucide-react";
import { useState } from "react";
import { api, useMay, useMayAdminister, useTenant } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, Loaded, RESTORABLE, Section, SimpleTable, formatDate, orDash } from "../../kit";
import { explainInUse } from "../refusal";
import { HOLIDAY_LIST, type HolidayList, HolidayListDialog, countryLabel, useHolidayLists } from "./HolidayListDialog";
import { NIGHT_MODE, type NightMode, labelOf, useNightModes } from "./nightMode";
import { NightModeDialog } from "./NightModeDialog";
import { NightModeSwitch } from "./NightModeSwitch";

export function AddShared({ onClick, children }: { onClick: () => void; children: string }) {
  return (
    <Button variant="default" w="fit-content" leftSection={<Plus size={16} />} onClick={onClick}>
      {children}
    </Button>
  );
}

interface RowProps {
  path: typeof NIGHT_MODE | typeof HOLIDAY_LIST;
  row: NightMode | HolidayList;
  onEdit: () => void;
}

function RowActions({ path, row, onEdit }: RowProps) {
  const input = { path: { tenant: useTenant(), key: row.name ?? "" } };
  if (!useMay()(`PUT ${path}`)) return null;
  return (
    <Group gap="xs" justify="flex-end">
      <Button size="xs" variant="default" onClick={onEdit}>
        {t("Edit")}
      </Button>
      <ConfirmButton
        needs={`DELETE ${path}`}
        size="xs"
        title={t("Delete {name}?", { name: labelOf(row) })}
        message={RESTORABLE}
        onConfirm={() => api.delete(path, input).catch(explainInUse)}
      >
        {t("Delete")}
      </ConfirmButton>
    </Group>
  );
}

export function NightModes() {
  const [modes, mayAdd] = [useNightModes(), useMay()(`PUT ${NIGHT_MODE}`)];
  const [editing, setEditing] = useState<{ mode?: NightMode }>();
  const table = (rows: NightMode[]) => (
    <SimpleTable<NightMode>
      label={t("Night modes")}
      rows={rows}
      rowKey={({ name }) => name}
      columns={[
        { header: t("Name"), cell: labelOf },
        { header: t("Feature code"), secondary: true, cell: ({ code }) => orDash(code) },
        { header: t("Status"), cell: (mode) => <NightModeSwitch mode={mode} /> },
        { header: "", cell: (mode) => <RowActions path={NIGHT_MODE} row={mode} onEdit={() => setEditing({ mode })} /> },
      ]}
      empty={{ icon: Moon, title: t("No night modes yet") }}
    />
  );
  return (
    <Section
      title={t("Night modes")}
      description={t(
        "Close by hand, with a phone's key or a button. Choose the night mode in each schedule that it closes.",
      )}
      actions={mayAdd && <AddShared onClick={() => setEditing({})}>{t("Add night mode")}</AddShared>}
    >
      <Loaded query={modes}>{table}</Loaded>
      {editing && <NightModeDialog mode={editing.mode} onClose={() => setEditing(undefined)} />}
    </Section>
  );
}

function nextHoliday({ upcoming }: HolidayList): string | undefined {
  const [next] = (upcoming ?? []) as { name: string; date: string }[];
  return next && `${formatDate(next.date, "UTC")}: ${next.name}`;
}

export function HolidayLists() {
  const [lists, mayAdd] = [useHolidayLists(), useMayAdminister(`PUT ${HOLIDAY_LIST}`)];
  const [editing, setEditing] = useState<{ list?: HolidayList }>();
  const table = (rows: HolidayList[]) => (
    <SimpleTable<HolidayList>
      label={t("Holiday lists")}
      rows={rows}
      rowKey={({ name }) => name}
      columns={[
        { header: t("Name"), cell: labelOf },
        { header: t("Country"), secondary: true, cell: ({ country }) => orDash(country && countryLabel(country)) },
        { header: t("Next holiday"), cell: (list) => orDash(nextHoliday(list)) },
        {
          header: "",
          cell: (list) => <RowActions path={HOLIDAY_LIST} row={list} onEdit={() => setEditing({ list })} />,
        },
      ]}
      empty={{ icon: CalendarDays, title: t("No holiday lists yet") }}
    />
  );
  return (
    <Section
      title={t("Holiday lists")}
      description={t("Public holidays and your own closed days. Choose the list in each schedule that it applies to.")}
      actions={mayAdd && <AddShared onClick={() => setEditing({})}>{t("Add holiday list")}</AddShared>}
    >
      <Loaded query={lists}>{table}</Loaded>
      {editing && <HolidayListDialog list={editing.list} onClose={() => setEditing(undefined)} />}
    </Section>
  );
}
