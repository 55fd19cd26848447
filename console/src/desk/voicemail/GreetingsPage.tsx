import { Select } from "@mantine/core";
import type { ReactElement } from "react";
import { useAll, useTenant } from "../../api";
import { t } from "../../i18n";
import { Page, tenantPath, useUrlState } from "../../kit";
import { Greetings } from "../../pbx/mailboxes/Greetings";
import { MAILBOXES, labelOf } from "../../pbx/mailboxes/mailbox";
import { useTenantPhone } from "../useTenantPhone";

/** The greetings of the user's own mailbox, and of the shared ones of which the user is a member. */
export default function GreetingsPage(): ReactElement {
  const tenant = useTenant();
  const own = useTenantPhone(tenant)?.extension ?? "";
  const [mailbox, setMailbox] = useUrlState("mailbox", own);
  const shared = (useAll(MAILBOXES, { path: { tenant } }).data ?? []).filter(({ members }) => members?.includes(own));
  const options = [
    { value: own, label: t("My mailbox") },
    ...shared.map((one) => ({ value: one.number ?? "", label: labelOf(one) })),
  ];
  const choice = shared.length > 0 && (
    <Select aria-label={t("Mailbox")} data={options} value={mailbox} onChange={(next) => next && setMailbox(next)} />
  );
  return (
    <Page
      width="narrow"
      title={t("Voicemail greetings")}
      breadcrumbs={[{ label: t("Voicemail"), href: tenantPath(tenant, "voicemail") }]}
      actions={choice}
    >
      {mailbox && <Greetings key={mailbox} mailbox={mailbox} />}
    </Page>
  );
}
