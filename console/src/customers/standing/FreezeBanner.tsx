// Tells a frozen tenant's administrator on every page why changes are refused.

import { Alert } from "@mantine/core";
import { errorText } from "../../api";
import { useStanding } from "./StandingBadge";

export default function FreezeBanner({ tenant }: { tenant: string }) {
  const standing = useStanding(tenant);
  if (!standing?.frozen) return null;
  return (
    <Alert color="red" role="status" title="The account is frozen" mb="md">
      You can only read and pay. {standing.freeze?.reason && `Reason: ${errorText(standing.freeze.reason)} `}
      Contact your provider.
    </Alert>
  );
}
