import { Alert, Group } from "@mantine/core";
import { TriangleAlert } from "lucide-react";
import { type Message, api } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, formatDateTime } from "../../kit";
import { useVersions } from "../decks/rates";
import { scheduledVersionIn } from "./messages";

/** Warns of each version of an earlier import that will replace the sheet's rates. */
export function ScheduledVersions({ deck, notes }: { deck: string; notes: Message[] }) {
  const versions = useVersions(deck).query.data?.items;
  // The notes come from the dry run, so they still name a version after it is withdrawn.
  const isScheduled = (id: string) => versions?.some((version) => version.id === id) ?? true;
  const ids = notes.flatMap((note) => scheduledVersionIn(note) ?? []).filter(isScheduled);
  return ids.map((id) => {
    // A version's ID is its effective time in milliseconds.
    const since = formatDateTime(Number(id));
    return (
      <Alert
        key={id}
        color="yellow"
        icon={<TriangleAlert size={18} />}
        title={t("A scheduled version will replace these rates")}
      >
        <Group justify="space-between" gap="xs">
          {t("On {since}, a version from an earlier import replaces all rates of this sheet.", { since })}
          <ConfirmButton
            size="xs"
            needs="DELETE /v1/rate-decks/{key}/versions/{version}"
            title={t("Withdraw the version of {since}?", { since })}
            message={t("Its rates will not take effect, even if you cancel this import.")}
            success={t("Version withdrawn")}
            onConfirm={() =>
              api.delete("/v1/rate-decks/{key}/versions/{version}", { path: { key: deck, version: id } })
            }
          >
            {t("Withdraw scheduled version")}
          </ConfirmButton>
        </Group>
      </Alert>
    );
  });
}
