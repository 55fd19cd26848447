// Tells the customer where a port order stands, and what to do next.

import { Button } from "@mantine/core";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { errorText } from "../../api";
import { formatDateTime, tenantPath, useAction } from "../../kit";
import { Notice } from "../Notice";
import { type Port, submit } from "./portForm";

const MISSING: Record<string, string> = {
  address: "the holder's address",
  contact: "the authorised person",
  loa: "the signed LOA",
  bill: "a recent bill",
};

export function Objections({ port, actions }: { port: Port; actions?: ReactNode }) {
  const objections = port.numbers.filter(({ state }) => state === "action_required");
  if (objections.length === 0) return null;
  const reasons = new Set(objections.flatMap(({ reason }) => (reason ? [errorText(reason)] : [])));
  return (
    <Notice tone="warning" title="The other carrier objects" actions={actions}>
      {[...reasons].join(" ")} Correct the order, and submit it again.
    </Notice>
  );
}

function NextSteps({ port: { tenant, id, state, missing } }: { port: Port }) {
  const submitting = useAction(() => submit({ tenant, id }), { success: "Port order submitted" });
  const isReady = state === "draft" && missing.length === 0;
  return (
    <>
      {isReady && (
        <Button size="xs" loading={submitting.isPending} onClick={() => submitting.run()}>
          Submit port order
        </Button>
      )}
      <Button
        size="xs"
        variant={isReady ? "default" : "filled"}
        component={Link}
        href={tenantPath(tenant, "port-orders", id, "edit")}
      >
        {state !== "draft" ? "Correct the order" : isReady ? "Edit" : "Complete the order"}
      </Button>
    </>
  );
}

export function Progress({ port, mayEdit }: { port: Port; mayEdit: boolean }) {
  const { state, direction, foc, missing, cancelling } = port;
  const actions = mayEdit && <NextSteps port={port} />;
  const isIn = direction === "in";
  if (cancelling) return <Notice tone="info">The cancellation waits for the carrier&apos;s confirmation.</Notice>;
  switch (state) {
    case "draft":
      return (
        <Notice tone="info" title="This draft has not been submitted" actions={actions}>
          {missing.length > 0 &&
            `It still needs ${new Intl.ListFormat("en").format(missing.map((part) => MISSING[part] ?? part))}.`}
        </Notice>
      );
    case "action_required":
      return <Objections port={port} actions={actions} />;
    case "submitted":
      return (
        <Notice tone="info" title="Waiting for the other carrier">
          The next step is its confirmation of the cut-over date (FOC). The numbers work as before until then.
        </Notice>
      );
    case "scheduled":
      return (
        <Notice tone="info" title={`The cut-over is on ${formatDateTime(foc)}`}>
          {isIn
            ? "The routing is ready, so calls arrive here as soon as a number moves."
            : "The numbers work here until then."}
        </Notice>
      );
    case "completed":
      return (
        <Notice tone="good" title="The port is complete">
          {isIn ? "The completed numbers now ring here." : "The completed numbers are now with the other carrier."}
        </Notice>
      );
    default:
      return null;
  }
}
