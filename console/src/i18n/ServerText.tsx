// Shows a sentence of the server in the console's words, which load when the first one appears.

import { useQuery } from "@tanstack/react-query";
import { errorText } from "../api";
import { useNames } from "../kit/names";

/** `null` if the wordings did not load. */
const useMessages = () =>
  useQuery({
    queryKey: ["server messages"],
    queryFn: () => import("./server/messages").catch(() => null),
    structuralSharing: false,
    meta: { constant: true },
  }).data;

export function ServerWarning({ text }: { text: string }) {
  const [messages, names] = [useMessages(), useNames()];
  return messages === null ? errorText(text) : messages?.warningText(text, names);
}

export function ImportNote({ text }: { text: string }) {
  const messages = useMessages();
  return messages === null ? errorText(text) : messages?.noteText(text);
}
