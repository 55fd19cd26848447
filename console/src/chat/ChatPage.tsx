import { Button } from "@mantine/core";
import { MessagesSquare, Smartphone } from "lucide-react";
import { useState } from "react";
import { useGet, useSession, useTenant } from "../api";
import { t } from "../i18n";
import { EmptyState, ErrorAlert, Loading, Page, useUrlState } from "../kit";
import classes from "./chat.module.css";
import { useRecipients } from "./contacts";
import { ConversationList, PAGE_SIZE } from "./ConversationList";
import { type Person, unstarted } from "./model";
import { NewSms } from "./NewSms";
import { useChat, useConversations, usePeople } from "./queries";
import { Thread } from "./Thread";

/** The conversation with this ID, which may be among the older ones, or have no messages yet. */
function useConversation(id: string, own: string, people: Person[]) {
  const recent = useConversations(PAGE_SIZE).data;
  const listed = recent?.items.find((one) => one.id === id);
  const older = useGet("/v1/tenants/{tenant}/chat/conversations", {
    path: { tenant: useTenant() },
    query: { filter: `id:${id}` },
    enabled: Boolean(id && !listed && recent?.next_cursor),
  });
  const stored = listed ?? older.data?.items[0];
  const fresh = stored ? undefined : unstarted(id, own, people);
  const contact = useRecipients(fresh?.kind === "sms" ? fresh.partner : "").find(
    ({ number }) => number === fresh?.partner,
  );
  return stored ?? (fresh && { ...fresh, title: contact?.name ?? fresh.title });
}

export default function ChatPage() {
  const own = useSession().phone?.extension ?? "";
  const [selected, open] = useUrlState("with");
  const [isNewSms, setNewSms] = useState(false);
  const numbers = useChat().data?.sms_numbers ?? [];
  const { data: people, error } = usePeople();
  const conversation = useConversation(selected, own, people ?? []);
  const newSms = numbers.length > 0 && (
    <Button visibleFrom={conversation && "md"} leftSection={<Smartphone size={16} />} onClick={() => setNewSms(true)}>
      {t("New SMS")}
    </Button>
  );
  return (
    <Page title={t("Chat")} actions={newSms}>
      {!people && (error ? <ErrorAlert error={error} /> : <Loading />)}
      {people && (
        <div className={classes.chat} data-open={conversation ? true : undefined}>
          <ConversationList own={own} people={people} selected={selected} onSelect={({ id }) => open(id)} />
          {conversation ? (
            <Thread key={conversation.id} conversation={conversation} own={own} people={people} onOpen={open} />
          ) : (
            <div className={classes.placeholder}>
              <EmptyState
                icon={MessagesSquare}
                title={t("Choose a conversation or a colleague")}
                description={t("Your messages also reach their desk phones and softphones.")}
              />
            </div>
          )}
        </div>
      )}
      {isNewSms && <NewSms numbers={numbers} onOpen={open} onClose={() => setNewSms(false)} />}
    </Page>
  );
}
