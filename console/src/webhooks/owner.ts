import { useParam } from "../kit";

/** The paths of a list that exists for each tenant and for the provider, whichever the page's URL names. */
export function useOwnedList(apiList: string, pageList = apiList) {
  const tenant = useParam("tenant");
  const url = tenant ? `/v1/tenants/${tenant}/${apiList}` : `/v1/${apiList}`;
  const page = tenant ? `/t/${tenant}/${pageList}` : `/${pageList}`;
  return {
    /** Empty for the provider. */
    tenant,
    url,
    page,
    urlOf: (name = "") => `${url}/${encodeURIComponent(name)}`,
    pageOf: (name = "") => `${page}/${encodeURIComponent(name)}`,
  };
}
