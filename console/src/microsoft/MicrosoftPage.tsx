import { useAll, useTenant } from "../api";
import { t } from "../i18n";
import { Loaded, Page } from "../kit";
import { OutlookApp } from "./OutlookApp";
import { People } from "./People";

export default function MicrosoftPage() {
  const apps = useAll("/v1/tenants/{tenant}/microsoft-apps", { path: { tenant: useTenant() } });
  return (
    <Page
      title="Microsoft 365"
      description={t(
        "Outlook calendars set do not disturb, and Teams users make and take the calls of their extensions.",
      )}
    >
      <Loaded query={apps}>{([app]) => <OutlookApp app={app} />}</Loaded>
      <People />
    </Page>
  );
}
