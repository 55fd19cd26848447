import { Code } from "@mantine/core";

const KINDS: Record<string, string> = { token: "API token", node: "Node" };

/** Who has done something, from a principal of the API such as `user:ops@provider.example`. */
export function Author({ principal }: { principal: string }) {
  const [, kind = "", name = principal] = /^(\w+):(.*)/.exec(principal) ?? [];
  if (!KINDS[kind]) return name;
  return (
    <>
      {KINDS[kind]} <Code>{name}</Code>
    </>
  );
}
