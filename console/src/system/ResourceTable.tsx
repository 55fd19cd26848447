import { Button } from "@mantine/core";
import { type LucideIcon, Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import { type ListPath, useCurrent } from "../api";
import {
  type Column,
  ConfirmButton,
  FormDialog,
  type FormErrors,
  type FormState,
  Page,
  Section,
  UrlTable,
  useForm,
} from "../kit";

interface Props<Row, Values> {
  list: ListPath;
  /** The tenant, if the list belongs to one. */
  tenant?: string;
  /** The plural, such as "Mail relays". */
  label: string;
  /** The singular within a sentence, such as "mail relay". */
  noun: string;
  description: string;
  icon: LucideIcon;
  columns: Column<Row>[];
  keyOf: (row: Row) => string | undefined;
  /** The values of a new item. A row is the values of an existing one. */
  blank: Values;
  fields: (values: Values, isNew: boolean, form: FormState<Values>) => ReactNode;
  validate?: (values: Values, saved?: Row) => FormErrors;
  save: (values: Values, isNew: boolean) => Promise<unknown>;
  remove: (key: string) => Promise<unknown>;
  /** The consequence of a deletion. */
  removal: string;
  /** What happens while the list is empty. */
  absence: ReactNode;
  /** Shown above the list. */
  children?: ReactNode;
  /** For a resource that consists of its key. */
  isImmutable?: boolean;
  /** Makes the list a page of its own, and not a section. */
  isPage?: boolean;
}

const capitalize = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

function Editor<Row extends Values, Values extends object>(
  props: Props<Row, Values> & { row?: Row; onClose: () => void },
) {
  const { noun, tenant, onClose } = props;
  const row = useCurrent(`${props.list}/{key}`, { tenant, key: props.row && props.keyOf(props.row) }, props.row);
  const form = useForm<Values>({
    initial: row ?? props.blank,
    validate: (values) => props.validate?.(values, row) ?? {},
    onSubmit: (values) => props.save(values, !row),
    success: `${capitalize(noun)} saved`,
    onSuccess: onClose,
  });
  const title = row ? `Edit ${noun} ${props.keyOf(row)}` : `Add ${noun}`;
  return (
    <FormDialog form={form} title={title} size="lg" onClose={onClose}>
      {props.fields(form.values, !row, form)}
    </FormDialog>
  );
}

/** A list of a small resource, whose items are added and edited in a dialog. */
export function ResourceTable<Row extends Values, Values extends object = Row>(props: Props<Row, Values>) {
  const { list, label, noun, description, icon, columns, keyOf } = props;
  const [editing, setEditing] = useState<{ row?: Row }>();
  const add = (
    <Button leftSection={<Plus size={16} />} onClick={() => setEditing({})}>
      Add {noun}
    </Button>
  );
  const remove = (row: Row) => (
    <ConfirmButton
      size="xs"
      title={`Delete ${noun} ${keyOf(row)}?`}
      message={props.removal}
      success={`${capitalize(noun)} deleted`}
      onConfirm={() => props.remove(keyOf(row) ?? "")}
    >
      Delete
    </ConfirmButton>
  );
  const Frame = props.isPage ? Page : Section;
  return (
    <Frame title={label} description={description} actions={add}>
      {props.children}
      <UrlTable<Row>
        url={list.replace("{tenant}", encodeURIComponent(props.tenant ?? ""))}
        id={list.split("/").at(-1)}
        label={label}
        columns={[...columns, { header: "", cell: remove }]}
        rowKey={keyOf}
        onRowClick={props.isImmutable ? undefined : (row) => setEditing({ row })}
        empty={{
          icon,
          title: `No ${label.replace(/^[A-Z][a-z]/, (start) => start.toLowerCase())} yet`,
          description: props.absence,
        }}
      />
      {editing && <Editor {...props} row={editing.row} onClose={() => setEditing(undefined)} />}
    </Frame>
  );
}
