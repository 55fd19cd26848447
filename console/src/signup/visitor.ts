// The requests of a visitor without a session. They go to the page's own host, because the host selects the offer.

import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { ApiError, type Schemas, apiUrl } from "../api";
import { toApiError } from "../api/error";
import { fetchPatiently } from "../failover/gateway";
import { t } from "../i18n";

export type Offer = Schemas["SignupOfferView"];
export type Plan = Schemas["SignupPlanView"];
export type SignupRequest = Schemas["SignupRequest"];

export const WELCOME_PATH = "/signup/welcome";

/** A GET, or a POST if there is a body. */
export async function ask<T>(url: string, body?: unknown): Promise<T> {
  const post = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  const response = await fetchPatiently(url, body === undefined ? undefined : post).catch(() => undefined);
  if (!response) throw new ApiError(0, t("The server does not respond. Check your connection and try again"));
  if (!response.ok) throw await toApiError(response);
  const text = await response.text();
  return (text ? JSON.parse(text) : undefined) as T;
}

export function useAnswer<T>(path: string, input: { query?: object; body?: object } = {}) {
  const url = apiUrl(path, input);
  return useQuery<T>({
    queryKey: ["visitor", url, input.body],
    queryFn: () => ask<T>(url, input.body),
    placeholderData: keepPreviousData,
    refetchOnWindowFocus: false,
    meta: { live: false },
  });
}

/** The offer of this host's sign-up page. It fails with 404 while sign-up is off. */
export const useOffer = () => useAnswer<Offer>("/v1/signup");

/** The brand of this host, or else that of the sign-up page which it offers. */
export function useHostBrand(): Offer["brand"] {
  const [own, offer] = [useAnswer<Schemas["Brand"]>("/v1/brand"), useOffer().data];
  if (own.isPending) return undefined;
  return own.data?.name ? own.data : offer?.brand;
}
