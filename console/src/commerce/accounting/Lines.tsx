// The incoming or the outgoing lines of the imported statements.

import { Button, Group } from "@mantine/core";
import { Banknote } from "lucide-react";
import { type ReactNode, useState } from "react";
import { api } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, DataTable, useAction } from "../../kit";
import { May } from "../../kit/rights";
import { toOptions } from "../fields";
import { AssignDialog, ClassifyDialog } from "./lineDialogs";
import { STATES, type Transfer, transferColumns } from "./transfer";

type Dialog = "assign" | "classify";

function UnassignButton({ transfer: { id, purpose } }: { transfer: Transfer }) {
  return (
    <ConfirmButton
      needs="POST /v1/bank-transfers/{id}/unassign"
      size="xs"
      danger={!purpose}
      c={undefined}
      title={t("Unassign this line?")}
      message={
        purpose
          ? t("The line waits for you again. No customer's balance changes.")
          : t(
              "The line waits for you again, and its payments are cancelled. Their invoices are unpaid again, and " +
                "the customer gets an e-mail.",
            )
      }
      success={t("Line unassigned")}
      onConfirm={() => api.post("/v1/bank-transfers/{id}/unassign", { path: { id } })}
    >
      {t("Unassign|line")}
    </ConfirmButton>
  );
}

function Actions({ transfer, onOpen }: { transfer: Transfer; onOpen: (dialog: Dialog) => void }) {
  const { id, state, outgoing } = transfer;
  const ignoring = useAction(() => api.post("/v1/bank-transfers/{id}/ignore", { path: { id } }), {
    success: t("Bank transfer ignored"),
  });
  return (
    <Group gap={4} justify="flex-end">
      {state !== "booked" && (
        <>
          <May to="POST /v1/bank-transfers/{id}/assign">
            <Button size="xs" variant="default" onClick={() => onOpen("assign")}>
              {t("Assign")}
            </Button>
          </May>
          <May to="POST /v1/bank-transfers/{id}/classify">
            <Button size="xs" variant="default" onClick={() => onOpen("classify")}>
              {t("Classify")}
            </Button>
          </May>
        </>
      )}
      {state === "unassigned" && (
        <May to="POST /v1/bank-transfers/{id}/ignore">
          <Button size="xs" variant="default" loading={ignoring.isPending} onClick={() => ignoring.run()}>
            {t("Ignore")}
          </Button>
        </May>
      )}
      {(state === "booked" || (state === "ignored" && !outgoing)) && <UnassignButton transfer={transfer} />}
    </Group>
  );
}

export function Lines({ outgoing = false }: { outgoing?: boolean }): ReactNode {
  const [open, setOpen] = useState<{ dialog: Dialog; transfer: Transfer }>();
  const onClose = () => setOpen(undefined);
  const actions = (transfer: Transfer) => (
    <Actions transfer={transfer} onOpen={(dialog) => setOpen({ dialog, transfer })} />
  );
  return (
    <>
      <DataTable
        id={outgoing ? "outgoing" : undefined}
        list="/v1/bank-transfers"
        label={outgoing ? t("Outgoing lines") : t("Bank transfers")}
        query={{ outgoing }}
        search={outgoing ? t("Payee, text or amount") : t("Payer, text or amount")}
        filters={[{ field: "state", label: t("Status"), options: toOptions(STATES) }]}
        rowKey={(transfer) => transfer.id}
        columns={[...transferColumns(outgoing), { header: "", cell: actions }]}
        empty={{
          icon: Banknote,
          title: outgoing ? t("No outgoing lines") : t("No statement imported yet"),
          description: outgoing
            ? t("The debits of imported statements appear here. One waits for you only if it may be a refund.")
            : t("Import a CAMT.053 or CSV file. Transfers that match an invoice are booked at once."),
        }}
      />
      {open?.dialog === "assign" && <AssignDialog transfer={open.transfer} onClose={onClose} />}
      {open?.dialog === "classify" && <ClassifyDialog transfer={open.transfer} onClose={onClose} />}
    </>
  );
}
