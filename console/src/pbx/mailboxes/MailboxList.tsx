import { Inbox, Plus } from "lucide-react";
import type { ReactElement } from "react";
import { useMay, useTenant } from "../../api";
import { t } from "../../i18n";
import { DataTable, LinkButton, Page, tenantPath } from "../../kit";
import { NEW } from "../names";
import { MAILBOX, MAILBOXES } from "./mailbox";

export default function MailboxList(): ReactElement {
  const tenant = useTenant();
  const add = useMay()(`PUT ${MAILBOX}`) && (
    <LinkButton href={tenantPath(tenant, "mailboxes", NEW)} leftSection={<Plus size={16} />}>
      {t("Add shared mailbox")}
    </LinkButton>
  );
  return (
    <Page
      title={t("Shared mailboxes")}
      description={t("Voicemail for a team. Each extension also has a mailbox of its own.")}
      actions={add}
    >
      <DataTable
        list={MAILBOXES}
        label={t("Shared mailboxes")}
        rowKey={({ number = "" }) => number}
        rowHref={({ number = "" }) => tenantPath(tenant, "mailboxes", number)}
        search={t("Name or number")}
        csv={["number", "name", "members", "emails"]}
        columns={[
          { header: t("Number"), sort: "number", cell: ({ number }) => number },
          { header: t("Name"), sort: "name", cell: ({ name }) => name },
          { header: t("Members"), cell: ({ members }) => members?.join(", ") },
          { header: t("E-mail addresses"), secondary: true, cell: ({ emails }) => emails?.join(", ") },
        ]}
        empty={{
          icon: Inbox,
          title: t("No shared mailboxes yet"),
          description: t("All members of a shared mailbox are notified of its messages, and can play them."),
        }}
      />
    </Page>
  );
}
