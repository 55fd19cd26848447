import type { ReactNode } from "react";

export interface Selection<Row> {
  /** The `rowKey` of each selected row, on any page of the list. */
  keys: string[];
  onChange: (keys: string[]) => void;
  /** Names a row for screen readers. */
  labelOf: (row: Row) => string;
}

interface Props extends Omit<Selection<unknown>, "labelOf"> {
  label: string;
  /** The rows that the box selects. */
  own: string[];
}

/** A plain input, because each list loads this file. */
export function SelectBox({ keys, onChange, label, own }: Props): ReactNode {
  const isChecked = own.every((key) => keys.includes(key));
  const others = keys.filter((key) => !own.includes(key));
  return (
    <input
      type="checkbox"
      className="row-select"
      aria-label={label}
      checked={isChecked}
      onChange={() => onChange(isChecked ? others : [...others, ...own])}
    />
  );
}
