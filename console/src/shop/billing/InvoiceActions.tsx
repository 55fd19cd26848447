import { ActionIcon, Button, Group, Menu } from "@mantine/core";
import { Ellipsis } from "lucide-react";
import { Suspense, lazy, useState } from "react";
import { api, apiUrl, download, useAllows, useMay } from "../../api";
import { useManages } from "../../customers/account";
import { DownloadButton } from "../../customers/DownloadButton";
import { t } from "../../i18n";
import { useAction } from "../../kit";
import { May } from "../../kit/rights";
import { isPositive } from "../money";
import type { InvoiceTask } from "./InvoiceDialog";
import type { Invoice } from "./payment";

const InvoiceDialog = lazy(() => import("./InvoiceDialog"));

const ENDINGS = { pdf: ".pdf", ubl: ".xml", calls: "-calls.csv" };

function save({ tenant, number, kind }: Invoice, format: keyof typeof ENDINGS) {
  const url = apiUrl(`/v1/tenants/{tenant}/invoices/{number}/${format}`, { path: { tenant, number } });
  return download(url, `${kind.replace("_", "-")}-${number}${ENDINGS[format]}`);
}

export function InvoiceActions({ invoice, canPay }: { invoice: Invoice; canPay?: boolean }) {
  const { tenant, number, kind, status, due, open, total, corrects, fault } = invoice;
  const mayBook = useAllows("POST /v1/tenants/{tenant}/invoices/{number}/credit-notes");
  const manages = useManages(tenant) && mayBook;
  const [task, setTask] = useState<InvoiceTask>();
  const saving = useAction((format: keyof typeof ENDINGS) => save(invoice, format));
  const mayAcknowledge = useMay()("POST /v1/invoices/{number}/acknowledge-fault") && Boolean(fault);
  const acknowledging = useAction(() => api.post("/v1/invoices/{number}/acknowledge-fault", { path: { number } }));
  const isInvoice = kind === "invoice";
  const what = isInvoice ? t("invoice {number}", { number }) : t("credit note {number}", { number });
  const mayCredit = manages && isInvoice && status !== "credited" && status !== "written_off" && isPositive(total);
  return (
    <Group gap="xs" justify="flex-end" wrap="nowrap">
      {canPay && isPositive(open) && (
        <May to="POST /v1/tenants/{tenant}/payments">
          <Button size="xs" aria-label={t("Pay {what}", { what })} onClick={() => setTask("pay")}>
            {t("Pay")}
          </Button>
        </May>
      )}
      <DownloadButton what={what} onDownload={() => save(invoice, "pdf")}>
        {t("Download PDF")}
      </DownloadButton>
      <Menu position="bottom-end">
        <Menu.Target>
          <ActionIcon
            variant="default"
            size={30}
            aria-label={t("More actions: {what}", { what })}
            loading={saving.isPending}
          >
            <Ellipsis size={16} />
          </ActionIcon>
        </Menu.Target>
        <Menu.Dropdown>
          {(due || !isInvoice) && (
            <May to="GET /v1/tenants/{tenant}/invoices/{number}/ubl">
              <Menu.Item onClick={() => saving.run("ubl")}>{t("Download e-invoice (UBL)")}</Menu.Item>
            </May>
          )}
          {!corrects && <Menu.Item onClick={() => saving.run("calls")}>{t("Download itemised calls (CSV)")}</Menu.Item>}
          {mayCredit && <Menu.Divider />}
          {manages && isPositive(open) && (
            <Menu.Item onClick={() => setTask("transfer")}>{t("Enter bank transfer")}</Menu.Item>
          )}
          {mayCredit && <Menu.Item onClick={() => setTask("credit")}>{t("Issue credit note")}</Menu.Item>}
          {mayCredit && (
            <May to="POST /v1/tenants/{tenant}/invoices/{number}/reissue">
              <Menu.Item onClick={() => setTask("reissue")}>{t("Issue again")}</Menu.Item>
            </May>
          )}
          {manages && isPositive(open) && <Menu.Item onClick={() => setTask("write-off")}>{t("Write off")}</Menu.Item>}
          {mayAcknowledge && <Menu.Item onClick={() => acknowledging.run()}>{t("Acknowledge the fault")}</Menu.Item>}
        </Menu.Dropdown>
      </Menu>
      <Suspense>{task && <InvoiceDialog {...{ task, invoice }} onClose={() => setTask(undefined)} />}</Suspense>
    </Group>
  );
}
