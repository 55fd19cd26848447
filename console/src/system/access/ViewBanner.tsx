import { Alert, Box, Button, Group } from "@mantine/core";
import { reloadAtLiveNode, useSession } from "../../api";
import { stopViewing } from "../../api/viewAs";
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
            <b>You are viewing as {session.name || session.email}.</b> The view is read-only and audited, and has no
            messages or audio.
          </span>
          <Button size="xs" variant="default" onClick={stop}>
            Stop viewing
          </Button>
        </Group>
      </Alert>
    </Box>
  );
}
