import { Button } from "@mantine/core";
import { Suspense, lazy, useState } from "react";
import { useMay } from "../../api";
import { t } from "../../i18n";

const RemovePerson = lazy(() => import("./RemovePerson"));

export function RemoveButton({ number }: { number: string }) {
  const [isOpen, setOpen] = useState(false);
  if (!useMay()("POST /v1/tenants/{tenant}/people/{number}/remove")) return null;
  return (
    <>
      <Button variant="default" c="var(--tone-bad)" onClick={() => setOpen(true)}>
        {t("Remove person")}
      </Button>
      <Suspense>{isOpen && <RemovePerson number={number} onClose={() => setOpen(false)} />}</Suspense>
    </>
  );
}
