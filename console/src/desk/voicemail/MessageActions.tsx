import { ActionIcon, Menu } from "@mantine/core";
import { Check, Download, Ellipsis, Phone, Trash2 } from "lucide-react";
import { type ReactElement, useState } from "react";
import { api, useTenant } from "../../api";
import { ConfirmDialog, useAction } from "../../kit";
import { isDialable } from "../../phone";
import { useTenantPhone } from "../useTenantPhone";
import { type Message, describe, downloadMessage, isFax, markHeard } from "./message";

export function MessageActions({ message }: { message: Message }): ReactElement {
  const tenant = useTenant();
  const phone = useTenantPhone(tenant);
  const [isDeleting, setDeleting] = useState(false);
  const heard = useAction(() => markHeard(tenant, message));
  const download = useAction(() => downloadMessage(tenant, message));
  const canCallBack = phone && isDialable(message.from) && !isFax(message);
  return (
    <>
      <Menu position="bottom-end">
        <Menu.Target>
          <ActionIcon variant="default" size={30} aria-label={`Actions for the ${describe(message)}`}>
            <Ellipsis size={16} />
          </ActionIcon>
        </Menu.Target>
        <Menu.Dropdown>
          {canCallBack && (
            <Menu.Item leftSection={<Phone size={15} />} onClick={() => phone.dial(message.from)}>
              Call back
            </Menu.Item>
          )}
          {!message.heard && (
            <Menu.Item leftSection={<Check size={15} />} onClick={() => heard.run()}>
              {isFax(message) ? "Mark as read" : "Mark as heard"}
            </Menu.Item>
          )}
          <Menu.Item leftSection={<Download size={15} />} onClick={() => download.run()}>
            Download
          </Menu.Item>
          <Menu.Item c="var(--tone-bad)" leftSection={<Trash2 size={15} />} onClick={() => setDeleting(true)}>
            Delete
          </Menu.Item>
        </Menu.Dropdown>
      </Menu>
      <ConfirmDialog
        opened={isDeleting}
        onClose={() => setDeleting(false)}
        title={`Delete the ${describe(message)}?`}
        message="This cannot be undone."
        success="Message deleted"
        onConfirm={() => api.delete("/v1/tenants/{tenant}/messages/{id}", { path: { tenant, id: message.id } })}
      />
    </>
  );
}
