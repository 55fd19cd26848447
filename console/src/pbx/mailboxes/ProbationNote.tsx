import { Alert } from "@mantine/core";
import { useAllows, useGet, useTenant } from "../../api";
import { t } from "../../i18n";

/** Stands below a field of e-mail addresses, of which some would get nothing. */
export function ProbationNote() {
  const [tenant, enabled] = [useTenant(), useAllows("GET /v1/tenants/{tenant}/standing")];
  const standing = useGet("/v1/tenants/{tenant}/standing", { path: { tenant }, enabled, live: false }).data;
  if (!standing?.probation && !standing?.unvetted) return null;
  return (
    <Alert color="yellow" role="note" p="xs">
      {t("While your account is new, only confirmed users get e-mail. Invite any other address as a user.")}
    </Alert>
  );
}
