import { useGet, useSession } from "../../api";
import { useParam } from "../../kit/hooks";

export const FEATURE_CODES = "/v1/tenants/{tenant}/feature-codes";

const POLL_MS = 60_000;

/** The tenant's feature codes. The default is the page's tenant, or else the user's own. */
export function useFeatureCodes(of?: string) {
  const [inPath, own] = [useParam("tenant"), useSession().tenant];
  const tenant = of || inPath || own || "";
  const { data } = useGet(FEATURE_CODES, { path: { tenant }, enabled: tenant !== "", every: POLL_MS });
  const code = (feature: string): string | undefined => data?.active[feature];
  return {
    /** Undefined while the table loads, and for a code that is switched off. */
    of: code,
    /** The DIDs that a user can present, by their key. */
    callerIds: data?.caller_ids ?? {},
    /** What to dial for a parking slot of one or two digits. */
    slot: (slot: string): string | undefined => {
      const park = code("park");
      const digits = data?.preset === "fusionpbx" ? slot.padStart(2, "0") : slot;
      return park && (park.startsWith("*") || digits.length === 1) ? park + digits : undefined;
    },
  };
}
