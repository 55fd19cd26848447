// A customer's standing, and the actions of staff on it.

import { Button, Group } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { api, useSession } from "../../api";
import { ConfirmButton, DescriptionList, Section, formatAmount, formatDate, humanize, plural } from "../../kit";
import { useName } from "../../kit/names";
import { May } from "../../kit/rights";
import { StandingBadge, type StandingView } from "./StandingBadge";
import { HOLDS, HoldDialog, PostponeDialog, postponeDunning } from "./dialogs";

interface Props {
  tenant: string;
  view: StandingView;
}

const STEPS = {
  remind: "A reminder was sent",
  restrict: "Restricted for non-payment",
  suspend: "Suspended for non-payment",
};
const SMALL = { size: "xs", variant: "default" } as const;

const Line = ({ text, children }: { text: string; children: ReactNode }) => (
  <Group justify="space-between" gap="xs">
    {text}
    {children}
  </Group>
);

function HoldButtons({ tenant, view: { hold } }: Props) {
  const who = useName("tenant", tenant);
  const [open, setOpen] = useState<keyof typeof HOLDS>();
  const actions = (["restrict", "suspend", "terminate"] as const).filter(
    (action) => hold?.standing !== "terminated" && HOLDS[action].done !== hold?.standing,
  );
  return (
    <>
      {hold && (
        <ConfirmButton
          size="xs"
          danger={false}
          title={`Resume ${who}?`}
          message="Calls and orders work again, unless an overdue invoice restricts them."
          success="Customer resumed"
          onConfirm={() => api.post("/v1/tenants/{tenant}/standing/resume", { path: { tenant } })}
        >
          Resume
        </ConfirmButton>
      )}
      {actions.map((action) => (
        <Button
          key={action}
          {...SMALL}
          c={action === "terminate" ? "var(--tone-bad)" : undefined}
          onClick={() => setOpen(action)}
        >
          {HOLDS[action].verb}
        </Button>
      ))}
      {open && <HoldDialog tenant={tenant} action={open} onClose={() => setOpen(undefined)} />}
    </>
  );
}

function Freeze({ tenant, view: { freeze, frozen } }: Props) {
  const who = useName("tenant", tenant);
  const [isOpen, setOpen] = useState(false);
  const mayLift = useSession().role === "operator" || !freeze?.by_operator;
  if (!freeze) {
    return (
      <Line text={frozen ? "Frozen by the termination" : "Allowed"}>
        {!frozen && (
          <May to="POST /v1/tenants/{tenant}/standing/freeze">
            <Button {...SMALL} onClick={() => setOpen(true)}>
              Freeze
            </Button>
          </May>
        )}
        {isOpen && <HoldDialog tenant={tenant} action="freeze" onClose={() => setOpen(false)} />}
      </Line>
    );
  }
  return (
    <Line text={`Frozen on ${formatDate(freeze.since)}${freeze.reason ? `: ${freeze.reason}` : ""}`}>
      {mayLift && (
        <ConfirmButton
          needs="POST /v1/tenants/{tenant}/standing/unfreeze"
          size="xs"
          danger={false}
          title={`Unfreeze ${who}?`}
          message="The customer can change its settings again, unless it is terminated."
          success="Customer unfrozen"
          onConfirm={() => api.post("/v1/tenants/{tenant}/standing/unfreeze", { path: { tenant } })}
        >
          Unfreeze
        </ConfirmButton>
      )}
    </Line>
  );
}

function Dunning({ tenant, view: { dunning, dunning_postponed_until: until } }: Props) {
  const [isOpen, setOpen] = useState(false);
  const step = dunning ? STEPS[dunning] : "No step has been taken";
  return (
    <Line text={until ? `Postponed until ${formatDate(until)}` : step}>
      {until ? (
        <ConfirmButton
          needs="POST /v1/tenants/{tenant}/standing/postpone-dunning"
          size="xs"
          danger={false}
          title="End the postponement?"
          message="The steps that are due for overdue invoices are taken at once."
          success="Postponement ended"
          onConfirm={() => postponeDunning(tenant, null)}
        >
          End postponement
        </ConfirmButton>
      ) : (
        <May to="POST /v1/tenants/{tenant}/standing/postpone-dunning">
          <Button {...SMALL} onClick={() => setOpen(true)}>
            Postpone dunning
          </Button>
        </May>
      )}
      {isOpen && <PostponeDialog tenant={tenant} onClose={() => setOpen(false)} />}
    </Line>
  );
}

function probationText({ probation }: StandingView): string {
  if (!probation) return "Ended without a payment: e-mail goes only to confirmed users";
  const { until, daily_spend: cap, currency, numbers } = probation;
  const limits = `domestic calls for ${formatAmount(cap, currency)} a day, and ${plural(numbers, "phone number")}`;
  return `Until ${until ? formatDate(until) : "you lift it"}: ${limits}`;
}

function Probation({ tenant, view }: Props) {
  const who = useName("tenant", tenant);
  return (
    <Line text={probationText(view)}>
      <ConfirmButton
        needs="POST /v1/tenants/{tenant}/standing/lift-probation"
        size="xs"
        danger={false}
        title={`Lift the probation of ${who}?`}
        message="Only the limits in the account settings apply from then on. This cannot be undone."
        success="Probation lifted"
        onConfirm={() => api.post("/v1/tenants/{tenant}/standing/lift-probation", { path: { tenant } })}
      >
        Lift probation
      </ConfirmButton>
    </Line>
  );
}

export function StandingCard({ isInvoiced, ...props }: Props & { isInvoiced: boolean }) {
  const { standing, hold, dunning, probation, unvetted, signed_up: signedUp } = props.view;
  const isLocked = useSession().role !== "operator" && hold?.by_operator;
  const holdText =
    hold && `${humanize(hold.standing)} on ${formatDate(hold.since)}${hold.reason ? `: ${hold.reason}` : ""}`;
  return (
    <Section
      title="Standing"
      description={isLocked && "Your provider has set this standing, so only your provider can change it."}
      actions={
        !isLocked && (
          <May to="POST /v1/tenants/{tenant}/standing/resume">
            <HoldButtons {...props} />
          </May>
        )
      }
    >
      <DescriptionList
        items={[
          { label: "Status", value: <StandingBadge standing={standing} /> },
          !!hold && { label: "Set by staff", value: holdText },
          { label: "Own changes", value: <Freeze key={String(!props.view.freeze)} {...props} /> },
          (isInvoiced || !!dunning) && { label: "Dunning", value: <Dunning {...props} /> },
          (!!probation || !!unvetted) && { label: "Probation", value: <Probation {...props} /> },
          !!signedUp && { label: "Signed up", value: formatDate(signedUp) },
        ]}
      />
    </Section>
  );
}
