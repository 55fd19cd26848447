// Tells the customer and its provider why calls are refused.

import { Alert } from "@mantine/core";
import { Info, TriangleAlert } from "lucide-react";
import { t } from "../../i18n";
import { apiWord } from "../../i18n/apiWords";
import { TextLink, formatAmount, formatDate, tenantPath } from "../../kit";
import { EFFECTS, FROZEN, type StandingView } from "./StandingBadge";

function Cause({ tenant, view: { hold, dunning } }: { tenant: string; view: StandingView }) {
  const isDunned = dunning === "restrict" || dunning === "suspend";
  return (
    <>
      {hold && (
        <div>
          {hold.reason ? t("Reason: {reason}", { reason: hold.reason }) : t("Only the provider can lift this.")}
        </div>
      )}
      {isDunned && (
        <div>
          {t("An invoice is overdue.")} {!hold && `${t("Its payment restores the service at once.")} `}
          <TextLink href={tenantPath(tenant, "billing")}>{t("Go to billing")}</TextLink>
        </div>
      )}
      {!hold && !isDunned && <div>{t("The cause lies with the provider's own account.")}</div>}
    </>
  );
}

export function StandingNotice({ tenant, view }: { tenant: string; view: StandingView }) {
  const { standing, dunning, probation, frozen, freeze } = view;
  const icon = <TriangleAlert size={18} />;
  if (standing !== "active") {
    return (
      <Alert
        color="yellow"
        role="status"
        icon={icon}
        title={t("The account is {standing}", { standing: apiWord(standing) })}
      >
        {EFFECTS[standing]} {frozen && FROZEN}
        <Cause tenant={tenant} view={view} />
      </Alert>
    );
  }
  return (
    <>
      {freeze && (
        <Alert color="yellow" role="status" icon={icon} title={t("The account is frozen")}>
          {FROZEN} {freeze.reason && t("Reason: {reason}", { reason: freeze.reason })}
        </Alert>
      )}
      {dunning && (
        <Alert color="yellow" role="status" icon={icon} title={t("An invoice is overdue")}>
          {t("Calls may be restricted unless it is paid.")}{" "}
          <TextLink href={tenantPath(tenant, "billing")}>{t("Go to billing")}</TextLink>
        </Alert>
      )}
      {probation && (
        <Alert role="status" icon={<Info size={18} />} title={t("New accounts have limits")}>
          {t(
            "Until {date}, this account can make only domestic calls, for up to {amount} a day. Voicemail " +
              "and faxes go by e-mail only to users who have accepted an invitation.",
            {
              date: probation.until ? formatDate(probation.until) : t("the provider lifts the limits"),
              amount: formatAmount(probation.daily_spend, probation.currency),
            },
          )}
        </Alert>
      )}
    </>
  );
}
