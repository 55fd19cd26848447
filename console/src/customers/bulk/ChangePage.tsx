import type { ReactNode } from "react";
import { type Schemas, useGet } from "../../api";
import { t } from "../../i18n";
import { DescriptionList, Loaded, Page, Section, formatDateTime, useParam } from "../../kit";
import { usePlanTitle } from "../account";
import { ChangedCustomers, StateBadge, TermList, UndoButton, startText } from "./change";

function Summary({ change }: { change: Schemas["CustomerChangeView"] }): ReactNode {
  const { set, replaces, created, undone, message } = change;
  const planTitle = usePlanTitle();
  const ending = replaces?.map(planTitle);
  return (
    <Section>
      <DescriptionList
        items={[
          { label: t("Change|noun"), value: <TermList terms={set} /> },
          ending !== undefined && { label: t("Plans that end"), value: ending.join(", ") || t("None") },
          { label: t("First day"), value: startText(change) },
          { label: t("Created"), value: formatDateTime(created) },
          Boolean(undone) && { label: t("Undone|change"), value: formatDateTime(undone) },
          Boolean(message) && { label: t("Message"), value: message },
        ]}
      />
    </Section>
  );
}

export default function ChangePage(): ReactNode {
  const query = useGet("/v1/customer-changes/{id}", { path: { id: useParam("id") } });
  return (
    <Page
      title={t("Bulk change")}
      breadcrumbs={[{ label: t("Customers"), href: "/customers?tab=changes" }]}
      badge={query.data && <StateBadge state={query.data.state} />}
      actions={query.data && <UndoButton change={query.data} />}
    >
      <Loaded query={query}>
        {(change) => (
          <>
            <Summary change={change} />
            <ChangedCustomers change={change} />
          </>
        )}
      </Loaded>
    </Page>
  );
}
