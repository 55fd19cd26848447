import { createContext } from "react";

export interface InPlace {
  /** The key of the resource. */
  name: string;
  /** The step, if the resource is a call flow. */
  step?: string;
  close: () => void;
}

/** Below it, the page of a routed resource shows only its form, for a dialog on another page. */
export const InPlaceContext = createContext<InPlace | undefined>(undefined);
