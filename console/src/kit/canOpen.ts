import { createContext, useContext } from "react";

export type CanOpen = (href: string) => boolean;

/** The shell provides it. Outside the shell, all pages are public. */
export const CanOpenContext = createContext<CanOpen>(() => true);

/** Returns a function that is false for a link to a page that refuses the user. */
export const useCanOpen = (): CanOpen => useContext(CanOpenContext);
