// Blind and attended transfer by REFER (RFC 5589).

import type { IncomingResponse } from "jssip/lib/SIPMessage";
import { t } from "../../i18n";
import type { Call } from "./call";
import { INVALID_NUMBER, describeStatus } from "./errors";

type Report = (text: string, isError: boolean) => void;

/** Transfers `call` to `number`. With a consultation call, the transferred party takes the user's place in it. */
export function transfer(call: Call, number: string, consultation: Call | undefined, report: Report): void {
  const failed = (status?: number): void =>
    report(
      t("The transfer to {number} failed. {status}", {
        number,
        status: status ? describeStatus(status) : t("The server did not respond."),
      }),
      true,
    );
  const eventHandlers = {
    requestSucceeded: () => report(t("Transferring the call to {number}…", { number }), false),
    requestFailed: ({ response }: { response: IncomingResponse | null }) => failed(response?.status_code),
    failed: ({ status_line }: { status_line: { status_code: number } }) => failed(Number(status_line.status_code)),
    accepted: () => {
      report(t("The call was transferred to {number}.", { number }), false);
      call.hangUp();
    },
  };
  try {
    call.session?.refer(number, { eventHandlers, replaces: consultation?.session });
  } catch {
    report(INVALID_NUMBER, true);
  }
}
