import { Stack, Text } from "@mantine/core";
import { Fragment } from "react";
import { useScope } from "../calls/scope";
import { t } from "../i18n";
import { type Names, tenantName } from "../kit/names";
import { type Field, itemText, useTitles, valueText } from "./wording";

function Values({ field: { path, before, after, hidden }, names }: { field: Field; names: Names }) {
  if (hidden) return t("Changed; the values are not shown");
  if (!path) return after ? t("Created|change") : t("Deleted|change");
  const name = path.split(".").at(-1) ?? "";
  return (
    <>
      <Text component="del" inherit c="dimmed" td="line-through">
        {valueText(before, name, names)}
      </Text>
      {" → "}
      <Text component="ins" inherit fw={500}>
        {valueText(after, name, names)}
      </Text>
    </>
  );
}

const isSameItem = (one: Field, other?: Field) =>
  one.tenant === other?.tenant && one.kind === other?.kind && one.key === other.key;

interface Props {
  fields: Field[];
  names: Names;
  /** Leaves out the resource's name. */
  isOneItem?: boolean;
  lineClamp?: number;
}

/** Each field before and after, below the name of its resource. */
export function Fields({ fields, names, isOneItem, lineClamp }: Props) {
  const [scope, titleOf] = [useScope(), useTitles(fields)];
  return (
    <Stack gap={2} ta="left" style={{ whiteSpace: "normal", overflowWrap: "anywhere" }}>
      {fields.map((field, at) => (
        <Fragment key={at}>
          {!isOneItem && !isSameItem(field, fields[at - 1]) && (
            <Text size="sm" fw={600} mt={at > 0 ? 6 : 0}>
              {itemText(field)}
              {!scope && field.tenant && field.kind !== "tenant" && <> · {tenantName(field.tenant)}</>}
            </Text>
          )}
          <Text size="sm" lineClamp={lineClamp}>
            {field.path && `${titleOf(field)}: `}
            <Values field={field} names={names} />
          </Text>
        </Fragment>
      ))}
    </Stack>
  );
}
