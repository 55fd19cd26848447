// All tabs of a user share one phone. The tab that holds the lock runs it; the others mirror its state and forward
// their commands. When that tab closes or reloads, the next one gets the lock and recovers the call.

import { verbatim } from "../../i18n";
import { type Command, INITIAL_STATE, type PhoneState } from "../state";
import { attach, publish } from "../store";
import { NEEDS_HTTPS } from "./errors";
import { Phone, type SipAccount } from "./phone";

type TabMessage = { state: PhoneState } | { command: Command } | { wantsState: true };

/** Starts the phone, or joins the one of another tab. Returns the function that stops it. */
export function startPhone(account: SipAccount): () => void {
  if (!isSecureContext) return showUnavailable();
  const name = verbatim(`phone ${account.uri}`);
  const channel = new BroadcastChannel(name);
  const stopping = new AbortController();
  const { signal } = stopping;
  let phone: Phone | undefined;

  const post = (message: TabMessage): void => channel.postMessage(message);
  const share = (state: PhoneState): void => {
    if (signal.aborted) return;
    publish(state);
    post({ state });
  };
  const run = (): Promise<void> => {
    if (signal.aborted) return Promise.resolve();
    phone = new Phone(account, share);
    share(phone.state);
    return new Promise((release) => signal.addEventListener("abort", () => release()));
  };

  channel.onmessage = ({ data }: MessageEvent<TabMessage>) => {
    if ("command" in data) phone?.execute(data.command);
    else if ("wantsState" in data && phone) post({ state: phone.state });
    else if ("state" in data && !phone) publish(data.state);
  };
  attach((command) => (phone ? phone.execute(command) : post({ command })));
  post({ wantsState: true });
  navigator.locks.request(name, { signal }, run).catch((error) => signal.aborted || reportError(error));

  return () => {
    stopping.abort();
    phone?.stop();
    channel.close();
    attach();
  };
}

/** Explains the problem when the user tries to call, and not on every page load. */
function showUnavailable(): () => void {
  const message = { text: NEEDS_HTTPS, isError: true };
  attach((command) => publish(command.type === "dismiss" ? INITIAL_STATE : { ...INITIAL_STATE, message }));
  return () => attach();
}
