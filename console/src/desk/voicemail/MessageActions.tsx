import { ActionIcon, Menu } from "@mantine/core";
import { Check, Download, Ellipsis, Forward, Phone, Smartphone, Trash2 } from "lucide-react";
import { type ReactElement, useState } from "react";
import { api, useTenant } from "../../api";
import { t } from "../../i18n";
import { ConfirmDialog, toast, useAction } from "../../kit";
import { isDialable } from "../../phone";
import { useMobileCall } from "../../phone/MobileCall";
import { useTenantPhone } from "../useTenantPhone";
import { ForwardDialog } from "./ForwardDialog";
import { type Message, describe, downloadMessage, isFax, markHeard } from "./message";

export function MessageActions({ message }: { message: Message }): ReactElement {
  const tenant = useTenant();
  const phone = useTenantPhone(tenant);
  const [isDeleting, setDeleting] = useState(false);
  const [isForwarding, setForwarding] = useState(false);
  const heard = useAction(() => markHeard(tenant, message));
  const download = useAction(() => downloadMessage(tenant, message));
  const mobile = useMobileCall();
  const path = { tenant, id: message.id };
  const restore = () => api.post("/v1/tenants/{tenant}/messages/{id}/restore", { path });
  const remove = async () => {
    await api.delete("/v1/tenants/{tenant}/messages/{id}", { path });
    toast.undoable(t("Message deleted"), restore);
  };
  const canCallBack = phone && isDialable(message.from) && !isFax(message);
  return (
    <>
      <Menu position="bottom-end">
        <Menu.Target>
          <ActionIcon
            variant="default"
            size={30}
            aria-label={t("Actions for the {message}", { message: describe(message) })}
          >
            <Ellipsis size={16} />
          </ActionIcon>
        </Menu.Target>
        <Menu.Dropdown>
          {canCallBack && (
            <Menu.Item leftSection={<Phone size={15} />} onClick={() => phone.dial(message.from)}>
              {t("Call back")}
            </Menu.Item>
          )}
          {canCallBack && mobile && /^\+?\d+$/.test(message.from) && (
            <Menu.Item leftSection={<Smartphone size={15} />} onClick={() => mobile.dial(message.from)}>
              {t("Call from my mobile")}
            </Menu.Item>
          )}
          {!message.heard && (
            <Menu.Item leftSection={<Check size={15} />} onClick={() => heard.run()}>
              {isFax(message) ? t("Mark as read") : t("Mark as heard")}
            </Menu.Item>
          )}
          <Menu.Item leftSection={<Forward size={15} />} onClick={() => setForwarding(true)}>
            {t("Forward a copy")}
          </Menu.Item>
          <Menu.Item leftSection={<Download size={15} />} onClick={() => download.run()}>
            {t("Download")}
          </Menu.Item>
          <Menu.Item c="var(--tone-bad)" leftSection={<Trash2 size={15} />} onClick={() => setDeleting(true)}>
            {t("Delete")}
          </Menu.Item>
        </Menu.Dropdown>
      </Menu>
      {isForwarding && <ForwardDialog message={message} onClose={() => setForwarding(false)} />}
      <ConfirmDialog
        opened={isDeleting}
        onClose={() => setDeleting(false)}
        title={t("Delete the {message}?", { message: describe(message) })}
        message={t("It goes to the trash, if that has room. An administrator can restore it from there.")}
        onConfirm={remove}
      />
    </>
  );
}
