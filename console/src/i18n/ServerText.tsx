// Shows a sentence of the server in the console's words, which load when the first one appears.

import { useQuery } from "@tanstack/react-query";
import { errorText } from "../api";
import type { Message } from "../api/types";
import { useNames } from "../kit/names";

/** `null` if the wordings did not load. */
const useMessages = () =>
  useQuery({
    queryKey: ["server messages"],
    queryFn: () => import("./server/messages").catch(() => null),
    structuralSharing: false,
    meta: { constant: true },
  }).data;

export function ServerWarning({ warning }: { warning: Message }) {
  const [messages, names] = [useMessages(), useNames()];
  return messages === null ? errorText(warning.text) : messages?.warningText(warning, names);
}

/** `fields` are those whose columns the page can name. */
export function ImportNote({ note, fields }: { note: Message; fields?: object }) {
  const messages = useMessages();
  return messages === null ? errorText(note.text) : messages?.noteText(note, fields);
}
