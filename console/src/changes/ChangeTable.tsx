import { Anchor, Button } from "@mantine/core";
import { FileClock } from "lucide-react";
import { useState } from "react";
import { StartTime } from "../calls/display";
import { t } from "../i18n";
import { DataTable } from "../kit";
import type { HistoryOf } from "../kit/HistorySection";
import { useNames } from "../kit/names";
import { ChangeDialog } from "./ChangeDialog";
import { Fields } from "./Fields";
import { useChangeRoutes, useMayUndo } from "./queries";
import { type Change, authorText } from "./wording";

const FIELDS_IN_ROW = 4;

/** The changes of one resource, or else all of the page's tenant or of the cluster. */
export default function ChangeTable({ of, pageSize = 25 }: { of?: HistoryOf; pageSize?: number }) {
  const [{ list }, mayUndo, names] = [useChangeRoutes(), useMayUndo(), useNames()];
  const [opened, open] = useState<number>();
  const summary = ({ id, fields, truncated }: Change) => (
    <>
      <Fields fields={fields.slice(0, FIELDS_IN_ROW)} names={names} isOneItem={Boolean(of)} lineClamp={3} />
      {(truncated || fields.length > FIELDS_IN_ROW) && (
        <Anchor component="button" type="button" size="sm" onClick={() => open(id)}>
          {t("Show all changes")}
        </Anchor>
      )}
    </>
  );
  const button = (change: Change) => (
    <Button size="xs" variant="default" onClick={() => open(change.id)}>
      {mayUndo(change) ? t("Undo") : t("Details")}
    </Button>
  );
  return (
    <>
      <DataTable
        list={list}
        id={of && "changes"}
        label={t("Changes")}
        query={{ ...of }}
        search={!of && t("Name, value or author")}
        csv={false}
        pageSize={pageSize}
        rowKey={({ id }) => id}
        columns={[
          { header: t("Time"), cell: ({ at }) => <StartTime at={at} /> },
          { header: t("Changed by"), cell: ({ principal }) => authorText(principal) },
          { header: t("Changes"), cell: summary },
          { header: "", cell: button },
        ]}
        empty={{ icon: FileClock, title: t("No changes are recorded") }}
      />
      {opened !== undefined && <ChangeDialog id={opened} onClose={() => open(undefined)} />}
    </>
  );
}
