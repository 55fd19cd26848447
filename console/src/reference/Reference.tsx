// The API reference at /v1/docs. It needs no login.

import { AppShell, Box, Burger, Button, Card, Group, Text, TextInput } from "@mantine/core";
import { Search, SearchX } from "lucide-react";
import { useEffect, useState } from "react";
import { Link } from "wouter";
import { EmptyState, Loaded, Page, Section, humanize, plural, useOpenApi, useUrlState } from "../kit";
import type { OpenApi } from "../kit/schema/openapi";
import { Brand } from "../shell/Brand";
import { EndpointCard, MethodAndPath, Sample } from "./EndpointCard";
import { Markdown } from "./Markdown";
import { type Endpoint, endpointsOf, matchesSearch } from "./operations";
import classes from "./reference.module.css";

const tagHref = (tag: string) => (tag ? `/v1/docs?${new URLSearchParams({ tag })}` : "/v1/docs");

const CONVENTIONS = `- Errors are RFC 9457 problem details. Their \`field\` names the value that was refused.
- A list returns \`items\` and \`next_cursor\`. Pass the latter as \`cursor\` to get the next page.
- Lists accept \`q\` to search, \`sort\` and \`filter\`, and \`format=csv\` to export.
- A write with an \`Idempotency-Key\` header takes effect once, even if it is repeated at another node.`;

function Introduction({ document: { info } }: { document: OpenApi }) {
  const download = (
    <Button component="a" href="/v1/openapi.json" download variant="default">
      Download OpenAPI document
    </Button>
  );
  return (
    <Page title="API reference" description={`Version ${info.version}`} width="narrow" actions={download}>
      <Markdown text={info.description} />
      <Section title="Authentication">
        <Markdown text="Create a token under **API tokens** in the console, and send it as a bearer token." />
        <Sample
          title="Example request"
          text={`curl ${location.origin}/v1/tenants \\\n  -H "Authorization: Bearer $TANDEM_TOKEN"`}
        />
      </Section>
      <Section title="Conventions">
        <Markdown text={CONVENTIONS} />
      </Section>
    </Page>
  );
}

function SearchResults({ endpoints }: { endpoints: Endpoint[] }) {
  return (
    <Page title="Search results" description={plural(endpoints.length, "operation")} width="narrow">
      <Card padding={0}>
        {endpoints.length === 0 && <EmptyState icon={SearchX} title="No operation matches" />}
        {endpoints.map((endpoint) => (
          <Link
            key={endpoint.operationId}
            href={`${tagHref(endpoint.tag)}#${endpoint.operationId}`}
            className={classes.result}
          >
            <Text size="sm">{endpoint.summary?.replaceAll("`", "")}</Text>
            <MethodAndPath endpoint={endpoint} />
          </Link>
        ))}
      </Card>
    </Page>
  );
}

function Content({ document, tag, search }: { document: OpenApi; tag: string; search: string }) {
  useEffect(() => {
    const target = window.document.getElementById(location.hash.slice(1));
    if (target) target.scrollIntoView();
    else scrollTo(0, 0);
  }, [tag, search]);
  const endpoints = endpointsOf(document);
  if (search) return <SearchResults endpoints={endpoints.filter((endpoint) => matchesSearch(endpoint, search))} />;
  const shown = endpoints.filter((endpoint) => endpoint.tag === tag);
  if (shown.length === 0) return <Introduction document={document} />;
  return (
    <Page title={humanize(tag)} description={plural(shown.length, "operation")}>
      {shown.map((endpoint) => (
        <EndpointCard key={endpoint.operationId} document={document} endpoint={endpoint} />
      ))}
    </Page>
  );
}

export default function Reference() {
  const query = useOpenApi();
  const [tag] = useUrlState("tag");
  const [search, setSearch] = useUrlState("q");
  const [isOpen, setOpen] = useState(false);
  const tags = [...new Set(query.data && endpointsOf(query.data).map((endpoint) => endpoint.tag))].sort();
  return (
    <AppShell
      header={{ height: 56 }}
      transitionDuration={0}
      navbar={{ width: 232, breakpoint: "sm", collapsed: { mobile: !isOpen } }}
      padding={{ base: "md", md: "xl" }}
    >
      <AppShell.Header className="shell-bar">
        <Group h="100%" px="md" gap="sm" wrap="nowrap">
          <Burger opened={isOpen} onClick={() => setOpen(!isOpen)} hiddenFrom="sm" size="sm" aria-label="Menu" />
          <Box w={220} pl={4} visibleFrom="sm">
            <Brand reloads />
          </Box>
          <TextInput
            type="search"
            flex="0 1 420px"
            aria-label="Search the API"
            placeholder="Search the API"
            leftSection={<Search size={15} />}
            value={search}
            onChange={(event) => setSearch(event.currentTarget.value)}
          />
          <Button component="a" href="/" variant="default" ml="auto" flex="none">
            Console
          </Button>
        </Group>
      </AppShell.Header>
      <AppShell.Navbar className="shell-bar shell-nav" aria-label="Topics" data-open={isOpen || undefined}>
        <div className="nav-scroll" onClick={() => setOpen(false)}>
          {["", ...tags].map((name) => (
            <Link key={name} href={tagHref(name)} className="nav-link" aria-current={name === tag ? "page" : undefined}>
              {name ? humanize(name) : "Introduction"}
            </Link>
          ))}
        </div>
      </AppShell.Navbar>
      <AppShell.Main>
        <Loaded query={query}>{(document) => <Content document={document} tag={tag} search={search.trim()} />}</Loaded>
      </AppShell.Main>
    </AppShell>
  );
}
