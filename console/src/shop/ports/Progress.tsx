// Tells the customer where a port order stands, and what to do next.

import { Button } from "@mantine/core";
import type { ReactNode } from "react";
import { errorText } from "../../api";
import { language, t } from "../../i18n";
import { LinkButton, formatDateTime, tenantPath, useAction } from "../../kit";
import { Notice } from "../Notice";
import { type Port, submit } from "./portForm";

const MISSING: Record<string, string> = {
  address: t("the holder's address"),
  contact: t("the authorised person"),
  loa: t("the signed LOA"),
  bill: t("a recent bill"),
};

export function Objections({ port, actions }: { port: Port; actions?: ReactNode }) {
  const objections = port.numbers.filter(({ state }) => state === "action_required");
  if (objections.length === 0) return null;
  const reasons = new Set(objections.flatMap(({ reason }) => (reason ? [errorText(reason)] : [])));
  return (
    <Notice tone="warning" title={t("The other carrier objects")} actions={actions}>
      {t("{value} Correct the order, and submit it again.", { value: [...reasons].join(" ") })}
    </Notice>
  );
}

function NextSteps({ port: { tenant, id, state, missing } }: { port: Port }) {
  const submitting = useAction(() => submit({ tenant, id }), { success: t("Port order submitted") });
  const isReady = state === "draft" && missing.length === 0;
  return (
    <>
      {isReady && (
        <Button size="xs" loading={submitting.isPending} onClick={() => submitting.run()}>
          {t("Submit port order")}
        </Button>
      )}
      <LinkButton
        size="xs"
        variant={isReady ? "default" : "filled"}
        href={tenantPath(tenant, "port-orders", id, "edit")}
      >
        {state !== "draft" ? t("Correct the order") : isReady ? t("Edit") : t("Complete the order")}
      </LinkButton>
    </>
  );
}

export function Progress({ port, mayEdit }: { port: Port; mayEdit: boolean }) {
  const { state, direction, foc, missing, cancelling } = port;
  const actions = mayEdit && <NextSteps port={port} />;
  const isIn = direction === "in";
  if (cancelling) return <Notice tone="info">{t("The cancellation waits for the carrier's confirmation.")}</Notice>;
  switch (state) {
    case "draft":
      return (
        <Notice tone="info" title={t("This draft has not been submitted")} actions={actions}>
          {missing.length > 0 &&
            t("It still needs {value}.", {
              value: new Intl.ListFormat(language).format(missing.map((part) => MISSING[part] ?? part)),
            })}
        </Notice>
      );
    case "action_required":
      return <Objections port={port} actions={actions} />;
    case "submitted":
      return (
        <Notice tone="info" title={t("Waiting for the other carrier")}>
          {t("The next step is its confirmation of the cut-over date (FOC). The numbers work as before until then.")}
        </Notice>
      );
    case "scheduled":
      return (
        <Notice tone="info" title={t("The cut-over is on {time}", { time: formatDateTime(foc) })}>
          {isIn
            ? t("The routing is ready, so calls arrive here as soon as a number moves.")
            : t("The numbers work here until then.")}
        </Notice>
      );
    case "completed":
      return (
        <Notice tone="good" title={t("The port is complete")}>
          {isIn
            ? t("The completed numbers now ring here.")
            : t("The completed numbers are now with the other carrier.")}
        </Notice>
      );
    default:
      return null;
  }
}
