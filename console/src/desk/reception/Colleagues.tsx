import { Button, Group, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { Search, SearchX, Users } from "lucide-react";
import { type ReactElement, useState } from "react";
import { type Schemas, useAll, useGet } from "../../api";
import { t } from "../../i18n";
import { EmptyState, Loaded, Section, type Tone, formatNumber, useUrlState } from "../../kit";
import { useFeatureCodes } from "../../pbx/codes/useFeatureCodes";
import classes from "../desk.module.css";
import { useTenantPhone } from "../useTenantPhone";
import { Tile } from "./Tile";

type Extension = Schemas["Extension"];

/** Users receive no events, so BLF polls. */
const BLF_POLL_MS = 1_000;
const PAGE_SIZE = 60;
const LIMIT_MAX = 1_000;

/** `talks` is true on a call, false while ringing, and undefined when idle. */
function statusOf(extension: Extension, talks?: boolean): { label: string; tone: Tone } {
  if (talks !== undefined)
    return talks ? { label: t("On a call"), tone: "bad" } : { label: t("Ringing"), tone: "warning" };
  if (extension.do_not_disturb || extension.busy_until) return { label: t("Do not disturb"), tone: "bad" };
  if (extension.forward?.always) return { label: t("Forwarded"), tone: "info" };
  return extension.registrations ? { label: t("Available"), tone: "good" } : { label: t("Offline"), tone: "neutral" };
}

function Colleague(props: { tenant: string; extension: Extension; talks?: boolean }): ReactElement {
  const { tenant, extension, talks } = props;
  const { number = "", name } = extension;
  const phone = useTenantPhone(tenant);
  const codes = useFeatureCodes(tenant);
  const [pickup, voicemail] = [codes.of("pickup"), codes.of("leave_voicemail")];
  const tile = {
    title: name || t("Extension {number}", { number }),
    subtitle: number,
    status: statusOf(extension, talks),
  };
  if (!phone) return <Tile {...tile} />;
  if (phone.extension === number) return <Tile {...tile} subtitle={t("{number} (you)", { number })} />;
  if (phone.phase === "connected") {
    return (
      <Tile {...tile} onDropCall={() => phone.transfer(number)}>
        <Button size="xs" px={8} variant="light" onClick={() => phone.transfer(number)}>
          {t("Transfer")}
        </Button>
        {voicemail && (
          <Button size="xs" px={8} variant="default" onClick={() => phone.transfer(voicemail + number)}>
            {t("To voicemail")}
          </Button>
        )}
      </Tile>
    );
  }
  const isBusy = phone.phase !== "ready";
  return (
    <Tile {...tile}>
      <Button size="xs" variant="default" disabled={isBusy} onClick={() => phone.dial(number)}>
        {t("Call|verb")}
      </Button>
      {pickup && talks === false && !isBusy && (
        <Button size="xs" variant="light" onClick={() => phone.dial(pickup + number)}>
          {t("Pick up")}
        </Button>
      )}
    </Tile>
  );
}

export function Colleagues({ tenant }: { tenant: string }): ReactElement {
  const [search, setSearch] = useUrlState("q");
  const [q] = useDebouncedValue(search.trim(), 200);
  const [limit, setLimit] = useState(PAGE_SIZE);
  const path = { tenant };
  const extensions = useGet("/v1/tenants/{tenant}/extensions", { path, query: { q, limit }, keepPrevious: true });
  const busy = useAll("/v1/tenants/{tenant}/busy", { path, every: BLF_POLL_MS });
  const talks = new Map(busy.data?.map((one) => [one.number, one.talks]));
  const searchBox = (
    <TextInput
      type="search"
      aria-label={t("Search colleagues")}
      placeholder={t("Name or extension")}
      leftSection={<Search size={15} />}
      value={search}
      onChange={(event) => setSearch(event.currentTarget.value)}
    />
  );
  const empty = q
    ? { icon: SearchX, title: t("No matches"), description: t("Try another name or extension.") }
    : { icon: Users, title: t("No extensions yet"), description: t("Each extension appears here with its status.") };
  return (
    <Section title={t("Colleagues")} actions={searchBox}>
      <Loaded query={extensions}>
        {({ items, total, next_cursor }) => (
          <>
            {items.length === 0 && <EmptyState {...empty} />}
            <div className={classes.grid}>
              {items.map((one) => (
                <Colleague key={one.number} tenant={tenant} extension={one} talks={talks.get(one.number ?? "")} />
              ))}
            </div>
            {next_cursor && (
              <Group justify="space-between">
                <Text size="sm" c="dimmed">
                  {t("{count} of {total} extensions. The search covers all of them.", {
                    count: formatNumber(items.length),
                    total: formatNumber(total),
                  })}
                </Text>
                {limit < LIMIT_MAX && (
                  <Button size="xs" variant="default" onClick={() => setLimit(Math.min(limit * 2, LIMIT_MAX))}>
                    {t("Show more")}
                  </Button>
                )}
              </Group>
            )}
          </>
        )}
      </Loaded>
    </Section>
  );
}
