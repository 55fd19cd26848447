import { Alert, List, Pagination, Text } from "@mantine/core";
import { Info, TriangleAlert } from "lucide-react";
import { useState } from "react";
import { Section, SimpleTable, Stat, StatGrid, formatDateTime, formatNumber, plural } from "../../kit";
import { type Rate, describeRate } from "../decks/rates";
import { destinationOf } from "../destination";
import { inWords } from "./messages";
import type { ImportJob, Preview } from "./useImport";

const PAGE_SIZE = 15;

const prefixes = (count: number) => plural(count, "prefix", "prefixes");

function Changes({ preview, currency }: { preview: Preview; currency?: string }) {
  const [page, setPage] = useState(1);
  const { changes } = preview;
  const all = preview.new + preview.ending + preview.dearer + preview.cheaper;
  const price = (rate?: Rate | null) => (rate ? describeRate(rate, currency) : "No rate");
  const partial = `The first ${formatNumber(changes.length)} of ${plural(all, "change")}.`;
  return (
    <Section title="Changes" description={all > changes.length && partial}>
      <SimpleTable
        label="Changes"
        rows={changes.slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE)}
        rowKey={({ prefix }) => prefix}
        columns={[
          { header: "Prefix", cell: ({ prefix }) => prefix },
          { header: "Destination", secondary: true, cell: ({ prefix }) => destinationOf(prefix) },
          { header: "Before", cell: ({ before }) => price(before) },
          { header: "After", cell: ({ after }) => price(after) },
        ]}
        empty={{ title: "No prices change", description: "The sheet has the same rates as the deck." }}
      />
      {changes.length > PAGE_SIZE && (
        <Pagination
          size="sm"
          total={Math.ceil(changes.length / PAGE_SIZE)}
          value={page}
          onChange={setPage}
          getControlProps={(control) => ({ "aria-label": `${control} page` })}
        />
      )}
    </Section>
  );
}

export function PreviewStep({ preview, job, currency }: { preview: Preview; job: ImportJob; currency?: string }) {
  const { rows, ending, dearer, later = [], notes = [] } = preview;
  const versions = later.map(
    ({ since, rows, changed }) =>
      `A further version takes effect on ${formatDateTime(since)}: ${prefixes(rows)}, ${changed} changed.`,
  );
  const remarks = [...versions, ...notes.map(inWords)];
  return (
    <>
      <Text size="sm">
        {job.upload?.file.name} has {prefixes(rows)}, effective from {formatDateTime(preview.since)}. The sheet replaces
        all of the deck's own rates. Prices are compared for a three-minute call.
      </Text>
      <StatGrid>
        <Stat label="New" value={formatNumber(preview.new)} />
        <Stat label="Price increases" value={formatNumber(dearer)} tone={dearer ? "warning" : undefined} />
        <Stat label="Price decreases" value={formatNumber(preview.cheaper)} />
        <Stat label="Removed" value={formatNumber(ending)} tone={ending ? "bad" : undefined} />
      </StatGrid>
      {ending > 0 && (
        <Alert color="yellow" icon={<TriangleAlert size={18} />}>
          The import removes {prefixes(ending)}. Those numbers cannot be called unless a shorter prefix prices them.
        </Alert>
      )}
      {remarks.length > 0 && (
        <Alert role="note" icon={<Info size={18} />} title="Notes on this sheet">
          <List size="sm">
            {remarks.map((remark) => (
              <List.Item key={remark}>{remark}</List.Item>
            ))}
          </List>
        </Alert>
      )}
      <Changes preview={preview} currency={currency} />
    </>
  );
}
