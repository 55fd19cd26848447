import { List, NativeSelect } from "@mantine/core";
import { type Schemas, errorText } from "../../api";
import { Section, SimpleTable, formatMac, plural } from "../../kit";
import { toOptions } from "../fields";
import { FIELDS, IGNORE, type Report, withoutFlags } from "./importing";
import { modelLabel } from "./models";

type Column = Schemas["ImportColumnView"];

const SHOWN_ROWS = 20;

interface MappingProps {
  columns: Column[];
  chosen?: Record<string, string>;
  onChange: (chosen: Record<string, string>) => void;
}

export function ColumnMapping({ columns, chosen = {}, onChange }: MappingProps) {
  const fieldOf = ({ number, field }: Column) => chosen[number] ?? field ?? IGNORE;
  // A field has one column, so the column that had it is skipped.
  const choose = (number: number, field: string) => {
    const others = columns.map((column) => [column.number, fieldOf(column) === field ? IGNORE : fieldOf(column)]);
    onChange({ ...Object.fromEntries(others), [number]: field });
  };
  const picker = (column: Column) => (
    <NativeSelect
      aria-label={`Import ${column.header || `column ${column.number}`} as`}
      data={toOptions({ [IGNORE]: "Skip this column", ...FIELDS })}
      value={fieldOf(column)}
      onChange={(event) => choose(column.number, event.currentTarget.value)}
    />
  );
  return (
    <Section title="Columns">
      <SimpleTable
        label="Columns"
        rows={columns}
        rowKey={({ number }) => number}
        columns={[
          { header: "Column", cell: ({ number, header }) => header || `Column ${number}` },
          { header: "First value", cell: ({ first_value }) => first_value },
          { header: "Import as", cell: picker },
        ]}
      />
    </Section>
  );
}

export function ImportPreview({ report: { rows, devices = [], notes = [] } }: { report: Report }) {
  const shown = rows > SHOWN_ROWS ? ` The first ${SHOWN_ROWS} are shown.` : "";
  return (
    <Section title="Preview" description={`The import adds or updates ${plural(rows, "phone")}.${shown}`}>
      {notes.length > 0 && (
        <List size="sm">
          {notes.map((note) => (
            <List.Item key={note}>{errorText(withoutFlags(note))}</List.Item>
          ))}
        </List>
      )}
      <SimpleTable
        label="Phones to import"
        rows={devices.slice(0, SHOWN_ROWS)}
        rowKey={({ mac }) => mac}
        columns={[
          { header: "MAC address", cell: ({ mac }) => formatMac(mac) },
          { header: "Model", cell: ({ vendor, model }) => modelLabel(vendor, model) },
          { header: "Extension", cell: ({ extension }) => extension ?? "In stock" },
        ]}
      />
    </Section>
  );
}
