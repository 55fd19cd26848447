import type { Schemas } from "../../api";
import { useField } from "../form/Form";
import { humanize } from "../format";
import { Loaded } from "../states";
import { type JsonSchema, type OpenApi, resolve, useOpenApi } from "./openapi";
import { SchemaInput } from "./SchemaInput";

function SchemaField({
  name,
  label,
  ...props
}: {
  name: string;
  label: string;
  document: OpenApi;
  schema: JsonSchema;
}) {
  const field = useField(name, { label, secret: props.schema.writeOnly });
  return <SchemaInput {...props} {...field} label={label} />;
}

interface Props<Name extends keyof Schemas> {
  schema: Name;
  /** The properties to show, in this order. The default is all that can be written. */
  only?: (keyof Schemas[Name] & string)[];
  omit?: (keyof Schemas[Name] & string)[];
  /** The path of the object in the form, if it is not the form's root. */
  prefix?: string;
}

/** Form fields for rare settings, generated from a schema of the OpenAPI document. */
export function SchemaFields<Name extends keyof Schemas>({ schema, only, omit = [], prefix }: Props<Name>) {
  const fields = (document: OpenApi) => {
    const { properties = {} } = resolve(document, document.components.schemas[schema]);
    return (only ?? Object.keys(properties)).map((name) => {
      const property = properties[name];
      if (!property || property.readOnly || (omit as string[]).includes(name)) return null;
      const path = prefix ? `${prefix}.${name}` : name;
      const label = property.title ?? humanize(name);
      return <SchemaField key={name} name={path} label={label} document={document} schema={property} />;
    });
  };
  return <Loaded query={useOpenApi()}>{fields}</Loaded>;
}
