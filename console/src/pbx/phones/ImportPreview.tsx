import { List, NativeSelect } from "@mantine/core";
import { type Schemas } from "../../api";
import { t } from "../../i18n";
import { ImportNote } from "../../i18n/ServerText";
import { Section, SimpleTable, formatMac } from "../../kit";
import { toOptions } from "../fields";
import { FIELDS, IGNORE, type Report } from "./importing";
import { modelLabel } from "./models";

type Column = Schemas["ImportColumnView"];

const SHOWN_ROWS = 20;

interface MappingProps {
  columns: Column[];
  /** The label of each field. */
  fields?: Record<string, string>;
  chosen?: Record<string, string>;
  onChange: (chosen: Record<string, string>) => void;
}

export function ColumnMapping({ columns, fields = FIELDS, chosen = {}, onChange }: MappingProps) {
  const fieldOf = ({ number, field }: Column) => chosen[number] ?? field ?? IGNORE;
  // A field has one column, so the column that had it is skipped.
  const choose = (number: number, field: string) => {
    const others = columns.map((column) => [column.number, fieldOf(column) === field ? IGNORE : fieldOf(column)]);
    onChange({ ...Object.fromEntries(others), [number]: field });
  };
  const picker = (column: Column) => (
    <NativeSelect
      aria-label={t("Import {header} as", { header: column.header || t("column {number}", { number: column.number }) })}
      data={toOptions({ [IGNORE]: t("Skip this column"), ...fields })}
      value={fieldOf(column)}
      onChange={(event) => choose(column.number, event.currentTarget.value)}
    />
  );
  return (
    <Section title={t("Columns")}>
      <SimpleTable
        label={t("Columns")}
        rows={columns}
        rowKey={({ number }) => number}
        columns={[
          { header: t("Column"), cell: ({ number, header }) => header || t("Column {number}", { number }) },
          { header: t("First value"), cell: ({ first_value }) => first_value },
          { header: t("Import as"), cell: picker },
        ]}
      />
    </Section>
  );
}

export function ImportPreview({ report: { rows, devices = [], note_messages: notes = [] } }: { report: Report }) {
  const shown = rows > SHOWN_ROWS ? ` ${t("The first {shownRows} are shown.", { shownRows: SHOWN_ROWS })}` : "";
  return (
    <Section
      title={t("Preview")}
      description={t("The import adds or updates {count, plural, one {# phone} other {# phones}}.{shown}", {
        count: rows,
        shown,
      })}
    >
      {notes.length > 0 && (
        <List size="sm">
          {notes.map((note) => (
            <List.Item key={note.text}>
              <ImportNote note={note} fields={FIELDS} />
            </List.Item>
          ))}
        </List>
      )}
      <SimpleTable
        label={t("Phones to import")}
        rows={devices.slice(0, SHOWN_ROWS)}
        rowKey={({ mac }) => mac}
        columns={[
          { header: t("MAC address"), cell: ({ mac }) => formatMac(mac) },
          { header: t("Model"), cell: ({ vendor, model }) => modelLabel(vendor, model) },
          { header: t("Extension"), cell: ({ extension }) => extension ?? t("In stock") },
        ]}
      />
    </Section>
  );
}
