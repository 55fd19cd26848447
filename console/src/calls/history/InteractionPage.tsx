// One call of the history: its outcome, the decisions that it met, and its legs.

import { Code, SimpleGrid, Text, Timeline } from "@mantine/core";
import { type Schemas, useGet, useTenant } from "../../api";
import { useContactPath } from "../../crm/contact/ContactLink";
import { t } from "../../i18n";
import { type Column, DescriptionList, LinkButton, Loaded, Page, Section, SimpleTable, useParam } from "../../kit";
import { formatDateTime, formatDuration, formatMoney, formatTime, humanize, tenantPath } from "../../kit";
import { useNames } from "../../kit/names";
import { BlockButton } from "../../pbx/blocklist/BlockButton";
import { Recordings } from "../call/CallRecordings";
import { Callee, type Cdr, Outcome, Party, partyText, useTargetName } from "../display";
import { NoteButton } from "../notes/NoteButton";
import { Notes } from "../notes/Notes";
import { OutcomeBadge, callbackText } from "./display";
import { describe, withoutRepeats } from "./timelineText";

type Detail = Schemas["InteractionDetailView"];

const LEG_COLUMNS: Column<Cdr>[] = [
  { header: t("Time"), cell: (cdr) => formatTime(cdr.start) },
  { header: t("From"), secondary: true, cell: (cdr) => <Party number={cdr.from} name={cdr.from_name} /> },
  { header: t("To"), cell: (cdr) => <Callee number={cdr.to} name={cdr.to_name} /> },
  { header: t("Result"), cell: (cdr) => <Outcome cdr={cdr} /> },
  {
    header: t("Connected"),
    align: "right",
    secondary: true,
    cell: (cdr) => cdr.answer && formatDuration(cdr.billed_s),
  },
  { header: t("Cost"), align: "right", secondary: true, cell: (cdr) => formatMoney(cdr.cost, cdr.currency) },
];

function Decisions({ call }: { call: Detail }) {
  const resources = useNames();
  const names = new Map([[call.from, call.from_name]]);
  const nameOf = useTargetName();
  for (const cdr of call.cdrs) if (cdr.to_name) names.set(cdr.to, nameOf(cdr.to_name) ?? cdr.to_name);
  const party = (number?: string | null) => nameOf(number ?? "") ?? partyText(number ?? "", names.get(number ?? ""));
  return (
    <Section
      title={t("Timeline")}
      description={call.timeline_truncated && t("The middle of this long timeline is left out.")}
    >
      <Timeline bulletSize={12} lineWidth={2}>
        {withoutRepeats(call.timeline).map((entry, index) => {
          const { text, tone } = describe(entry, party, resources);
          const itemBullet = { background: `var(--tone-${tone})`, border: 0 };
          return (
            <Timeline.Item key={index} title={text} fz="sm" styles={{ itemBullet }}>
              <Text size="xs" c="dimmed">
                {formatTime(entry.at)}
              </Text>
            </Timeline.Item>
          );
        })}
      </Timeline>
    </Section>
  );
}

function Details({ call }: { call: Detail }) {
  const { answered_by: answeredBy, mailbox, callback } = call;
  const accountCode = call.cdrs.find((cdr) => cdr.account_code)?.account_code;
  const calledBack = callback ? `${callbackText(call)}, ${formatDateTime(callback.at)}` : callbackText(call);
  return (
    <Section title={t("Details")}>
      <DescriptionList
        items={[
          { label: t("Started"), value: formatDateTime(call.started_at) },
          { label: t("Direction"), value: humanize(call.direction) },
          !!answeredBy && { label: t("Answered by"), value: partyText(answeredBy, call.answered_by_name) },
          !!mailbox && { label: t("Mailbox"), value: mailbox },
          !!calledBack && { label: t("Callback"), value: calledBack },
          !!accountCode && { label: t("Account code"), value: accountCode },
          { label: t("Talk time"), value: call.talk_s ? formatDuration(call.talk_s) : undefined },
          { label: t("Cost"), value: formatMoney(call.cost, call.currency) },
          { label: t("Interaction ID"), value: <Code style={{ overflowWrap: "anywhere" }}>{call.id}</Code> },
        ]}
      />
    </Section>
  );
}

function Actions({ call }: { call: Detail }) {
  const tenant = useTenant();
  const contact = useContactPath({ inbound: call.from, outbound: call.dialled }[call.direction]);
  return (
    <>
      <NoteButton {...{ tenant, call }} />
      {contact && (
        <LinkButton href={contact} variant="default">
          {t("Open contact")}
        </LinkButton>
      )}
      <BlockButton call={call} />
    </>
  );
}

export default function InteractionPage() {
  const tenant = useTenant();
  const id = useParam("id");
  const query = useGet("/v1/tenants/{tenant}/interactions/{id}", { path: { tenant, id } });
  const call = query.data;
  return (
    <Page
      title={
        call
          ? t("Call from {from} to {dialled}", { from: partyText(call.from), dialled: partyText(call.dialled) })
          : t("Call")
      }
      breadcrumbs={[{ label: t("Call history"), href: tenantPath(tenant, "history") }]}
      badge={call && <OutcomeBadge call={call} />}
      actions={call && <Actions call={call} />}
    >
      <Loaded query={query}>
        {(loaded) => (
          <>
            <Notes calls={[loaded]} />
            <SimpleGrid cols={{ base: 1, md: 2 }} spacing="lg">
              <Decisions call={loaded} />
              <Details call={loaded} />
            </SimpleGrid>
            {loaded.cdrs.length > 0 && (
              <Section
                title={t("Legs")}
                description={t("Open a leg to see why it ended, its audio quality and its rate.")}
              >
                <SimpleTable
                  label={t("Legs")}
                  rows={loaded.cdrs}
                  columns={LEG_COLUMNS}
                  rowKey={(cdr) => cdr.id}
                  rowHref={(cdr) => tenantPath(tenant, "calls", cdr.call)}
                />
              </Section>
            )}
            <Recordings tenant={tenant} recordings={loaded.recordings} />
          </>
        )}
      </Loaded>
    </Page>
  );
}
