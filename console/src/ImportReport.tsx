// How an import understood a file: its columns, and what it left out.

import { List, Table } from "@mantine/core";

/** The file types that the table reader accepts. */
export const TABLE_FILES = ".csv,.tsv,.txt,.xlsx,.xlsm,.zip,text/csv";

export interface Report {
  columns: { number: number; header: string; field: string | null; first_value: string }[];
  notes: string[];
}

/** A refusal, with its mappings as the field "Column mapping" takes them rather than as command-line flags. */
export function withoutFlags(text: string): string {
  return text.replace(/(=(?:"[^"]*"|\S+)) --map /g, "$1,").replace(/--map /g, "the column mapping ");
}

export function ImportReport({ report }: { report: Report }) {
  return (
    <>
      <Table.ScrollContainer minWidth={400} mah={320}>
        <Table striped>
          <Table.Thead>
            <Table.Tr>
              <Table.Th>column</Table.Th>
              <Table.Th>header</Table.Th>
              <Table.Th>read as</Table.Th>
              <Table.Th>first value</Table.Th>
            </Table.Tr>
          </Table.Thead>
          <Table.Tbody>
            {report.columns.map(({ number, header, field, first_value }) => (
              <Table.Tr key={number}>
                <Table.Td>{number}</Table.Td>
                <Table.Td>{header}</Table.Td>
                <Table.Td>{field ?? "(not read)"}</Table.Td>
                <Table.Td>{first_value}</Table.Td>
              </Table.Tr>
            ))}
          </Table.Tbody>
        </Table>
      </Table.ScrollContainer>
      <List size="sm">
        {report.notes.map((note) => (
          <List.Item key={note}>{note}</List.Item>
        ))}
      </List>
    </>
  );
}
