import { Code, List, Stack, Text } from "@mantine/core";

function Inline({ text }: { text: string }) {
  return text.split(/(`[^`]*`|\*\*[^*]+\*\*)/).map((part, index) => {
    if (index % 2 === 0) return part;
    return part.startsWith("`") ? <Code key={index}>{part.slice(1, -1)}</Code> : <b key={index}>{part.slice(2, -2)}</b>;
  });
}

/** Renders the Markdown that the OpenAPI document uses: paragraphs, lists, code and bold text. */
export function Markdown({ text }: { text?: string }) {
  if (!text) return null;
  const block = (paragraph: string, index: number) =>
    paragraph.startsWith("- ") ? (
      <List key={index} size="sm">
        {paragraph
          .slice(2)
          .split("\n- ")
          .map((item) => (
            <List.Item key={item}>
              <Inline text={item} />
            </List.Item>
          ))}
      </List>
    ) : (
      <Text key={index} size="sm">
        <Inline text={paragraph} />
      </Text>
    );
  return <Stack gap={6}>{text.split("\n\n").map(block)}</Stack>;
}
