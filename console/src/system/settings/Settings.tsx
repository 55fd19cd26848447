import { Page, PageTabs } from "../../kit";
import { CdrFeeds } from "./CdrFeeds";
import { InnerNetworks } from "./InnerNetworks";
import { Issuers } from "./Issuers";
import { MailRelays } from "./MailRelays";
import { SipProxies } from "./SipProxies";
import { SpendCaps } from "./SpendCaps";

export default function Settings() {
  return (
    <Page title="Settings" description="These settings apply to the whole cluster.">
      <PageTabs
        tabs={[
          { value: "mail", label: "Mail relays", content: <MailRelays /> },
          { value: "feeds", label: "CDR feeds", content: <CdrFeeds /> },
          { value: "issuers", label: "Invoice issuers", content: <Issuers /> },
          { value: "caps", label: "Spend caps", content: <SpendCaps /> },
          { value: "networks", label: "Inner networks", content: <InnerNetworks /> },
          { value: "proxies", label: "SIP proxies", content: <SipProxies /> },
        ]}
      />
    </Page>
  );
}
