// Inputs for the schemas that contain other schemas: objects, lists, maps and choices between shapes.

import { ActionIcon, Box, Button, Fieldset, Group, Input, Select, Stack, Switch, TextInput } from "@mantine/core";
import { Plus, Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { t } from "../../i18n";
import { isObject } from "../form/paths";
import { humanize } from "../format";
import { type JsonSchema, plainText, resolve, typeOf } from "./openapi";
import { SchemaInput, type SchemaInputProps } from "./SchemaInput";

const EMPTY: Record<string, unknown> = { object: {}, array: [], string: "", boolean: false, integer: 0, number: 0 };
const emptyValue = (schema: JsonSchema) => schema.enum?.[0] ?? EMPTY[typeOf(schema) ?? "string"];

function Frame({ label, schema, error, children }: SchemaInputProps & { children: ReactNode }) {
  return (
    <Fieldset legend={label} miw={0}>
      <Stack gap="sm">
        {schema.description && <Input.Description>{plainText(schema.description)}</Input.Description>}
        {children}
        {error && <Input.Error>{error}</Input.Error>}
      </Stack>
    </Fieldset>
  );
}

function Removable({ onRemove, children }: { onRemove: () => void; children: ReactNode }) {
  return (
    <Group gap="xs" align="flex-start" wrap="nowrap">
      <Box flex={1} miw={0}>
        {children}
      </Box>
      <ActionIcon mt={28} variant="subtle" color="gray" aria-label={t("Remove entry")} onClick={onRemove}>
        <Trash2 size={16} />
      </ActionIcon>
    </Group>
  );
}

const AddButton = ({ onClick }: { onClick: () => void }) => (
  <Button variant="default" size="xs" w="fit-content" leftSection={<Plus size={14} />} onClick={onClick}>
    {t("Add entry")}
  </Button>
);

function Properties({ document, schema, value, onChange }: SchemaInputProps) {
  const object = isObject(value) ? value : {};
  return Object.entries(schema.properties ?? {})
    .filter(([, property]) => !property.readOnly)
    .map(([name, property]) => (
      <SchemaInput
        key={name}
        document={document}
        schema={property}
        label={property.title ?? humanize(name)}
        value={object[name]}
        onChange={(next) => onChange({ ...object, [name]: next })}
      />
    ));
}

export function ObjectInput(props: SchemaInputProps) {
  const isOptional = props.schema.default === null;
  const isOn = !isOptional || isObject(props.value);
  return (
    <Frame {...props}>
      {isOptional && (
        <Switch label={t("Enabled")} checked={isOn} onChange={() => props.onChange(isOn ? undefined : {})} />
      )}
      {isOn && <Properties {...props} />}
    </Frame>
  );
}

export function ListInput(props: SchemaInputProps) {
  const { document, onChange } = props;
  const schema = resolve(document, props.schema.items);
  const items: unknown[] = Array.isArray(props.value) ? props.value : [];
  return (
    <Frame {...props}>
      {items.map((item, index) => (
        <Removable key={index} onRemove={() => onChange(items.toSpliced(index, 1))}>
          <SchemaInput
            document={document}
            schema={{ ...schema, description: undefined }}
            label={t("Entry {index}", { index: index + 1 })}
            value={item}
            onChange={(next) => onChange(items.with(index, next))}
          />
        </Removable>
      ))}
      <AddButton onClick={() => onChange([...items, emptyValue(schema)])} />
    </Frame>
  );
}

type Entry = [string, unknown];
const toMap = (entries: Entry[]) => Object.fromEntries(entries.filter(([key]) => key !== ""));

export function MapInput(props: SchemaInputProps) {
  const {
    document,
    schema: { additionalProperties },
  } = props;
  const schema = resolve(document, isObject(additionalProperties) ? additionalProperties : {});
  // An object reorders numeric keys and cannot hold an empty or repeated key, so the rows are kept while editing.
  const [edited, setEdited] = useState<Entry[]>([]);
  const map = isObject(props.value) ? props.value : {};
  const entries = JSON.stringify(toMap(edited)) === JSON.stringify(map) ? edited : Object.entries(map);
  const change = (next: Entry[]) => {
    setEdited(next);
    props.onChange(toMap(next));
  };
  return (
    <Frame {...props}>
      {entries.map(([key, value], index) => (
        <Removable key={index} onRemove={() => change(entries.toSpliced(index, 1))}>
          <Group grow align="flex-start" gap="xs">
            <TextInput
              label={t("Name")}
              value={key}
              onChange={(event) => change(entries.with(index, [event.currentTarget.value, value]))}
            />
            <SchemaInput
              document={document}
              schema={{ ...schema, description: undefined }}
              label={t("Value")}
              value={value}
              onChange={(next) => change(entries.with(index, [key, next ?? emptyValue(schema)]))}
            />
          </Group>
        </Removable>
      ))}
      <AddButton onClick={() => change([...entries, ["", emptyValue(schema)]])} />
    </Frame>
  );
}

function matches(variant: JsonSchema, value: unknown): boolean {
  if (variant.enum) return variant.enum.includes(value);
  if (Array.isArray(value)) return typeOf(variant) === "array";
  if (isObject(value)) return typeOf(variant) === "object" && (variant.required ?? []).every((key) => key in value);
  return typeOf(variant)?.replace("integer", "number") === typeof value;
}

const TYPE_LABELS: Record<string, string> = {
  string: t("Text"),
  integer: t("Number"),
  boolean: t("On or off"),
  array: t("List"),
};

const variantLabel = (variant: JsonSchema) =>
  variant.title ??
  humanize(String(variant.enum?.[0] ?? variant.required?.[0] ?? TYPE_LABELS[typeOf(variant) ?? ""] ?? t("Custom")));

export function VariantInput(props: SchemaInputProps) {
  const { document, value, onChange } = props;
  const variants = (props.schema.oneOf ?? []).map((variant) => resolve(document, variant));
  const chosen = variants.find((variant) => matches(variant, value));
  const choose = (variant?: JsonSchema) => {
    const empty = (key: string) => [key, emptyValue(resolve(document, variant?.properties?.[key]))];
    onChange(variant?.required ? Object.fromEntries(variant.required.map(empty)) : variant && emptyValue(variant));
  };
  const inner = chosen && !chosen.enum && { ...props, error: undefined, schema: chosen };
  return (
    <Frame {...props}>
      <Select
        label={t("Type")}
        clearable
        data={variants.map((variant, index) => ({ value: String(index), label: variantLabel(variant) }))}
        value={chosen ? String(variants.indexOf(chosen)) : null}
        onChange={(index) => choose(index === null ? undefined : variants[Number(index)])}
      />
      {inner && (inner.schema.properties ? <Properties {...inner} /> : <SchemaInput {...inner} label={t("Value")} />)}
    </Frame>
  );
}
