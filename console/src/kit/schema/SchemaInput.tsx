// Inputs that follow from an OpenAPI schema.

import { MultiSelect, NumberInput, PasswordInput, Select, Switch, TagsInput, TextInput } from "@mantine/core";
import { DurationInput } from "../form/DurationInput";
import { HoursInput } from "../form/HoursInput";
import { humanize } from "../format";
import { ListInput, MapInput, ObjectInput, VariantInput } from "./containers";
import { type JsonSchema, type OpenApi, choicesOf, plainText, resolve, typeOf } from "./openapi";

export interface SchemaInputProps {
  document: OpenApi;
  schema: JsonSchema;
  label: string;
  error?: string;
  value: unknown;
  onChange: (value: unknown) => void;
}

const toOptions = (choices: string[]) => choices.map((value) => ({ value, label: humanize(value) }));

/** The document has no formats for durations and weekly hours, so their examples identify them. */
const hasExample = (schema: JsonSchema, pattern: RegExp) =>
  [schema.default, ...(schema.examples ?? [])].flat().some((one) => typeof one === "string" && pattern.test(one));

function ArrayInput(props: SchemaInputProps) {
  const { document, schema, label, error, onChange } = props;
  const item = resolve(document, schema.items);
  const choices = choicesOf(item);
  const value = (props.value ?? []) as string[];
  const common = { label, error, description: plainText(schema.description), value, onChange };
  if (choices) return <MultiSelect {...common} data={toOptions(choices)} />;
  if (hasExample(schema, /^Mon-Fri \d/)) return <HoursInput {...common} description={undefined} />;
  return typeOf(item) === "string" ? <TagsInput {...common} /> : <ListInput {...props} />;
}

function StringInput({ schema, label, error, value, onChange }: SchemaInputProps) {
  const common = { label, error, description: plainText(schema.description), value: String(value ?? "") };
  if (hasExample(schema, /^(\d+(ms|[smhd]))+$/)) return <DurationInput {...common} onChange={onChange} />;
  const Input = schema.writeOnly ? PasswordInput : TextInput;
  return (
    <Input
      {...common}
      autoComplete={schema.writeOnly ? "new-password" : "off"}
      placeholder={typeof schema.default === "string" ? schema.default : undefined}
      onChange={(event) => onChange(event.currentTarget.value || undefined)}
    />
  );
}

export function SchemaInput(unresolved: SchemaInputProps) {
  const props = { ...unresolved, schema: resolve(unresolved.document, unresolved.schema) };
  const { schema, label, error, onChange } = props;
  const value = props.value ?? schema.default;
  const common = { label, error, description: plainText(schema.description) };
  const choices = choicesOf(schema);
  if (choices) {
    const select = { data: toOptions(choices), value: (value as string) ?? null, clearable: !schema.default };
    return <Select {...common} {...select} onChange={(next) => onChange(next ?? undefined)} />;
  }
  if (schema.oneOf) return <VariantInput {...props} />;
  switch (typeOf(schema)) {
    case "boolean":
      return (
        <Switch {...common} checked={value === true} onChange={(event) => onChange(event.currentTarget.checked)} />
      );
    case "integer":
    case "number":
      return (
        <NumberInput
          {...common}
          allowDecimal={typeOf(schema) === "number"}
          placeholder={String(schema.default ?? "")}
          value={(props.value as number) ?? ""}
          onChange={(next) => onChange(next === "" || Number.isNaN(Number(next)) ? undefined : Number(next))}
        />
      );
    case "array":
      return <ArrayInput {...props} />;
    case "object":
      return schema.properties ? <ObjectInput {...props} /> : <MapInput {...props} />;
    default:
      return <StringInput {...props} />;
  }
}
