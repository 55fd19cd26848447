// Opens a call flow in the editor: the browser's draft if there is one, and otherwise the saved flow.

import { Workflow } from "lucide-react";
import { useState } from "react";
import { useMay, useTenant } from "../api";
import { t } from "../i18n";
import { EmptyState, LinkButton, Loaded, Page, tenantPath, useParam } from "../kit";
import { type Draft, readDraft } from "./editor/storage";
import { EditorContext, useEditorState } from "./editor/useEditor";
import { Workspace } from "./editor/Workspace";
import type { Flow } from "./model/flow";
import { SAVE, useSavedFlow } from "./queries";

function Editor({ tenant, draft, isReadOnly }: { tenant: string; draft: Draft; isReadOnly: boolean }) {
  return (
    <EditorContext value={useEditorState(tenant, draft, isReadOnly)}>
      <Workspace />
    </EditorContext>
  );
}

function OpenFlow({ tenant, name, saved }: { tenant: string; name: string; saved: Flow | null }) {
  const isReadOnly = !useMay()(SAVE);
  const [draft] = useState(
    () => (isReadOnly ? undefined : readDraft(tenant, name)) ?? (saved && { flow: saved, base: saved }),
  );
  if (draft) return <Editor {...{ tenant, draft, isReadOnly }} />;
  const back = (
    <LinkButton href={tenantPath(tenant, "flows")} variant="default">
      {t("All call flows")}
    </LinkButton>
  );
  return (
    <Page title={name}>
      <EmptyState icon={Workflow} title={t("This call flow does not exist")} action={back} />
    </Page>
  );
}

export default function FlowPage() {
  const [tenant, name] = [useTenant(), useParam("name")];
  const query = useSavedFlow(tenant, name, "editor");
  return <Loaded query={query}>{(saved) => <OpenFlow {...{ tenant, name, saved }} />}</Loaded>;
}
