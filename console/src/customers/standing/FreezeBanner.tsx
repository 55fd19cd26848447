// Tells a frozen tenant's administrator on every page why changes are refused.

import { Alert } from "@mantine/core";
import { FROZEN, useStanding } from "./StandingBadge";

export default function FreezeBanner({ tenant }: { tenant: string }) {
  if (!useStanding(tenant)?.frozen) return null;
  return (
    <Alert color="yellow" role="status" title="The account is frozen" mb="md">
      {FROZEN}
    </Alert>
  );
}
