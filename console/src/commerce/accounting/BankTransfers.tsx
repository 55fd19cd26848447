import { Button } from "@mantine/core";
import { Upload } from "lucide-react";
import { Suspense, lazy, useState } from "react";
import { useAllows } from "../../api";
import { t } from "../../i18n";
import { Page, PageTabs } from "../../kit";
import { May } from "../../kit/rights";
import { BankAccounts } from "./BankAccounts";
import { BankBalances, Differences } from "./BankBalances";
import { Lines } from "./Lines";
import { StatementDialog } from "./StatementDialog";

const DirectDebits = lazy(() => import("./DirectDebits"));

export default function BankTransfers() {
  const [isImporting, setImporting] = useState(false);
  const importButton = (
    <May to="POST /v1/bank-statements">
      <Button leftSection={<Upload size={15} />} onClick={() => setImporting(true)}>
        {t("Import statement")}
      </Button>
    </May>
  );
  const accounts = (
    <>
      <BankBalances />
      {useAllows("GET /v1/bank-accounts") && <BankAccounts />}
    </>
  );
  const debits = (
    <Suspense>
      <DirectDebits />
    </Suspense>
  );
  return (
    <Page
      title={t("Bank transfers")}
      description={t("The lines of your bank statements. Assign or classify those that match no invoice.")}
      actions={importButton}
    >
      <Differences />
      <PageTabs
        tabs={[
          { value: "incoming", label: t("Incoming|money"), content: <Lines /> },
          { value: "outgoing", label: t("Outgoing|money"), content: <Lines outgoing /> },
          { value: "debits", label: t("Direct debits"), content: debits },
          { value: "accounts", label: t("Bank accounts"), content: accounts },
        ]}
      />
      {isImporting && <StatementDialog onClose={() => setImporting(false)} />}
    </Page>
  );
}
