import { useAll, useAllows } from "../../../api";
import type { Trunk } from "../model";

/** The currency of a trunk's costs, if it has a rate deck that the role may read. */
export function useCurrency({ rate_deck, inbound_rate_deck }: Trunk): string | undefined {
  const deck = rate_deck || inbound_rate_deck;
  const enabled = useAllows("GET /v1/rate-decks") && Boolean(deck);
  return useAll("/v1/rate-decks", { enabled, live: false }).data?.find(({ name }) => name === deck)?.currency;
}
