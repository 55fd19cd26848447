// Links that lead only to pages which the user may open.

import { Anchor, Button, type ButtonProps } from "@mantine/core";
import type { ComponentProps, ReactNode } from "react";
import { Link } from "wouter";
import { useCanOpen } from "./canOpen";

/** A link without a style. If the page would refuse the user, its content stands alone. */
export function PageLink({ href, ...props }: ComponentProps<"a"> & { href: string }): ReactNode {
  return useCanOpen()(href) ? <Link href={href} {...props} /> : <div className={props.className}>{props.children}</div>;
}

/** A link in a sentence. It is plain text if the page would refuse the user. */
export function TextLink({ href, children }: { href: string; children: ReactNode }): ReactNode {
  if (!useCanOpen()(href)) return <span>{children}</span>;
  return (
    <Anchor component={Link} href={href} inherit className="text-link">
      {children}
    </Anchor>
  );
}

/** A button that opens a page. It is absent if the page would refuse the user. */
export function LinkButton(props: ButtonProps & { href: string }): ReactNode {
  return useCanOpen()(props.href) && <Button component={Link} {...props} />;
}
