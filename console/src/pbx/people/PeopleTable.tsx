import { List, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { type Schemas } from "../../api";
import { t } from "../../i18n";
import { ImportNote } from "../../i18n/ServerText";
import { CopyButton, SimpleTable, StatusBadge, formatMac, formatPhone } from "../../kit";
import { NameOf } from "../../kit/names";
import { modelLabel } from "../phones/models";

type Person = Schemas["AddedPersonView"];

function DeskPhone({ person: { mac, phone } }: { person: Person }): ReactNode {
  const [vendor, model] = phone?.split(" ") ?? [];
  return (
    <>
      {modelLabel(vendor, model)}
      <Text size="xs" c="dimmed">
        {formatMac(mac ?? "")}
      </Text>
    </>
  );
}

function Status({ person }: { person: Person }): ReactNode {
  const {
    name,
    new_extension,
    note_messages: notes = [],
    mailed,
    mail_error_message: mail_error,
    retrying,
    link,
  } = person;
  return (
    <>
      {!new_extension && <StatusBadge tone="info">{t("Existing extension")}</StatusBadge>}
      {mailed && <StatusBadge tone="good">{t("Welcome e-mail sent")}</StatusBadge>}
      {mail_error && <StatusBadge tone="warning">{t("No e-mail was sent")}</StatusBadge>}
      {retrying && <StatusBadge tone="info">{t("Tandem is trying again")}</StatusBadge>}
      {[...notes, ...(mail_error ? [mail_error] : [])].map((note) => (
        <Text key={note.text} size="xs" c="dimmed">
          <ImportNote note={note} />
        </Text>
      ))}
      {link && <CopyButton value={link} label={t("Copy the invitation link of {name}", { name })} />}
    </>
  );
}

/** The people of an import, before or after it. */
export function PeopleTable({ report }: { report: Schemas["PeopleImportView"] }): ReactNode {
  const { people, note_messages: notes = [] } = report;
  return (
    <>
      {notes.length > 0 && (
        <List size="sm">
          {notes.map((note) => (
            <List.Item key={note.text}>
              <ImportNote note={note} />
            </List.Item>
          ))}
        </List>
      )}
      <SimpleTable
        label={t("People")}
        rows={people}
        rowKey={({ extension }) => extension}
        columns={[
          { header: t("Extension"), cell: ({ extension }) => extension },
          { header: t("Name"), cell: ({ name }) => name },
          { header: t("E-mail address"), cell: ({ email }) => email },
          { header: t("Desk phone"), secondary: true, cell: (person) => person.mac && <DeskPhone person={person} /> },
          { header: t("Direct number"), secondary: true, cell: ({ did }) => did && formatPhone(did) },
          {
            header: t("Location"),
            secondary: true,
            cell: ({ location }) => location && <NameOf kind="location" name={location} />,
          },
          { header: t("Status"), cell: (person) => <Status person={person} /> },
        ]}
      />
    </>
  );
}
