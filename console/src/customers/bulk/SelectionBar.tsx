// The buttons above the list of customers that act on the selected ones.

import { Button, Group } from "@mantine/core";
import { type ReactNode, Suspense, lazy, useState } from "react";
import { apiUrl, fetchAll } from "../../api";
import { t } from "../../i18n";
import { useAction, useUrlState, withoutGrouping } from "../../kit";
import type { Customer } from "../account";

const ChangeDialog = lazy(() => import("./ChangeDialog"));

interface Props {
  selected: string[];
  onChange: (tenants: string[]) => void;
  /** The filter of the list. */
  filter?: string;
}

export function SelectionBar({ selected, onChange, filter }: Props): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const q = withoutGrouping(useUrlState("q")[0]);
  const selectAll = useAction(() => fetchAll<Customer>(apiUrl("/v1/tenants", { query: { q, filter } })), {
    onSuccess: (all) => onChange([...new Set([...selected, ...all.map(({ name = "" }) => name)])]),
  });
  const count = selected.length;
  return (
    <Group gap="xs">
      <Button onClick={() => setOpen(true)}>
        {t("Change {count, plural, one {# customer} other {# customers}}", { count })}
      </Button>
      <Button variant="default" loading={selectAll.isPending} onClick={() => selectAll.run()}>
        {q ? t("Select all matches") : t("Select all")}
      </Button>
      <Button variant="default" onClick={() => onChange([])}>
        {t("Clear selection")}
      </Button>
      <Suspense>{isOpen && <ChangeDialog tenants={selected} onClose={() => setOpen(false)} />}</Suspense>
    </Group>
  );
}
