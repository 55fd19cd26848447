import { Stack } from "@mantine/core";
import type { ReactNode } from "react";
import { type Operation, useAllows, useIsLimited } from "../api";

/** Shows its children only to a role that has the operation. */
export function May({ to, children }: { to: Operation; children: ReactNode }): ReactNode {
  return useAllows(to) && children;
}

/** The part of a form that support can read but not change. */
export function AdminFields({ children }: { children: ReactNode }): ReactNode {
  if (!useIsLimited()) return children;
  return (
    <Stack component="fieldset" className="form-fields" {...{ disabled: true }}>
      {children}
    </Stack>
  );
}
