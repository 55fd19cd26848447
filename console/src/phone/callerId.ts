// The choice of a caller ID, which the softphone dials as the feature code `caller_id`.

import { useFeatureCodes } from "../pbx/codes/useFeatureCodes";

export interface CallerId {
  did: string;
  /** What is dialled before the number. */
  prefix: string;
}

/** The DIDs that the tenant lets its users present. There are none while the code is switched off. */
export function useCallerIds(tenant?: string): CallerId[] {
  const { of, callerIds } = useFeatureCodes(tenant);
  const code = of("caller_id");
  return code ? Object.entries(callerIds).map(([key, did]) => ({ did, prefix: `${code}${key}*` })) : [];
}
