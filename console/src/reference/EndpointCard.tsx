import { Card, Code, Grid, Group, Stack, Text, Title } from "@mantine/core";
import type { ReactNode } from "react";
import type { Role } from "../api";
import { CopyButton, ROLE_LABELS, StatusBadge, type Tone } from "../kit";
import type { Content, OpenApi } from "../kit/schema/openapi";
import { Field, Fields } from "./Fields";
import { Markdown } from "./Markdown";
import { type Endpoint, curlOf, exampleOf } from "./operations";
import classes from "./reference.module.css";

const TONES: Record<string, Tone> = { GET: "info", POST: "good", PUT: "warning", DELETE: "bad" };

export const MethodAndPath = ({ endpoint: { method, path } }: { endpoint: Endpoint }) => (
  <Group gap="xs" wrap="nowrap" align="baseline">
    <StatusBadge tone={TONES[method]}>{method}</StatusBadge>
    <code className={classes.name}>{path}</code>
  </Group>
);

export function Sample({ title, text }: { title: string; text: string }) {
  return (
    <Stack gap={6}>
      <Group justify="space-between">
        <Title order={3}>{title}</Title>
        <CopyButton value={text} label={`Copy ${title.toLowerCase()}`} />
      </Group>
      <Code block mah={380} tabIndex={0}>
        {text}
      </Code>
    </Stack>
  );
}

const Part = ({ title, open, children }: { title: string; open?: boolean; children: ReactNode }) => (
  <details className={classes.part} open={open}>
    <summary>{title}</summary>
    {children}
  </details>
);

function Body({ document, content = {} }: { document: OpenApi; content?: Content }) {
  const types = Object.keys(content);
  return (
    <>
      <Markdown text={types.length > 0 ? `Content type: \`${types.join("`, `")}\`` : "There is no body."} />
      <Fields document={document} schema={(content["application/json"] ?? Object.values(content)[0])?.schema} />
    </>
  );
}

export function EndpointCard({ document, endpoint }: { document: OpenApi; endpoint: Endpoint }) {
  const { operationId, summary, description, parameters = [], requestBody, responses } = endpoint;
  const role = ROLE_LABELS[endpoint["x-minimum-role"] as Role];
  const success = responses["200"] ?? responses["201"];
  const example = exampleOf(document, success?.content?.["application/json"]?.schema, false);
  return (
    <Card component="section" id={operationId} aria-label={summary} className={classes.endpoint}>
      <Grid gap="xl">
        <Grid.Col span={{ base: 12, md: 7 }}>
          <Stack gap="sm">
            <Title order={2}>{summary?.replaceAll("`", "")}</Title>
            <MethodAndPath endpoint={endpoint} />
            <Markdown text={description} />
            {role && (
              <Text size="sm" c="dimmed">
                Minimum role: {role}
              </Text>
            )}
            {parameters.length > 0 && (
              <Part title="Parameters" open>
                {parameters.map(({ name, schema, description, required, in: place }) => (
                  <Field
                    key={`${place} ${name}`}
                    {...{ document, name }}
                    schema={{ ...schema, description }}
                    notes={[place, required && "required"]}
                  />
                ))}
              </Part>
            )}
            {requestBody && (
              <Part title="Request body" open>
                <Body document={document} content={requestBody.content} />
              </Part>
            )}
            {Object.entries(responses).map(([status, { content }]) => (
              <Part key={status} title={status === "default" ? "Error response" : `Response ${status}`}>
                <Body document={document} content={content} />
              </Part>
            ))}
          </Stack>
        </Grid.Col>
        <Grid.Col span={{ base: 12, md: 5 }}>
          <Stack>
            <Sample title="Example request" text={curlOf(document, endpoint)} />
            {example !== undefined && <Sample title="Example response" text={JSON.stringify(example, null, 2)} />}
          </Stack>
        </Grid.Col>
      </Grid>
    </Card>
  );
}
