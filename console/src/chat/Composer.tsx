import { ActionIcon, Textarea } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";
import { SendHorizontal } from "lucide-react";
import { type KeyboardEvent, useEffect, useState } from "react";
import { ApiError, errorText, useTenant } from "../api";
import { t } from "../i18n";
import classes from "./chat.module.css";
import type { Conversation } from "./model";
import { sendMessage } from "./queries";
import { SMS_PARTS_MAX, smsSize } from "./smsParts";

const TEXT_BYTES_MAX = 2048;

/** The unsent text of each conversation. */
const drafts = new Map<string, string>();

function smsCounter(text: string) {
  const { parts, left, isUnicode } = smsSize(text);
  const counter = t(
    "{count, plural, one {# SMS part} other {# SMS parts}} · {count2, plural, one {# character} " +
      "other {# characters}} left",
    { count: parts, count2: left },
  );
  return isUnicode ? t("{counter} · Special characters shorten each part", { counter }) : counter;
}

function sizeError(text: string, isSms: boolean) {
  if (isSms && smsSize(text).parts > SMS_PARTS_MAX)
    return t("An SMS can have {smsPartsMax} parts. Shorten the text.", { smsPartsMax: SMS_PARTS_MAX });
  return new Blob([text]).size > TEXT_BYTES_MAX && t("The message is too long. Send it in several pieces.");
}

function sendError(error: Error) {
  if (error instanceof ApiError && error.reason === "opted_out")
    return t("This number has opted out of your SMS. It can send START to get them again.");
  return errorText(error, error instanceof ApiError && error.field === "to" ? t("This number") : undefined);
}

export function Composer({ conversation, onSent }: { conversation: Conversation; onSent: (id: string) => void }) {
  const tenant = useTenant();
  const draft = `${tenant}/${conversation.id}`;
  const [text, setText] = useState(drafts.get(draft) ?? "");
  useEffect(() => void drafts.set(draft, text), [draft, text]);
  const isSms = conversation.kind === "sms";
  const tooLong = sizeError(text, isSms);
  const { mutate, error } = useMutation({
    mutationFn: (message: string) => sendMessage(tenant, conversation.id, message),
    // Messages that share a scope are sent one after the other, in order.
    scope: { id: draft },
    onSuccess: (sent) => onSent(sent.conversation),
    onError: (_, message) => {
      const restore = (typed = "") => (typed ? `${message}\n${typed}` : message);
      drafts.set(draft, restore(drafts.get(draft)));
      setText(restore);
    },
  });
  const maySend = text.trim() !== "" && !tooLong;
  const send = () => {
    if (!maySend) return;
    mutate(text.trim());
    setText("");
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "Enter" || event.shiftKey || event.nativeEvent.isComposing) return;
    event.preventDefault();
    send();
  };
  return (
    <div className={classes.composer}>
      <Textarea
        flex={1}
        aria-label={t("Message")}
        placeholder={isSms ? t("Write an SMS") : t("Write a message")}
        autosize
        autoFocus={matchMedia("(pointer: fine)").matches}
        maxRows={6}
        value={text}
        onChange={(event) => setText(event.currentTarget.value)}
        onKeyDown={onKeyDown}
        description={isSms && smsCounter(text)}
        error={tooLong || (error && sendError(error))}
        inputWrapperOrder={["input", "description", "error"]}
      />
      <ActionIcon size={36} aria-label={t("Send")} disabled={!maySend} onClick={send}>
        <SendHorizontal size={18} />
      </ActionIcon>
    </div>
  );
}
