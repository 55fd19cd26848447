import { Button, Group, SegmentedControl, Text } from "@mantine/core";
import { FileText, Voicemail } from "lucide-react";
import type { ReactElement } from "react";
import { useAll, useSession, useTenant } from "../../api";
import { rich, t } from "../../i18n";
import {
  AudioPlayer,
  DataTable,
  LinkButton,
  Page,
  StatusBadge,
  TextLink,
  tenantPath,
  useAction,
  useUrlState,
} from "../../kit";
import { formatDateTime, formatDuration, formatPhone } from "../../kit";
import { MAILBOXES as SHARED, labelOf } from "../../pbx/mailboxes/mailbox";
import { Transcript } from "../../speech/Transcript";
import { useTenantPhone } from "../useTenantPhone";
import { type Message, contentUrl, describe, downloadMessage, isFax, markHeard, senderOf } from "./message";
import { MessageActions } from "./MessageActions";

const STATUS_OPTIONS = [
  { value: "false", label: t("New") },
  { value: "true", label: t("Heard") },
];
const MAILBOXES = [
  { value: "own", label: t("My mailbox") },
  { value: "all", label: t("All mailboxes") },
];

function Sender({ message }: { message: Message }): ReactElement {
  const path = { tenant: useTenant(), id: message.id };
  return (
    <>
      <Group gap="0 8px">
        <Text inherit fw={message.heard ? 400 : 700}>
          {senderOf(message)}
        </Text>
        {!message.heard && <StatusBadge tone="info">{t("New")}</StatusBadge>}
        {isFax(message) && message.gaps > 0 && <StatusBadge tone="warning">{t("Incomplete")}</StatusBadge>}
      </Group>
      {message.name && message.from && (
        <Text size="xs" c="dimmed">
          {formatPhone(message.from)}
        </Text>
      )}
      <Transcript list="messages" path={path} label={describe(message)} summary={message.transcript} />
    </>
  );
}

/** An administrator who plays another user's message leaves it new, so that its owner still notices it. */
function Content({ message, isOwn }: { message: Message; isOwn: boolean }): ReactElement {
  const tenant = useTenant();
  const opened = useAction(async () => isOwn && markHeard(tenant, message));
  const open = useAction(() => downloadMessage(tenant, message), { onSuccess: () => opened.run() });
  if (!isFax(message)) {
    return <AudioPlayer url={contentUrl(tenant, message)} label={describe(message)} onPlay={() => opened.run()} />;
  }
  return (
    <Button variant="default" size="xs" leftSection={<FileText size={14} />} onClick={() => open.run()}>
      {t("Download fax")}
    </Button>
  );
}

const lengthOf = (message: Message): string =>
  isFax(message)
    ? t("{count, plural, one {# page} other {# pages}}", { count: message.pages })
    : formatDuration(message.seconds);

export default function VoicemailPage(): ReactElement {
  const tenant = useTenant();
  const { role } = useSession();
  const extension = useTenantPhone(tenant)?.extension;
  const [mailbox, setMailbox] = useUrlState("mailbox", "own");
  const canChoose = extension !== undefined && role !== "user" && role !== "supervisor";
  const showsOwn = extension !== undefined && (mailbox === "own" || !canChoose);
  const shared = useAll(SHARED, { path: { tenant }, live: false }).data ?? [];
  const isMember = shared.some(({ members }) => members?.includes(extension ?? ""));
  const mailboxOf = ({ extension: number }: Message): string =>
    labelOf(shared.find((one) => one.number === number) ?? { number });
  const description = showsOwn ? (
    <>
      {rich("Callers reach your voicemail when you forward calls to it under <link>Call handling</link>.", {
        link: (text) => <TextLink href={tenantPath(tenant, "call-handling")}>{text}</TextLink>,
      })}
    </>
  ) : (
    t("Voicemail and faxes for all extensions appear here.")
  );
  return (
    <Page
      title={t("Voicemail")}
      description={
        showsOwn
          ? t("Voicemail and faxes for extension {extension}.", { extension })
          : t("Voicemail and faxes for all extensions.")
      }
      actions={
        <>
          {canChoose && (
            <SegmentedControl aria-label={t("Mailbox")} data={MAILBOXES} value={mailbox} onChange={setMailbox} />
          )}
          {extension !== undefined && (
            <LinkButton href={tenantPath(tenant, "voicemail", "greetings")} variant="default">
              {t("Greetings")}
            </LinkButton>
          )}
        </>
      }
    >
      <DataTable
        list="/v1/tenants/{tenant}/messages"
        label={t("Messages")}
        rowKey={({ id }) => id}
        search={t("Name, number or text")}
        defaultSort="-time"
        query={showsOwn ? { filter: `readers:${extension}` } : undefined}
        filters={[{ field: "heard", label: t("Status"), options: STATUS_OPTIONS }]}
        csv={["time", "extension", "from", "name", "seconds", "pages", "heard"]}
        columns={[
          { header: t("From"), sort: "from", cell: (message) => <Sender message={message} /> },
          (!showsOwn || isMember) && { header: t("Mailbox"), sort: "extension", cell: mailboxOf },
          { header: t("Received"), sort: "time", secondary: true, cell: ({ time }) => formatDateTime(time) },
          { header: t("Length"), sort: "seconds", secondary: true, cell: lengthOf },
          {
            header: "",
            cell: (message) => (
              <Group gap="xs" justify="flex-end" wrap="nowrap">
                <Content message={message} isOwn={message.readers.includes(extension ?? "")} />
                <MessageActions message={message} />
              </Group>
            ),
          },
        ]}
        empty={{ icon: Voicemail, title: t("No messages"), description }}
      />
    </Page>
  );
}
