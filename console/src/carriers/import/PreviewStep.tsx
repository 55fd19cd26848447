import { Alert, List, Pagination, Text } from "@mantine/core";
import { Info, TriangleAlert } from "lucide-react";
import { useState } from "react";
import { Section, SimpleTable, Stat, StatGrid, formatDateTime, formatNumber, plural } from "../../kit";
import { type Rate, describeRate, keyOf } from "../decks/rates";
import { destinationOf } from "../destination";
import { inWords, scheduledVersionIn } from "./messages";
import { ScheduledVersions } from "./ScheduledVersions";
import type { ImportJob, Preview } from "./useImport";

const PAGE_SIZE = 15;

const prefixes = (count: number) => plural(count, "prefix", "prefixes");

type Change = Preview["changes"][number];

const countChanges = (preview: Preview) => preview.new + preview.ending + preview.dearer + preview.cheaper;

/** Whether the sheet lacks the prefix, so that a shorter one prices its numbers. */
const fallsBack = ({ prefix, after }: Change) => !!after && after.prefix !== prefix;

const destination = ({ prefix, before, after }: Change) =>
  [after, before].find((rate) => rate?.prefix === prefix)?.name ?? destinationOf(prefix);

function describeChange({ prefix, before, after }: Change): string {
  if (!after) return "Removed, no longer callable";
  if (after.prefix !== prefix) return `Removed, falls back to ${after.prefix}`;
  if (after.barred) return "Barred";
  if (!before) return "Added";
  return before.prefix === prefix ? "New price" : `Added, was priced by ${before.prefix}`;
}

function describeIgnored(headers: string[]): string {
  const names = headers.map((header) => `“${header}”`).join(", ");
  const subject = headers.length === 1 ? `The column ${names} is` : `The columns ${names} are`;
  return `${subject} not imported.`;
}

function Changes({ preview, currency }: { preview: Preview; currency?: string }) {
  const [page, setPage] = useState(1);
  const { changes } = preview;
  const all = countChanges(preview);
  const price = (rate?: Rate | null) => (rate ? describeRate(rate, currency) : "No rate");
  const partial = `The first ${formatNumber(changes.length)} of ${plural(all, "change")}.`;
  return (
    <Section
      title="Changes"
      description={all > changes.length ? partial : "Only prefixes whose price changes are listed."}
    >
      <SimpleTable
        label="Changes"
        rows={changes.slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE)}
        rowKey={({ prefix, before, after }) => [prefix, before && keyOf(before), after && keyOf(after)].join("/")}
        columns={[
          { header: "Prefix", cell: ({ prefix }) => prefix },
          { header: "Destination", secondary: true, cell: destination },
          { header: "Change", cell: describeChange },
          { header: "Before", cell: ({ before }) => price(before) },
          { header: "After", cell: ({ after }) => price(after) },
        ]}
        empty={{ title: "No prices change", description: "Every number costs the same as before." }}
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
  const { rows, ending, dearer, later = [], notes = [], changes, unread_columns: ignored } = preview;
  const fallbacks = changes.filter(fallsBack).length;
  const atLeast = countChanges(preview) > changes.length ? "at least " : "";
  const versions = later.map(
    ({ since, rows, changed }) =>
      `A further version takes effect on ${formatDateTime(since)}: ${prefixes(rows)}, ${changed} changed.`,
  );
  const remarks = [...versions, ...notes.filter((note) => !scheduledVersionIn(note)).map(inWords)];
  if (ignored.length > 0) remarks.push(describeIgnored(ignored));
  return (
    <>
      <Text size="sm">
        {job.upload?.file.name} has {prefixes(rows)}, effective from {formatDateTime(preview.since)}. The sheet replaces
        all of the deck's own rates. Prices are compared for a three-minute call.
      </Text>
      <ScheduledVersions deck={job.deck} notes={notes} />
      <StatGrid>
        <Stat label="Newly callable" value={formatNumber(preview.new)} />
        <Stat label="Price increases" value={formatNumber(dearer)} tone={dearer ? "warning" : undefined} />
        <Stat label="Price decreases" value={formatNumber(preview.cheaper)} />
        <Stat label="No longer callable" value={formatNumber(ending)} tone={ending ? "bad" : undefined} />
      </StatGrid>
      {ending > 0 && (
        <Alert color="yellow" icon={<TriangleAlert size={18} />}>
          The import removes or bars {prefixes(ending)}. No shorter prefix in the sheet prices those numbers.
        </Alert>
      )}
      {fallbacks > 0 && (
        <Alert color="yellow" icon={<TriangleAlert size={18} />}>
          The import removes {atLeast}
          {prefixes(fallbacks)} whose numbers fall back to the price of a shorter prefix. The totals count each as a
          price increase or decrease.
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
