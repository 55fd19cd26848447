import { ActionIcon, Button } from "@mantine/core";
import { NotebookPen } from "lucide-react";
import { type ReactNode, Suspense, lazy, useState } from "react";
import { type Schemas, useMay } from "../../api";
import { t } from "../../i18n";

const NoteDialog = lazy(() => import("./NoteDialog"));

type Interaction = Schemas["InteractionView"];

/** The latest note in a few words, for a list of calls. */
export function noteSummary({ notes }: Interaction): string | undefined {
  const latest = notes?.at(-1);
  return latest?.outcome || latest?.note;
}

interface Props {
  tenant: string;
  call: Interaction;
  isIcon?: boolean;
}

export function NoteButton({ tenant, call, isIcon }: Props): ReactNode {
  const [isOpen, setOpen] = useState(false);
  if (!useMay()("PUT /v1/tenants/{tenant}/interactions/{id}/note")) return null;
  const label = call.notes?.some(({ own }) => own) ? t("Edit note") : t("Add note");
  return (
    <>
      {isIcon ? (
        <ActionIcon variant="default" aria-label={label} title={label} onClick={() => setOpen(true)}>
          <NotebookPen size={14} />
        </ActionIcon>
      ) : (
        <Button variant="default" leftSection={<NotebookPen size={16} />} onClick={() => setOpen(true)}>
          {label}
        </Button>
      )}
      <Suspense>{isOpen && <NoteDialog {...{ tenant, call }} onClose={() => setOpen(false)} />}</Suspense>
    </>
  );
}
