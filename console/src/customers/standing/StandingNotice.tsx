// Tells the customer and its provider why calls are refused.

import { Alert } from "@mantine/core";
import { Info, TriangleAlert } from "lucide-react";
import { TextLink, formatAmount, formatDate, tenantPath } from "../../kit";
import { EFFECTS, FROZEN, type StandingView } from "./StandingBadge";

function Cause({ tenant, view: { hold, dunning } }: { tenant: string; view: StandingView }) {
  const isDunned = dunning === "restrict" || dunning === "suspend";
  return (
    <>
      {hold && <div>{hold.reason ? `Reason: ${hold.reason}` : "Only the provider can lift this."}</div>}
      {isDunned && (
        <div>
          An invoice is overdue. {!hold && "Its payment restores the service at once. "}
          <TextLink href={tenantPath(tenant, "billing")}>Go to billing</TextLink>
        </div>
      )}
      {!hold && !isDunned && <div>The cause lies with the provider's own account.</div>}
    </>
  );
}

export function StandingNotice({ tenant, view }: { tenant: string; view: StandingView }) {
  const { standing, dunning, probation, frozen, freeze } = view;
  const icon = <TriangleAlert size={18} />;
  if (standing !== "active") {
    return (
      <Alert color="yellow" role="status" icon={icon} title={`The account is ${standing}`}>
        {EFFECTS[standing]} {frozen && FROZEN}
        <Cause tenant={tenant} view={view} />
      </Alert>
    );
  }
  return (
    <>
      {freeze && (
        <Alert color="yellow" role="status" icon={icon} title="The account is frozen">
          {FROZEN} {freeze.reason && `Reason: ${freeze.reason}`}
        </Alert>
      )}
      {dunning && (
        <Alert color="yellow" role="status" icon={icon} title="An invoice is overdue">
          Calls may be restricted unless it is paid.{" "}
          <TextLink href={tenantPath(tenant, "billing")}>Go to billing</TextLink>
        </Alert>
      )}
      {probation && (
        <Alert role="status" icon={<Info size={18} />} title="New accounts have limits">
          Until {probation.until ? formatDate(probation.until) : "the provider lifts the limits"}, this account can make
          only domestic calls, for up to {formatAmount(probation.daily_spend, probation.currency)} a day. Voicemail
          and faxes go by e-mail only to users who have accepted an invitation.
        </Alert>
      )}
    </>
  );
}
