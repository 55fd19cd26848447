// The parts of a mapping that concern the whole file.

import { Accordion, Select, Stack, TagsInput, TextInput } from "@mantine/core";
import { t } from "../../i18n";
import { FieldRow } from "../../kit";
import { CHOICES, IGNORE, type Pair, type SheetColumn, TEXTS, refersTo, valueOf, withOption } from "./mapping";

interface Props {
  pairs: Pair[];
  columns: SheetColumn[];
  onChange: (pairs: Pair[]) => void;
}

export function ReadingOptions({ pairs, columns, onChange }: Props) {
  const skipsLine = (pair: Pair) => pair[0] === IGNORE && !columns.some((column) => refersTo(pair, column));
  const skipLines = (lines: string[]) =>
    onChange([...pairs.filter((pair) => !skipsLine(pair)), ...lines.map((line): Pair => [IGNORE, line])]);
  return (
    <Accordion variant="contained">
      <Accordion.Item value="options">
        <Accordion.Control fz="sm">{t("Reading options")}</Accordion.Control>
        <Accordion.Panel>
          <Stack>
            <FieldRow>
              {Object.entries(CHOICES).map(([name, { label, values }]) => (
                <Select
                  key={name}
                  label={label}
                  placeholder={t("Automatic")}
                  clearable
                  data={Object.entries(values).map(([value, label]) => ({ value, label }))}
                  value={valueOf(pairs, name) ?? null}
                  onChange={(value) => onChange(withOption(pairs, name, value))}
                />
              ))}
              {Object.entries(TEXTS).map(([name, { label, example }]) => (
                // Each change uploads the file again, so a text counts when the user leaves its field.
                <TextInput
                  key={`${name}=${valueOf(pairs, name)}`}
                  label={label}
                  placeholder={t("For example {example}", { example })}
                  defaultValue={valueOf(pairs, name)}
                  onKeyDown={(event) => event.key === "Enter" && event.currentTarget.blur()}
                  onBlur={(event) => onChange(withOption(pairs, name, event.currentTarget.value.trim()))}
                />
              ))}
            </FieldRow>
            <TagsInput
              label={t("Skipped text")}
              description={t("Text outside the table that does not apply, such as “line 3” or “Cover”.")}
              value={pairs.filter(skipsLine).map(([, line]) => line)}
              onChange={skipLines}
            />
          </Stack>
        </Accordion.Panel>
      </Accordion.Item>
    </Accordion>
  );
}
