import { Alert, List, Pagination, Text } from "@mantine/core";
import { Info, TriangleAlert } from "lucide-react";
import { useState } from "react";
import { useSession } from "../../api";
import { Effect, Losses } from "../../effect/Effect";
import { t } from "../../i18n";
import { Section, SimpleTable, Stat, StatGrid, formatDateTime, formatNumber } from "../../kit";
import { type Rate, describeRate, keyOf } from "../decks/rates";
import { destinationOf } from "../destination";
import { inWords, scheduledVersionIn } from "./messages";
import { ScheduledVersions } from "./ScheduledVersions";
import type { ImportJob, Preview } from "./useImport";

const PAGE_SIZE = 15;

const prefixes = (count: number) => t("{count, plural, one {# prefix} other {# prefixes}}", { count });

type Change = Preview["changes"][number];

const countChanges = (preview: Preview) => preview.new + preview.ending + preview.dearer + preview.cheaper;

/** Whether the sheet lacks the prefix, so that a shorter one prices its numbers. */
const fallsBack = ({ prefix, after }: Change) => !!after && after.prefix !== prefix;

const destination = ({ prefix, before, after }: Change) =>
  [after, before].find((rate) => rate?.prefix === prefix)?.name ?? destinationOf(prefix);

function describeChange({ prefix, before, after }: Change): string {
  if (!after) return t("Removed, no longer callable");
  if (after.prefix !== prefix) return t("Removed, falls back to {prefix}", { prefix: after.prefix });
  if (after.barred) return t("Barred");
  if (!before) return t("Added");
  return before.prefix === prefix ? t("New price") : t("Added, was priced by {prefix}", { prefix: before.prefix });
}

function describeIgnored(headers: string[]): string {
  const names = headers.map((header) => `“${header}”`).join(", ");
  const subject =
    headers.length === 1 ? t("The column {names} is", { names }) : t("The columns {names} are", { names });
  return t("{subject} not imported.", { subject });
}

function Changes({ preview, currency }: { preview: Preview; currency?: string }) {
  const [page, setPage] = useState(1);
  const { changes } = preview;
  const all = countChanges(preview);
  const price = (rate?: Rate | null) => (rate ? describeRate(rate, currency) : t("No rate"));
  const partial = t("The first {count} of {count2, plural, one {# change} other {# changes}}.", {
    count: formatNumber(changes.length),
    count2: all,
  });
  return (
    <Section
      title={t("Changes")}
      description={all > changes.length ? partial : t("Only prefixes whose price changes are listed.")}
    >
      <SimpleTable
        label={t("Changes")}
        rows={changes.slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE)}
        rowKey={({ prefix, before, after }) => [prefix, before && keyOf(before), after && keyOf(after)].join("/")}
        columns={[
          { header: t("Prefix"), cell: ({ prefix }) => prefix },
          { header: t("Destination"), secondary: true, cell: destination },
          { header: t("Change|noun"), cell: describeChange },
          { header: t("Before"), cell: ({ before }) => price(before) },
          { header: t("After"), cell: ({ after }) => price(after) },
        ]}
        empty={{ title: t("No prices change"), description: t("Every number costs the same as before.") }}
      />
      {changes.length > PAGE_SIZE && (
        <Pagination
          size="sm"
          total={Math.ceil(changes.length / PAGE_SIZE)}
          value={page}
          onChange={setPage}
          getControlProps={(control) => ({ "aria-label": control === "next" ? t("Next page") : t("Previous page") })}
        />
      )}
    </Section>
  );
}

export function PreviewStep({ preview, job, currency }: { preview: Preview; job: ImportJob; currency?: string }) {
  const { rows, ending, dearer, later = [], note_messages: notes = [], changes, unread_columns: ignored } = preview;
  const getsLosses = useSession().role === "operator" && Boolean(preview.impact);
  const fallbacks = changes.filter(fallsBack).length;
  const atLeast = countChanges(preview) > changes.length ? `${t("at least")} ` : "";
  const versions = later.map(({ since, rows, changed }) =>
    t("A further version takes effect on {since}: {rows}, {changed} changed.", {
      since: formatDateTime(since),
      rows: prefixes(rows),
      changed,
    }),
  );
  const remarks = [...versions, ...notes.filter((note) => !scheduledVersionIn(note)).map(inWords)];
  if (ignored.length > 0) remarks.push(describeIgnored(ignored));
  return (
    <>
      <Text size="sm">
        {t(
          "{name} has {rows}, effective from {since}. The sheet replaces all of the deck's own rates. Prices " +
            "are compared for a three-minute call.",
          { name: job.upload?.file.name, rows: prefixes(rows), since: formatDateTime(preview.since) },
        )}
      </Text>
      <ScheduledVersions deck={job.deck} notes={notes} />
      <Effect impact={preview.impact} />
      <Losses impact={preview.impact} />
      {!getsLosses && (
        <Text size="sm">{t("Calls to other destinations can stop too, if they would be sold below cost.")}</Text>
      )}
      <StatGrid>
        <Stat label={t("Newly priced")} value={formatNumber(preview.new)} />
        <Stat label={t("Price increases")} value={formatNumber(dearer)} tone={dearer ? "warning" : undefined} />
        <Stat label={t("Price decreases")} value={formatNumber(preview.cheaper)} />
        <Stat label={t("Removed or barred")} value={formatNumber(ending)} tone={ending ? "bad" : undefined} />
      </StatGrid>
      {ending > 0 && (
        <Alert color="yellow" icon={<TriangleAlert size={18} />}>
          {t("The import removes or bars {ending}. No shorter prefix in the sheet prices those numbers.", {
            ending: prefixes(ending),
          })}
        </Alert>
      )}
      {fallbacks > 0 && (
        <Alert color="yellow" icon={<TriangleAlert size={18} />}>
          {t(
            "The import removes {atLeast}{fallbacks} whose numbers fall back to the price of a shorter prefix. " +
              "The totals count each as a price increase or decrease.",
            { atLeast, fallbacks: prefixes(fallbacks) },
          )}
        </Alert>
      )}
      {remarks.length > 0 && (
        <Alert role="note" icon={<Info size={18} />} title={t("Notes on this sheet")}>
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
