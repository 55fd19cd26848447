import { Anchor, Table, UnstyledButton, VisuallyHidden } from "@mantine/core";
import { useMediaQuery } from "@mantine/hooks";
import { ArrowDown, ArrowUp, ChevronsUpDown } from "lucide-react";
import type { MouseEvent, ReactNode } from "react";
import { t, verbatim } from "../../i18n";
import { useCanOpen } from "../canOpen";
import { orDash } from "../display";
import { NO_VALUE } from "../format";
import { useNavigate } from "../hooks";
import { PageLink } from "../links";
import { SelectBox, type Selection } from "./selection";

export interface Column<Row> {
  /** Empty for a column of buttons. */
  header: string;
  cell: (row: Row) => ReactNode;
  /** The API field by which the server sorts this column. */
  sort?: string;
  align?: "right";
  /** Leaves the column out on a phone. */
  secondary?: boolean;
}

export interface RowsProps<Row> {
  /** The plural name of the rows, such as "Extensions". */
  label: string;
  columns: (Column<Row> | false)[];
  rowKey: (row: Row) => string | number | undefined;
  /** The row's detail page. The first cell becomes the link, if the user can open that page. */
  rowHref?: (row: Row) => string | undefined;
  /** Opens the row in a dialog. The first cell becomes the button. */
  onRowClick?: (row: Row) => void;
  /** On a phone, takes the place of all columns but the buttons. A list with it also folds its filters away there. */
  summary?: (row: Row) => ReactNode;
  /** Starts each row with a checkbox. */
  selection?: Selection<Row>;
}

/** As in table.css. */
const PHONE = verbatim("(max-width: 39.99em)");

interface Sorting {
  sort?: string;
  onSort?: (sort: string) => void;
}

function Header<Row>({ column, sort, onSort, box }: { column: Column<Row>; box?: ReactNode } & Sorting) {
  const { header, sort: field, align, secondary } = column;
  const order = field && sort === field ? "ascending" : sort === `-${field}` ? "descending" : undefined;
  const Icon = order ? { ascending: ArrowUp, descending: ArrowDown }[order] : ChevronsUpDown;
  return (
    <Table.Th aria-sort={order} data-align={align} data-secondary={secondary || undefined}>
      {box}
      {field && onSort ? (
        <UnstyledButton className="sort-button" onClick={() => onSort(order === "ascending" ? `-${field}` : field)}>
          {header}
          <Icon size={13} opacity={order ? 1 : 0.5} />
        </UnstyledButton>
      ) : (
        header || <VisuallyHidden>{t("Actions")}</VisuallyHidden>
      )}
    </Table.Th>
  );
}

function BodyRow<Row>({
  row,
  columns,
  href,
  open,
  box,
}: {
  row: Row;
  columns: Column<Row>[];
  href?: string;
  open?: () => void;
  box?: ReactNode;
}) {
  const navigate = useNavigate();
  const onClick = ({ target, currentTarget }: MouseEvent) => {
    // React also bubbles clicks from a cell's dialog, which is outside the row in the DOM.
    const isOnRow = target instanceof Element && currentTarget.contains(target);
    if (!isOnRow || target.closest("a, button, input, label, audio") || getSelection()?.toString()) return;
    if (href) navigate(href);
    else open?.();
  };
  const opener = (content: ReactNode) => {
    if (href)
      return (
        <Anchor component={PageLink} href={href} className="row-link">
          {content}
        </Anchor>
      );
    return open ? (
      <Anchor component="button" type="button" className="row-link" onClick={open}>
        {content}
      </Anchor>
    ) : (
      content
    );
  };
  return (
    <Table.Tr onClick={onClick} data-clickable={href || open ? true : undefined}>
      {columns.map(({ header, cell, align, secondary }, index) => {
        const content = header ? orDash(cell(row)) : cell(row);
        const isPhoneNumber = typeof content === "string" && /^\+[\d ]+$/.test(content);
        return (
          <Table.Td
            key={index}
            className={isPhoneNumber ? "no-wrap" : undefined}
            data-label={header}
            data-align={header ? align : "right"}
            data-secondary={secondary || undefined}
          >
            <div data-empty={content === NO_VALUE || undefined}>
              {index === 0 && box}
              {index === 0 ? opener(content) : content}
            </div>
          </Table.Td>
        );
      })}
    </Table.Tr>
  );
}

/** The table itself. On a phone each row becomes a block of labelled values. */
export function Rows<Row>({ rows, sort, onSort, ...props }: RowsProps<Row> & Sorting & { rows: Row[] }) {
  const { label, rowKey, rowHref, onRowClick, selection } = props;
  const summary = useMediaQuery(PHONE, false, { getInitialValueInEffect: false }) ? props.summary : undefined;
  const all = props.columns.filter((column) => column !== false);
  const columns = summary ? [{ header: label, cell: summary }, ...all.filter(({ header }) => !header)] : all;
  const canOpen = useCanOpen();
  const hrefOf = (row: Row) => {
    const href = rowHref?.(row);
    return href && canOpen(href) ? href : undefined;
  };
  const boxFor = (own: Row[], name: string) =>
    selection && <SelectBox {...selection} label={name} own={own.map((row) => String(rowKey(row)))} />;
  const pageBox = boxFor(rows, t("Select this page"));
  return (
    <div className="table-scroll" tabIndex={0} role="group" aria-label={t("{label} table", { label })}>
      <Table className="data-table" aria-label={label} data-summary={summary && true}>
        <Table.Thead>
          <Table.Tr>
            {columns.map((column, index) => (
              <Header key={index} column={column} sort={sort} onSort={onSort} box={index === 0 && pageBox} />
            ))}
          </Table.Tr>
        </Table.Thead>
        <Table.Tbody>
          {rows.map((row, index) => (
            <BodyRow
              key={rowKey(row) ?? index}
              row={row}
              columns={columns}
              href={hrefOf(row)}
              box={selection && boxFor([row], t("Select {name}", { name: selection.labelOf(row) }))}
              open={onRowClick && (() => onRowClick(row))}
            />
          ))}
        </Table.Tbody>
      </Table>
    </div>
  );
}
