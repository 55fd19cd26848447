import { CloseButton, Modal } from "@mantine/core";
import { useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { Loaded } from "../../kit";
import { Board, POLL_MS } from "./Board";

export default function DisplayMode({ onClose }: { onClose: () => void }) {
  const query = useGet("/v1/tenants/{tenant}/wallboard", { path: { tenant: useTenant() }, every: POLL_MS });
  const close = <CloseButton size="lg" aria-label={t("Close")} onClick={onClose} />;
  return (
    <Modal.Root opened fullScreen onClose={onClose}>
      <Modal.Content aria-label={t("Display mode")}>
        <Loaded query={query}>
          {(board) => <Board board={board} loadedAt={query.dataUpdatedAt} action={close} />}
        </Loaded>
      </Modal.Content>
    </Modal.Root>
  );
}
