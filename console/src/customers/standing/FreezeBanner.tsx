// Tells a frozen tenant's administrator on every page why changes are refused.

import { Alert } from "@mantine/core";
import { errorText } from "../../api";
import { t } from "../../i18n";
import { useStanding } from "./StandingBadge";

export default function FreezeBanner({ tenant }: { tenant: string }) {
  const standing = useStanding(tenant);
  if (!standing?.frozen) return null;
  return (
    <Alert color="red" role="status" title={t("The account is frozen")} mb="md">
      {t("You can only read and pay.")}{" "}
      {standing.freeze?.reason && `${t("Reason: {error}", { error: errorText(standing.freeze.reason) })} `}
      {t("Contact your provider.")}
    </Alert>
  );
}
