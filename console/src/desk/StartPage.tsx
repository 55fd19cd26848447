// A user's start page, which fits a phone's screen.

import { Alert, Box, Button, Group, Text } from "@mantine/core";
import { Grid3x3, Voicemail } from "lucide-react";
import { ownExtension, useGet, useSession, useTenant } from "../api";
import { CallBackButton, canCallBack } from "../calls/history/CallBackButton";
import type { Interaction } from "../calls/history/display";
import { t } from "../i18n";
import { LinkButton, Loaded, Page, Section, TextLink, tenantPath } from "../kit";
import { forwardText } from "../pbx/extensions/findings";
import { usePhone } from "../phone";
import { Entry } from "../phone/History";
import { MobileCallForm } from "../phone/MobileCall";
import { openPanel } from "../phone/store";
import { DoNotDisturb } from "./CallHandlingForm";
import { CALL_HANDLING, type ExtensionRef } from "./handling/save";
import UnreadBadge from "./voicemail/UnreadBadge";

const RECENT = 10;

function Status(path: ExtensionRef) {
  return (
    <Loaded query={useGet(CALL_HANDLING, { path })}>
      {(saved) => (
        <>
          {saved.forward?.always && (
            <Alert color="yellow" role="status">
              {forwardText(saved.forward.always)}
            </Alert>
          )}
          <DoNotDisturb {...path} saved={saved} />
        </>
      )}
    </Loaded>
  );
}

function RecentCalls({ tenant, extension }: ExtensionRef) {
  const query = useGet("/v1/tenants/{tenant}/interactions", { path: { tenant }, query: { extension, limit: RECENT } });
  const isReady = usePhone().phase === "ready";
  const actionOf = (call: Interaction) => {
    if (canCallBack(call, extension)) return <CallBackButton call={call} size="xs" />;
    return isReady ? undefined : null;
  };
  const all = (
    <Text size="sm">
      <TextLink href={tenantPath(tenant, "history")}>{t("All calls")}</TextLink>
    </Text>
  );
  return (
    <Section title={t("Recent calls")} actions={all}>
      <Loaded query={query}>
        {({ items }) =>
          items.length === 0 ? (
            <Text size="sm" c="dimmed">
              {t("A call appears here when it has ended.")}
            </Text>
          ) : (
            <Box component="ul" m={0} p={0}>
              {items.map((call) => (
                <Entry key={call.id} {...{ call, extension }} action={actionOf(call)} />
              ))}
            </Box>
          )
        }
      </Loaded>
    </Section>
  );
}

export default function StartPage() {
  const [tenant, session] = [useTenant(), useSession()];
  const path = { tenant, extension: ownExtension(session, tenant) ?? "" };
  return (
    <Page width="narrow" title={t("My phone")} description={t("Extension {number}", { number: path.extension })}>
      {session.phone && (
        <Group gap="xs">
          <Button flex="auto" h={44} leftSection={<Grid3x3 size={18} />} onClick={openPanel}>
            {t("Keypad")}
          </Button>
          <LinkButton
            href={tenantPath(tenant, "voicemail")}
            flex="auto"
            h={44}
            variant="default"
            leftSection={<Voicemail size={18} />}
            rightSection={<UnreadBadge />}
          >
            {t("Voicemail")}
          </LinkButton>
        </Group>
      )}
      <MobileCallForm />
      <Status {...path} />
      <RecentCalls {...path} />
    </Page>
  );
}
