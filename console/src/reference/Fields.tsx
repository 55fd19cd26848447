import { Anchor, Code, Group, Text } from "@mantine/core";
import { useState } from "react";
import { type JsonSchema, type OpenApi, choicesOf, resolve } from "../kit/schema/openapi";
import { Markdown } from "./Markdown";
import { typeName } from "./operations";
import classes from "./reference.module.css";

interface Props {
  document: OpenApi;
  schema?: JsonSchema;
}

/** The object or choice that a field holds, directly or in an array or map. */
function nestedSchema(document: OpenApi, schema: JsonSchema): JsonSchema | undefined {
  if (schema.properties || (schema.oneOf && !choicesOf(schema))) return schema;
  const inner = schema.items ?? schema.additionalProperties;
  return typeof inner === "object" ? nestedSchema(document, resolve(document, inner)) : undefined;
}

const hasDefault = ({ default: value }: JsonSchema) =>
  !["null", '""', "[]", "{}"].includes(JSON.stringify(value ?? null));

export function Field({
  document,
  name,
  notes,
  ...props
}: Props & { name: string; notes: (string | false | undefined)[] }) {
  const [isOpen, setOpen] = useState(false);
  const schema = resolve(document, props.schema);
  const nested = nestedSchema(document, schema);
  const facts = [
    typeName(document, schema),
    ...notes,
    schema.readOnly && "read-only",
    schema.writeOnly && "write-only",
  ];
  return (
    <div className={classes.field}>
      <Group gap="xs">
        <code className={classes.name}>{name}</code>
        <Text size="xs" c="dimmed">
          {facts.filter(Boolean).join(" · ")}
        </Text>
      </Group>
      <Markdown text={schema.description} />
      {choicesOf(schema) && <Markdown text={`Values: \`${choicesOf(schema)?.join("`, `")}\``} />}
      {hasDefault(schema) && (
        <Text size="sm">
          Default: <Code>{JSON.stringify(schema.default)}</Code>
        </Text>
      )}
      {nested && (
        <Anchor component="button" size="sm" ta="left" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? "Hide fields" : "Show fields"}
        </Anchor>
      )}
      {isOpen && (
        <div className={classes.nested}>
          <Fields document={document} schema={nested} />
        </div>
      )}
    </div>
  );
}

/** The fields of an object, or the variants of a choice. Nested ones open on demand, because schemas can recurse. */
export function Fields({ document, ...props }: Props) {
  const { properties = {}, required, oneOf = [] } = nestedSchema(document, resolve(document, props.schema)) ?? {};
  return (
    <>
      {Object.entries(properties).map(([name, schema]) => (
        <Field key={name} {...{ document, name, schema }} notes={[required?.includes(name) && "required"]} />
      ))}
      {oneOf.map((schema, index) => {
        const name = String(schema.enum?.[0] ?? schema.required?.[0] ?? `variant ${index + 1}`);
        return <Field key={index} {...{ document, name, schema }} notes={["alternative"]} />;
      })}
    </>
  );
}
