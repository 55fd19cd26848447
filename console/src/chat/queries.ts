import { useDocumentVisibility } from "@mantine/hooks";
import { useInfiniteQuery } from "@tanstack/react-query";
import { useEffect } from "react";
import { api, queryClient, useAll, useGet, useServerEvents, useTenant } from "../api";
import { queryOptions } from "../api/hooks";

const CONVERSATION = "/v1/tenants/{tenant}/chat/conversations/{conversation}";
const PAGE_SIZE = 50;
/** The role `user` receives no events about calls and registrations. */
const PRESENCE_POLL_MS = 5_000;

export const useChat = () => useGet("/v1/tenants/{tenant}/chat", { path: { tenant: useTenant() } });

export const usePeople = () =>
  useAll("/v1/tenants/{tenant}/chat/people", { path: { tenant: useTenant() }, every: PRESENCE_POLL_MS });

/** The most recent conversations, or those that match the search. */
export const useConversations = (limit: number, q?: string) =>
  useGet("/v1/tenants/{tenant}/chat/conversations", {
    path: { tenant: useTenant() },
    query: { limit, q: q || undefined },
    keepPrevious: true,
  });

/** A conversation's messages, newest first, a page at a time. */
export function useHistory(conversation: string) {
  const tenant = useTenant();
  const { meta, refetchInterval } = queryOptions({});
  return useInfiniteQuery({
    queryKey: [`/v1/tenants/${tenant}/chat/history`, conversation],
    queryFn: ({ pageParam }) =>
      api.get(`${CONVERSATION}/history`, {
        path: { tenant, conversation },
        query: { limit: PAGE_SIZE, cursor: pageParam || undefined },
      }),
    initialPageParam: "",
    getNextPageParam: (page) => page.next_cursor,
    meta,
    refetchInterval,
  });
}

export const sendMessage = (tenant: string, conversation: string, text: string) =>
  api.post(`${CONVERSATION}/messages`, { path: { tenant, conversation }, body: { text } });

/** Marks the messages up to `number` as read, while the page is visible. */
export function useMarkRead(conversation: string, number: number | undefined, hasUnread: boolean) {
  const tenant = useTenant();
  const isVisible = useDocumentVisibility() === "visible";
  useEffect(() => {
    if (!isVisible || !hasUnread || !number) return;
    // After a failure the messages stay unread, which the user sees.
    api.put(`${CONVERSATION}/read`, { path: { tenant, conversation }, body: { number } }).catch(() => undefined);
  }, [tenant, conversation, number, hasUnread, isVisible]);
}

/** Shows a change in the open conversation at once. Other events reload the page's data after a short delay. */
export function useLiveConversation(conversation: string) {
  useServerEvents((event) => {
    if (event.conversation !== conversation || event.event === "chat.read") return;
    void queryClient.invalidateQueries({ predicate: ({ queryKey }) => queryKey[1] === conversation });
  });
}
