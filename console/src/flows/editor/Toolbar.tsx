// The editor's commands.

import { ActionIcon, Button, Menu } from "@mantine/core";
import { useHotkeys } from "@mantine/hooks";
import { CircleAlert, Copy, Ellipsis, Play, Redo2, RotateCcw, Trash2, Undo2 } from "lucide-react";
import { Suspense, useState } from "react";
import { api } from "../../api";
import { t } from "../../i18n";
import { ConfirmDialog, RESTORABLE, tenantPath, useNavigate } from "../../kit";
import { labelOf } from "../../kit/names";
import { errorsOf } from "../model/problems";
import { fetchFlow, FLOW } from "../queries";
import { NewFlowDialog } from "./onDemand";
import { forgetFlow } from "./storage";
import { useEditor } from "./useEditor";

function MoreMenu({ numbers }: { numbers: string[] }) {
  const { tenant, flow, base, isDirty, revertTo } = useEditor();
  const navigate = useNavigate();
  const [dialog, setDialog] = useState<"discard" | "delete" | "copy">();
  const onClose = () => setDialog(undefined);
  const leave = () => {
    forgetFlow(tenant, flow.name);
    navigate(tenantPath(tenant, "flows"));
  };
  const discard = async () => {
    const saved = await fetchFlow(tenant, flow.name);
    return saved ? revertTo(saved) : leave();
  };
  const remove = () => api.delete(FLOW, { path: { tenant, key: flow.name } }).then(leave);
  return (
    <>
      <Menu position="bottom-end">
        <Menu.Target>
          <ActionIcon variant="default" size="input-sm" aria-label={t("More actions")}>
            <Ellipsis size={16} />
          </ActionIcon>
        </Menu.Target>
        <Menu.Dropdown>
          <Menu.Item leftSection={<Copy size={15} />} onClick={() => setDialog("copy")}>
            {t("Duplicate call flow")}
          </Menu.Item>
          <Menu.Item leftSection={<RotateCcw size={15} />} disabled={!isDirty} onClick={() => setDialog("discard")}>
            {t("Discard draft")}
          </Menu.Item>
          {base && (
            <Menu.Item c="var(--tone-bad)" leftSection={<Trash2 size={15} />} onClick={() => setDialog("delete")}>
              {t("Delete call flow")}
            </Menu.Item>
          )}
        </Menu.Dropdown>
      </Menu>
      <Suspense>{dialog === "copy" && <NewFlowDialog original={flow} onClose={onClose} />}</Suspense>
      <ConfirmDialog
        opened={dialog === "discard"}
        title={t("Discard the draft?")}
        message={base ? t("The editor returns to the saved call flow.") : t("This call flow has never been saved.")}
        confirmLabel={t("Discard draft")}
        onConfirm={discard}
        onClose={onClose}
      />
      <ConfirmDialog
        opened={dialog === "delete"}
        title={t("Delete call flow {name}?", { name: labelOf(flow) })}
        message={
          numbers.length > 0
            ? t("First route these numbers elsewhere: {numbers}.", { numbers: numbers.join(", ") })
            : RESTORABLE
        }
        success={t("Call flow deleted")}
        onConfirm={remove}
        onClose={onClose}
      />
    </>
  );
}

interface ToolbarProps {
  numbers: string[];
  onProblems: () => void;
  onSimulate: () => void;
  onReview: () => void;
}

export function Toolbar({ numbers, onProblems, onSimulate, onReview }: ToolbarProps) {
  const { actions, canUndo, canRedo, problems } = useEditor();
  useHotkeys([
    ["mod+Z", actions.undo],
    ["mod+shift+Z", actions.redo],
    ["mod+Y", actions.redo],
  ]);
  const tone = errorsOf(problems).length > 0 ? "var(--tone-bad)" : "var(--tone-warning)";
  const icon = { variant: "default", size: "input-sm" };
  return (
    <>
      {problems.length > 0 && (
        <Button variant="subtle" c={tone} leftSection={<CircleAlert size={15} />} onClick={onProblems}>
          {t("{count, plural, one {# problem} other {# problems}}", { count: problems.length })}
        </Button>
      )}
      <ActionIcon.Group>
        <ActionIcon {...icon} aria-label={t("Undo")} title={t("Undo")} disabled={!canUndo} onClick={actions.undo}>
          <Undo2 size={16} />
        </ActionIcon>
        <ActionIcon {...icon} aria-label={t("Redo")} title={t("Redo")} disabled={!canRedo} onClick={actions.redo}>
          <Redo2 size={16} />
        </ActionIcon>
      </ActionIcon.Group>
      <MoreMenu numbers={numbers} />
      <Button variant="default" leftSection={<Play size={15} />} onClick={onSimulate}>
        {t("Simulate")}
      </Button>
      <Button onClick={onReview}>{t("Review and save")}</Button>
    </>
  );
}
