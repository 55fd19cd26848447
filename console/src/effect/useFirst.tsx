import { Button } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { t } from "../i18n";

const STEP = 10;

/** Shows the first rows of a list, and a button for more. */
export function useFirst<Row>(all: Row[]): [rows: Row[], more: ReactNode] {
  const [count, setCount] = useState(STEP);
  const more = count < all.length && (
    <Button size="xs" variant="default" onClick={() => setCount(count * 5)}>
      {t("Show more")}
    </Button>
  );
  return [all.slice(0, count), more];
}
