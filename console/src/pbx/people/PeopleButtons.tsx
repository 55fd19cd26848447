import { Button } from "@mantine/core";
import { Upload, UserPlus } from "lucide-react";
import { type ReactNode, Suspense, lazy, useState } from "react";
import { useMay, useTenant } from "../../api";
import { t } from "../../i18n";
import { LinkButton, tenantPath } from "../../kit";

const AddPerson = lazy(() => import("./AddPerson"));

/** The two ways to add people. */
export function PeopleButtons(): ReactNode {
  const [tenant, may] = [useTenant(), useMay()];
  const [isAdding, setAdding] = useState(false);
  if (!may("POST /v1/tenants/{tenant}/people")) return null;
  const href = tenantPath(tenant, "import-people");
  return (
    <>
      <LinkButton href={href} variant="default" leftSection={<Upload size={16} />}>
        {t("Import people")}
      </LinkButton>
      <Button leftSection={<UserPlus size={16} />} onClick={() => setAdding(true)}>
        {t("Add person")}
      </Button>
      <Suspense>{isAdding && <AddPerson onClose={() => setAdding(false)} />}</Suspense>
    </>
  );
}
