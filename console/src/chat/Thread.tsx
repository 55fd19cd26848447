import { ActionIcon, Text, Title } from "@mantine/core";
import { ArrowLeft, Phone } from "lucide-react";
import { useTenant } from "../api";
import { useTenantPhone } from "../desk/useTenantPhone";
import { t } from "../i18n";
import { formatPhone } from "../kit";
import { isDialable } from "../phone";
import classes from "./chat.module.css";
import { ChatAvatar } from "./ChatAvatar";
import { Composer } from "./Composer";
import { Messages } from "./Messages";
import { type Conversation, PRESENCE_LABELS, type Person, nameOf, titleOf } from "./model";

interface Props {
  conversation: Conversation;
  own: string;
  people: Person[];
  /** Opens the conversation with this ID, or none. */
  onOpen: (id: string | null) => void;
}

function subtitle({ kind, did, members, title, partner: number }: Conversation, people: Person[], partner?: Person) {
  if (kind === "sms")
    return title === number
      ? t("SMS through {number}", { number: formatPhone(did) })
      : t("{number} · SMS through {number2}", { number: formatPhone(number), number2: formatPhone(did) });
  if (kind === "direct") return partner && `${partner.extension} · ${PRESENCE_LABELS[partner.presence]}`;
  return people
    .filter(({ extension }) => members.includes(extension))
    .map(nameOf)
    .join(", ");
}

/** Why the user cannot write to a conversation. */
function closedBecause({ kind, members, partner }: Conversation) {
  if (members.length === 0) return t("This extension was removed. You can still read the conversation.");
  return kind === "sms" && /[^+\d]/.test(partner) && t("This sender cannot receive replies.");
}

export function Thread({ conversation, own, people, onOpen }: Props) {
  const { id, kind, title, partner } = conversation;
  const phone = useTenantPhone(useTenant());
  const person = kind === "direct" ? people.find(({ extension }) => extension === partner) : undefined;
  const closed = closedBecause(conversation);
  return (
    <section
      className={classes.thread}
      aria-label={t("Conversation with {conversation}", { conversation: titleOf(conversation) })}
    >
      <div className={classes.header}>
        <ActionIcon
          hiddenFrom="md"
          variant="subtle"
          size={32}
          aria-label={t("All conversations")}
          onClick={() => onOpen(null)}
        >
          <ArrowLeft size={18} />
        </ActionIcon>
        <ChatAvatar kind={kind} title={title} presence={person?.presence} />
        <div className={classes.names}>
          <Title order={2} lineClamp={1}>
            {titleOf(conversation)}
          </Title>
          <Text size="xs" c="dimmed" truncate>
            {subtitle(conversation, people, person)}
          </Text>
        </div>
        {phone && kind !== "group" && !closed && isDialable(partner) && (
          <ActionIcon
            variant="default"
            size={36}
            aria-label={t("Call {title}", { title })}
            onClick={() => phone.dial(partner)}
          >
            <Phone size={17} />
          </ActionIcon>
        )}
      </div>
      <Messages conversation={conversation} own={own} />
      {closed ? (
        <Text className={classes.composer} size="sm" c="dimmed">
          {closed}
        </Text>
      ) : (
        <Composer conversation={conversation} onSent={(sentTo) => sentTo !== id && onOpen(sentTo)} />
      )}
    </section>
  );
}
