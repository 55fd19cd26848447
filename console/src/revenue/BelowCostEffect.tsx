// The destinations that a change puts below cost. Only operators get them.

import { Group, Stack, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { useFirst } from "../effect/useFirst";
import { SimpleTable } from "../kit";
import { type Loss, keyOfLoss, useLossColumns } from "./BelowCostColumns";

export default function BelowCostEffect({ losses }: { losses: Loss[] }): ReactNode {
  const [rows, more] = useFirst(losses);
  const columns = useLossColumns({ hasLinks: false }).map((column) => ({ ...column, sort: undefined }));
  return (
    <Stack gap="xs">
      <Text size="sm" fw={600}>
        Newly sold below cost, called or not
      </Text>
      <SimpleTable label="Newly sold below cost" rows={rows} rowKey={keyOfLoss} columns={columns} />
      {more && <Group>{more}</Group>}
    </Stack>
  );
}
