import { Checkbox, FileInput, NumberInput, Select, SimpleGrid, TagsInput, TextInput } from "@mantine/core";
import type { Message } from "../../api";
import { answersOf, withoutAdvice } from "../../i18n/server/answers";
import { Picker, Section } from "../../kit";
import { CHOICES, valueOf, withOption } from "../import/mapping";
import type { Bill, Direction } from "./comparison";

const GRID = { base: 1, sm: 2, lg: 4 };

const DIRECTIONS: { value: Direction; label: string }[] = [
  { value: "outbound", label: "Outbound" },
  { value: "inbound", label: "Inbound" },
  { value: "both", label: "Outbound and inbound" },
];

/** The console's names for the fields of a mapping. */
export const FIELDS: Record<string, string> = {
  to: "Called number",
  start: "Start or answer time",
  date: "Date",
  end: "End time",
  zone: "Time zone of each call",
  seconds: "Seconds",
  minutes: "Minutes",
  milliseconds: "Milliseconds",
  price: "Price",
  currency: "Currency",
  status: "Call status",
  direction: "Direction",
  call_id: "SIP Call-ID",
};

const OPTIONS = [
  { name: "country", label: "Calling code of national numbers", example: "44" },
  { name: "strip", label: "Tech prefix", example: "99#" },
  { name: "sheet", label: "Worksheet", example: "Calls" },
  { name: "file", label: "File in the archive", example: "calls.csv" },
];

/** The options that can have several values. */
const LISTS = [
  { name: "ignore", label: "Columns to ignore", example: "Tax" },
  { name: "skip", label: "Rows to leave out", example: "Type:SMS" },
  { name: "answered", label: "Statuses of answered calls", example: "Done" },
  { name: "unanswered", label: "Statuses of unanswered calls", example: "Lost" },
  { name: "inbound", label: "Words for inbound calls", example: "Rx" },
  { name: "outbound", label: "Words for outbound calls", example: "Tx" },
];

interface Props {
  bill: Bill;
  onChange: (changes: Partial<Bill>) => void;
}

export function BillForm({ bill, onChange }: Props) {
  const time = (name: "since" | "until", label: string, description: string) => (
    <TextInput
      type="datetime-local"
      label={label}
      description={description}
      value={bill[name]}
      onChange={(event) => onChange({ [name]: event.currentTarget.value })}
    />
  );
  return (
    <Section title="The carrier's CDRs" description="CSV, XLSX or ZIP, up to 256 MiB. Tandem does not keep the file.">
      <SimpleGrid cols={{ base: 1, sm: 2, lg: 3 }}>
        <FileInput
          label="CDR file"
          placeholder="Choose file"
          accept=".csv,.tsv,.txt,.xlsx,.xlsm,.zip,text/csv"
          clearable
          clearButtonProps={{ "aria-label": "Remove the file" }}
          value={bill.file}
          onChange={(file) => onChange({ file })}
        />
        <Select
          label="Calls in the file"
          allowDeselect={false}
          data={DIRECTIONS}
          value={bill.direction}
          onChange={(next) => onChange({ direction: (next ?? "outbound") as Direction })}
        />
        <Picker
          kind="timeZone"
          label="Time zone of the file"
          value={bill.timezone}
          onChange={(next) => onChange({ timezone: next ?? "UTC" })}
        />
        {time("since", "Start of the period", "In your time zone. If empty, the file's first call.")}
        {time("until", "End of the period", "In your time zone. If empty, the file's last call.")}
        <NumberInput
          label="Tolerance"
          description="The seconds by which a call may differ."
          min={0}
          allowDecimal={false}
          allowNegative={false}
          value={bill.tolerance}
          onChange={(next) => onChange({ tolerance: Number(next) })}
        />
      </SimpleGrid>
    </Section>
  );
}

export function ColumnsForm({ bill: { pairs, savesMap }, onChange }: Props) {
  const set = (name: string, value: string | null) => onChange({ pairs: withOption(pairs, name, value) });
  const text = (name: string, label: string, placeholder: string) => (
    <TextInput
      key={name}
      label={label}
      placeholder={placeholder}
      value={valueOf(pairs, name) ?? ""}
      onChange={(event) => set(name, event.currentTarget.value)}
    />
  );
  const list = ({ name, label, example }: (typeof LISTS)[number]) => (
    <TagsInput
      key={name}
      label={label}
      placeholder={example}
      splitChars={[]}
      value={pairs.flatMap((pair) => (pair[0] === name ? pair[1] : []))}
      onChange={(all) => onChange({ pairs: withOption(pairs, name, null).concat(all.map((one) => [name, one])) })}
    />
  );
  const choice = (name: string, label: string, values: Record<string, string>) => (
    <Select
      label={label}
      placeholder="Detect automatically"
      clearable
      data={Object.entries(values).map(([value, title]) => ({ value, label: title }))}
      value={valueOf(pairs, name) ?? null}
      onChange={(next) => set(name, next)}
    />
  );
  return (
    <Section title="Columns" description="Tandem finds them by itself. To choose one, enter its header or number.">
      <SimpleGrid cols={GRID}>
        {Object.entries(FIELDS).map(([name, label]) => text(name, label, "Detect automatically"))}
        {OPTIONS.map(({ name, label, example }) => text(name, label, example))}
        {choice("dates", "Date order", CHOICES.dates?.values ?? {})}
        {choice("unit", "Unit of amounts", CHOICES.unit?.values ?? {})}
        {choice("decimal", "Decimal mark", { point: "Point, as in 1.5", comma: "Comma, as in 1,5" })}
        {LISTS.map(list)}
      </SimpleGrid>
      <Checkbox
        label="Remember these settings for the trunk's later files"
        checked={savesMap}
        onChange={(event) => onChange({ savesMap: event.currentTarget.checked })}
      />
    </Section>
  );
}

const ADVICE: Record<string, string> = {
  ...FIELDS,
  ...Object.fromEntries([...OPTIONS, ...LISTS].map(({ name, label }) => [name, label])),
  dates: "Date order",
  unit: "Unit of amounts",
  decimal: "Decimal mark",
};

/** A server's message as a sentence, with the form's labels in place of command-line flags. */
export function inWords(message: Message): string {
  const text = withoutAdvice(message);
  const answers = message.code === "proposed_mapping" ? [] : answersOf(message);
  const labels = new Set(answers.flatMap((settings) => settings.flatMap(([name]) => ADVICE[name] ?? [])));
  const advice = [...labels].map((label) => `the setting “${label}”`).join(" or ");
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.${advice && ` Use ${advice}.`}`;
}
