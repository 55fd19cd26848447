import { Badge, Button, Text, TextInput, UnstyledButton } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { Search } from "lucide-react";
import { useState } from "react";
import { t } from "../i18n";
import { Loaded, formatPhone, matchesSearch } from "../kit";
import classes from "./chat.module.css";
import { ChatAvatar } from "./ChatAvatar";
import { useRecipients } from "./contacts";
import {
  type Conversation,
  PRESENCE_LABELS,
  type Person,
  directId,
  isOwn,
  smsId,
  timeOrDayOf,
  titleOf,
  unstarted,
} from "./model";
import { useChat, useConversations } from "./queries";

export const PAGE_SIZE = 100;
const LIMIT_MAX = 1000;
const COLLEAGUES_SHOWN = 50;

interface Props {
  own: string;
  people: Person[];
  selected: string;
  onSelect: (conversation: Conversation) => void;
}

function preview({ kind, last_message: last }: Conversation, own: string) {
  if (!last) return undefined;
  const sender = isOwn(last, own) ? t("You") : kind !== "direct" && (last.from_name || last.from);
  return sender ? `${sender}: ${last.text}` : last.text;
}

function Row({ conversation, own, people, selected, onSelect }: Props & { conversation: Conversation }) {
  const { id, kind, partner, unread, last_message: last } = conversation;
  const presence = kind === "direct" ? people.find(({ extension }) => extension === partner)?.presence : undefined;
  const empty = kind === "sms" ? t("SMS to {number}", { number: formatPhone(partner) }) : t("No messages yet");
  const fallback = presence ? `${partner} · ${PRESENCE_LABELS[presence]}` : empty;
  return (
    <UnstyledButton className={classes.row} aria-current={id === selected} onClick={() => onSelect(conversation)}>
      <ChatAvatar kind={kind} title={conversation.title} presence={presence} />
      <Text span size="sm" fw={unread ? 700 : 500} truncate>
        {titleOf(conversation)}
      </Text>
      <Text span size="xs" c="dimmed" ta="right">
        {last && timeOrDayOf(last.at)}
      </Text>
      <Text span size="xs" c={unread ? undefined : "dimmed"} truncate className={classes.preview}>
        {preview(conversation, own) ?? fallback}
      </Text>
      {unread > 0 && (
        <Badge component="span" size="sm" variant="filled" tt="none" ml="auto">
          {t("{unread} new", { unread })}
        </Badge>
      )}
    </UnstyledButton>
  );
}

/** The colleagues that match the search and have no listed conversation. */
function colleagues({ own, people }: Props, listed: Conversation[], search: string) {
  const known = new Set(listed.map(({ id }) => id));
  const matches = ({ name, extension }: Person) => matchesSearch(`${name} ${extension}`, search);
  return people
    .filter((person) => person.extension !== own && !known.has(directId(own, person.extension)) && matches(person))
    .sort((one, other) => Number(one.presence === "offline") - Number(other.presence === "offline"))
    .slice(0, COLLEAGUES_SHOWN)
    .flatMap(({ extension }) => unstarted(directId(own, extension), own, people) ?? []);
}

/** The contacts that match the search and have no listed conversation, if the user can send SMS. */
function useContacts({ own }: Props, listed: Conversation[], search: string): Conversation[] {
  const did = useChat().data?.sms_numbers[0];
  const recipients = useRecipients(did ? search : "");
  if (!did) return [];
  // The phone book may have a number in national form.
  const isListed = (number: string) =>
    listed.some(({ kind, partner }) => kind === "sms" && partner.endsWith(number.replace(/^0+/, "")));
  return recipients
    .filter(({ number }, at) => !isListed(number) && recipients.findIndex((one) => one.number === number) === at)
    .flatMap(({ name, number }) => {
      const conversation = unstarted(smsId(did, number), own, []);
      return conversation ? { ...conversation, title: name } : [];
    });
}

export function ConversationList(props: Props) {
  const [typed, setTyped] = useState("");
  const [search] = useDebouncedValue(typed.trim(), 200);
  const [limit, setLimit] = useState(PAGE_SIZE);
  const query = useConversations(limit, search);
  const contacts = useContacts(props, query.data?.items ?? [], search);
  const rows = (conversations: Conversation[]) =>
    conversations.map((one) => <Row key={one.id} conversation={one} {...props} />);
  return (
    <nav className={classes.list} aria-label={t("Conversations")}>
      <TextInput
        m="sm"
        type="search"
        aria-label={t("Search conversations and colleagues")}
        placeholder={t("Name or number")}
        leftSection={<Search size={15} />}
        value={typed}
        onChange={(event) => setTyped(event.currentTarget.value)}
      />
      <div className={classes.rows}>
        <Loaded query={query}>
          {({ items, next_cursor }) => {
            const others = colleagues(props, items, search);
            return (
              <>
                {rows(items)}
                {next_cursor && limit < LIMIT_MAX && (
                  <Button variant="subtle" size="xs" fullWidth onClick={() => setLimit(limit + PAGE_SIZE)}>
                    {t("Show more")}
                  </Button>
                )}
                {others.length > 0 && <h2 className={classes.heading}>{t("Colleagues")}</h2>}
                {rows(others)}
                {contacts.length > 0 && <h2 className={classes.heading}>{t("Phone book")}</h2>}
                {rows(contacts)}
                {items.length + others.length + contacts.length === 0 && (
                  <Text size="sm" c="dimmed" ta="center" p="md">
                    {search ? t("Nobody matches your search.") : t("You have no colleagues here yet.")}
                  </Text>
                )}
              </>
            );
          }}
        </Loaded>
      </div>
    </nav>
  );
}
