import { Button } from "@mantine/core";
import { Phone, Plus } from "lucide-react";
import { Suspense, lazy, useState } from "react";
import { useMayAdminister, useSession, useTenant } from "../../api";
import { t } from "../../i18n";
import { DataTable, Page, formatPhone, tenantPath } from "../../kit";
import { PeopleButtons } from "../people/PeopleButtons";
import { numbersOf, useNumbers } from "../routing/numbers";
import { EXTENSION, type Extension, RegistrationBadge } from "./extension";
import { NewExtension } from "./NewExtension";

const BulkChange = lazy(() => import("./BulkChange"));
const NewPbx = lazy(() => import("./NewPbx"));

function handling({ do_not_disturb, forward }: Extension): string | undefined {
  if (forward?.always) return t("All calls to {always}", { always: formatPhone(forward.always) });
  if (do_not_disturb) return t("Do not disturb");
  return forward?.no_answer && t("Unanswered to {noAnswer}", { noAnswer: formatPhone(forward.no_answer) });
}

export default function ExtensionList() {
  const tenant = useTenant();
  const numbers = useNumbers().data;
  const [isAdding, setAdding] = useState(false);
  const [isChanging, setChanging] = useState(false);
  const [isAddingPbx, setAddingPbx] = useState(false);
  const isOperator = useSession().role === "operator";
  const add = useMayAdminister(`PUT ${EXTENSION}`) && (
    <>
      <Button variant="default" onClick={() => setChanging(true)}>
        {t("Change several")}
      </Button>
      <Button variant="default" leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
        {t("Add extension")}
      </Button>
      {isOperator && (
        <Button variant="default" onClick={() => setAddingPbx(true)}>
          {t("Add PBX")}
        </Button>
      )}
      <PeopleButtons />
    </>
  );
  return (
    <Page title={t("Extensions")} description={t("The SIP accounts of your people and phones.")} actions={add}>
      <DataTable
        list="/v1/tenants/{tenant}/extensions"
        label={t("Extensions")}
        rowKey={({ number }) => number}
        rowHref={({ number }) => tenantPath(tenant, "extensions", number)}
        search={t("Name, number or e-mail")}
        defaultSort="number"
        csv={["number", "name", "email", "caller_id", "group", "registrations"]}
        columns={[
          { header: t("Extension"), sort: "number", cell: ({ number }) => number },
          { header: t("Name"), sort: "name", cell: ({ name }) => name },
          {
            header: t("Status"),
            sort: "registrations",
            cell: (extension) => <RegistrationBadge extension={extension} />,
          },
          {
            header: t("Direct numbers"),
            secondary: true,
            cell: ({ number = "" }) => numbersOf(numbers, { extension: number }).map(formatPhone).join(", "),
          },
          { header: t("Call handling"), secondary: true, cell: handling },
          { header: t("E-mail"), sort: "email", secondary: true, cell: ({ email }) => email },
        ]}
        empty={{
          icon: Phone,
          title: t("No extensions yet"),
          description: t("Add an extension for each person. It works with a desk phone, a softphone or the browser."),
        }}
      />
      {isAdding && <NewExtension onClose={() => setAdding(false)} />}
      <Suspense>{isChanging && <BulkChange onClose={() => setChanging(false)} />}</Suspense>
      <Suspense>{isAddingPbx && <NewPbx onClose={() => setAddingPbx(false)} />}</Suspense>
    </Page>
  );
}
