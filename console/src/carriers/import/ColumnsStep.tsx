import { Alert, Button, Checkbox, Group, Select, Stack } from "@mantine/core";
import { CircleAlert } from "lucide-react";
import type { Message } from "../../api";
import { t } from "../../i18n";
import { Section, SimpleTable } from "../../kit";
import { FIELDS, IGNORE, type Pair, type SheetColumn, refersTo, withColumn, withPair } from "./mapping";
import { fixesOf, inWords, isProposal } from "./messages";
import { ReadingOptions } from "./ReadingOptions";
import type { ImportJob, Reading } from "./useImport";

const OPTIONS = Object.entries({ [IGNORE]: t("Skip this column"), ...FIELDS }).map(([value, label]) => ({
  value,
  label,
}));

const titleOf = ({ header, number }: SheetColumn) => header || t("Column {number}", { number });

function Problems({ problems, onFix }: { problems: Message[]; onFix: (pairs: Pair[]) => void }) {
  const title = t("{count, plural, one {# problem prevents} other {# problems prevent}} the import", {
    count: problems.filter((problem) => !isProposal(problem)).length,
  });
  return (
    <Alert color="red" icon={<CircleAlert size={18} />} title={title}>
      <Stack gap="sm">
        {problems.map((problem) => (
          <div key={problem.text}>
            {inWords(problem)}
            <Group gap="xs" mt={4}>
              {fixesOf(problem).map(({ label, pairs }) => (
                <Button key={label} size="xs" variant="default" onClick={() => onFix(pairs)}>
                  {label}
                </Button>
              ))}
            </Group>
          </div>
        ))}
      </Stack>
    </Alert>
  );
}

interface Props {
  job: ImportJob;
  reading: Reading;
  onChange: (changes: Partial<ImportJob>) => void;
}

export function ColumnsStep({ job: { pairs, savesMapping }, reading: { columns, problems }, onChange }: Props) {
  const setPairs = (next: Pair[]) => onChange({ pairs: next });
  const picker = (column: SheetColumn) => {
    const chosen = pairs.find((pair) => refersTo(pair, column))?.[0];
    return (
      <Select
        aria-label={t("Read {column} as", { column: titleOf(column) })}
        placeholder={column.field === undefined ? t("Detect automatically") : t("Not used")}
        data={OPTIONS}
        searchable
        clearable={chosen !== undefined}
        value={chosen ?? column.field ?? null}
        onChange={(field) => setPairs(withColumn(pairs, columns, column, field))}
      />
    );
  };
  const reset = (
    <Button size="xs" variant="default" onClick={() => setPairs([])}>
      {t("Reset mapping")}
    </Button>
  );
  return (
    <>
      {problems.length > 0 && <Problems problems={problems} onFix={(fix) => setPairs(fix.reduce(withPair, pairs))} />}
      <Section
        title={t("Columns")}
        description={t("Tandem recognises the usual headers. A sheet needs a prefix and a price.")}
        actions={pairs.length > 0 && reset}
      >
        {columns.length > 0 && (
          <SimpleTable
            label={t("Columns")}
            rows={columns}
            rowKey={({ number }) => number}
            columns={[
              { header: t("Column"), cell: titleOf },
              columns.some((column) => column.first_value) && { header: t("First value"), cell: (c) => c.first_value },
              { header: t("Read as"), cell: picker },
            ]}
          />
        )}
        <ReadingOptions pairs={pairs} columns={columns} onChange={setPairs} />
        <Checkbox
          label={t("Remember this mapping for the next import")}
          checked={savesMapping}
          onChange={(event) => onChange({ savesMapping: event.currentTarget.checked })}
        />
      </Section>
    </>
  );
}
