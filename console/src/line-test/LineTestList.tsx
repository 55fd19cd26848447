import { Button } from "@mantine/core";
import { Gauge, Plus } from "lucide-react";
import { useState } from "react";
import { type Schemas, useSession } from "../api";
import { t } from "../i18n";
import { DataTable, NO_VALUE, Page, StatusBadge, formatDate, useNow } from "../kit";
import { useTenantNames } from "../kit/names";
import { May } from "../kit/rights";
import { NewLineTest } from "./NewLineTest";
import { FORMATS, worse } from "./Result";
import { RunBadge } from "./RunBadge";

type LineTest = Schemas["LineTestView"];

const mosOf = ({ runs: [run] }: LineTest) => (run?.quality ? FORMATS.mos(worse(run.quality, "mos")) : NO_VALUE);

export default function LineTestList() {
  const [isAdding, setAdding] = useState(false);
  const [{ role }, now] = [useSession(), useNow()];
  const nameOf = useTenantNames();
  const creator = ({ created_by, reseller }: LineTest) =>
    role === "operator" && reseller ? `${created_by} (${nameOf(reseller)})` : created_by;
  return (
    <Page
      title={t("Line tests")}
      description={t("Find out before a sale how many calls a prospect's Internet connection carries.")}
      actions={
        <May to="POST /v1/line-tests">
          <Button leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
            {t("New line test")}
          </Button>
        </May>
      }
    >
      <DataTable
        list="/v1/line-tests"
        label={t("Line tests")}
        search={t("Prospect")}
        csv={false}
        rowKey={({ id }) => id}
        rowHref={({ id }) => `/line-tests/${id}`}
        columns={[
          { header: t("Prospect"), sort: "name", cell: ({ name }) => name },
          {
            header: t("Latest result"),
            cell: ({ runs: [run] }) => (run ? <RunBadge run={run} /> : <StatusBadge>{t("Not tested")}</StatusBadge>),
          },
          { header: "MOS", align: "right", secondary: true, cell: mosOf },
          { header: t("Created by"), secondary: true, cell: creator },
          {
            header: t("Link valid until"),
            sort: "expires_at",
            secondary: true,
            cell: ({ expires_at }) => (Date.parse(expires_at) > now ? formatDate(expires_at) : t("Expired")),
          },
        ]}
        empty={{
          icon: Gauge,
          title: t("No line tests yet"),
          description: t("Create a link and send it to a prospect. The result appears here."),
        }}
      />
      {isAdding && <NewLineTest onClose={() => setAdding(false)} />}
    </Page>
  );
}
