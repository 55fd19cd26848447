import { Alert, Box, Button, Group } from "@mantine/core";
import { reloadAtLiveNode, useSession } from "../../api";
import { stopViewing } from "../../api/viewAs";
import { rich, t } from "../../i18n";
import { tenantPath } from "../../kit/hooks";

/** Stays in sight while staff view the console as a customer's user. */
export default function ViewBanner() {
  const session = useSession();
  const stop = () => {
    stopViewing();
    void reloadAtLiveNode(session, tenantPath(session.tenant ?? "", "users", session.email ?? ""));
  };
  return (
    <Box
      pos="sticky"
      top="var(--app-shell-header-height)"
      mb="lg"
      bg="var(--mantine-color-body)"
      style={{ zIndex: 50 }}
    >
      <Alert color="yellow" role="status" py="xs">
        <Group justify="space-between" gap="xs">
          <span>
            {rich("{value} The view is read-only and audited, and has no messages or audio.", {
              value: <b>{t("You are viewing as {name}.", { name: session.name || session.email })}</b>,
            })}
          </span>
          <Button size="xs" variant="default" onClick={stop}>
            {t("Stop viewing")}
          </Button>
        </Group>
      </Alert>
    </Box>
  );
}
