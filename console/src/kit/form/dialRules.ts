import { useGet } from "../../api";

/** A tenant's dial rules. They come with its feature codes, which every user may read. */
export const useDialRules = (tenant: string) =>
  useGet("/v1/tenants/{tenant}/feature-codes", { path: { tenant }, enabled: tenant !== "", live: false }).data
    ?.dial_rules;
