import { Button, Text } from "@mantine/core";
import { Check, CheckCheck, CircleAlert, CircleHelp, Clock, MessageSquare } from "lucide-react";
import { Fragment } from "react";
import { t } from "../i18n";
import { EmptyState, Loaded, formatMoney } from "../kit";
import classes from "./chat.module.css";
import { LinkedText } from "./LinkedText";
import { type Conversation, type Message, dayOf, isOutgoing, isOwn, timeOf, titleOf } from "./model";
import { useChat, useHistory, useLiveConversation, useMarkRead } from "./queries";

const DELIVERY = {
  queued: { icon: Clock, label: t("Sending") },
  sent: { icon: Check, label: t("Sent") },
  delivered: { icon: CheckCheck, label: t("Delivered") },
  failed: { icon: CircleAlert, label: t("Not delivered") },
  unknown: { icon: CircleHelp, label: t("Delivery unknown") },
};

function Delivery({ sms: { state, parts, price, error } }: { sms: NonNullable<Message["sms"]> }) {
  const currency = useChat().data?.currency;
  if (state === "received") return null;
  const { icon: Icon, label } = DELIVERY[state];
  return (
    <>
      {parts > 1 && ` · ${t("{count, plural, one {# part} other {# parts}}", { count: parts })}`}
      {Number(price) > 0 && ` · ${formatMoney(price, currency)}`}
      {" · "}
      <span className={classes.delivery} data-state={state}>
        <Icon size={13} /> {error ? `${label}: ${error}` : label}
      </span>
    </>
  );
}

function Bubble({ message, conversation, own }: { message: Message; conversation: Conversation; own: string }) {
  const isOut = isOutgoing(message, own);
  const unnamed = isOut ? "API" : titleOf(conversation);
  const sender = isOwn(message, own) ? t("You") : message.from_name || message.from || unnamed;
  return (
    <div className={classes.message} data-outgoing={isOut || undefined}>
      <div className={classes.bubble} dir="auto">
        <LinkedText text={message.text} />
      </div>
      <Text size="xs" c="dimmed">
        {sender} · <time dateTime={message.at}>{timeOf(message.at)}</time>
        {message.sms && <Delivery sms={message.sms} />}
      </Text>
    </div>
  );
}

export function Messages({ conversation, own }: { conversation: Conversation; own: string }) {
  const history = useHistory(conversation.id);
  const messages = (history.data?.pages ?? []).flatMap(({ items }) => items).reverse();
  const days = messages.map(({ at }) => dayOf(at));
  useLiveConversation(conversation.id);
  useMarkRead(conversation.id, messages.at(-1)?.number, conversation.unread > 0);
  return (
    <div className={classes.history} role="log" aria-label={t("Messages")} tabIndex={0}>
      <div className={classes.messages}>
        <Loaded query={history}>
          {() =>
            messages.length === 0 && (
              <EmptyState
                icon={MessageSquare}
                title={t("No messages yet")}
                description={t("Write the first one below.")}
              />
            )
          }
        </Loaded>
        {history.hasNextPage && (
          <Button
            variant="default"
            size="xs"
            mx="auto"
            loading={history.isFetchingNextPage}
            onClick={() => void history.fetchNextPage()}
          >
            {t("Show earlier messages")}
          </Button>
        )}
        {messages.map((message, index) => (
          <Fragment key={message.number}>
            {days[index] !== days[index - 1] && <div className={classes.day}>{days[index]}</div>}
            <Bubble message={message} conversation={conversation} own={own} />
          </Fragment>
        ))}
      </div>
    </div>
  );
}
