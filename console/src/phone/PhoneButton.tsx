import { type ReactElement, Suspense, lazy } from "react";
import { useSession } from "../api";

const Softphone = lazy(() => import("./Softphone"));

/** The softphone in the header. JsSIP loads only for a user with an extension. Unmounting it ends the call. */
export function PhoneButton(): ReactElement | null {
  const { phone } = useSession();
  if (!phone) return null;
  return (
    <Suspense>
      <Softphone account={phone} />
    </Suspense>
  );
}
