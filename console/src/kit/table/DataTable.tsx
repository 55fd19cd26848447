import { Box, Button, Card, Group, Select, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { Download, Search, SearchX } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useSearch } from "wouter";
import { type ListPath, type Query, type ReadOptions, type RowOf, apiUrl, download, useTenant } from "../../api";
import { t, uncapitalize } from "../../i18n";
import { setUrlParams, useAction } from "../hooks";
import { withoutGrouping } from "../search";
import { EmptyState, type EmptyStateProps, ErrorAlert, Loading } from "../states";
import { Rows, type RowsProps } from "./Rows";
import { usePages } from "./usePages";

export interface TableFilter {
  /** The API field that must equal the chosen value. */
  field: string;
  label: string;
  options: { value: string; label: string }[];
  /** Sends the value as a query parameter of its own, and not in `filter`. */
  isParameter?: boolean;
}

export interface TableProps<Row> extends RowsProps<Row>, Pick<ReadOptions, "live" | "every"> {
  empty: EmptyStateProps;
  /** Further query parameters. */
  query?: Query;
  /** The search box's placeholder, or false for no search box. */
  search?: string | false;
  filters?: TableFilter[];
  defaultSort?: string;
  /** Further controls beside the search box. */
  toolbar?: ReactNode;
  /** The exported API fields, or false for no export. All fields are exported by default. */
  csv?: string[] | false;
  /** The API fields of a second, complete export, for a table whose `csv` is a selection. */
  fullCsv?: string[];
  pageSize?: number;
  /** Prefixes the table's parameters in the page's URL. Two tables on a page need different ones. */
  id?: string;
}

const SEARCH_DELAY_MS = 250;

function listQuery<Row>({ query, filters = [] }: TableProps<Row>, chosen: (name: string) => string): Query {
  const active = filters.filter(({ field }) => chosen(field));
  const own = active.filter((filter) => filter.isParameter).map(({ field }) => [field, chosen(field)]);
  const equal = active.filter((filter) => !filter.isParameter).map(({ field }) => `${field}:${chosen(field)}`);
  const filter = [query?.filter, ...equal].filter(Boolean).join(",") || undefined;
  return { ...query, ...Object.fromEntries(own), filter };
}

/** A list at any API URL. The server searches, sorts, filters and pages it; the page's URL keeps those choices. */
export function UrlTable<Row>(props: TableProps<Row> & { url: string }) {
  const { url, label, empty, search, filters = [], toolbar, csv, fullCsv, id, pageSize = 50 } = props;
  useSearch();
  const [showsFilters, setShowsFilters] = useState(!props.summary || location.search !== "");
  const key = (name: string) => (id ? `${id}.${name}` : name);
  const chosen = (name: string) => new URLSearchParams(location.search).get(key(name)) ?? "";
  const choose = (name: string, value: string | null) => setUrlParams({ [key(name)]: value });
  const [q] = useDebouncedValue(withoutGrouping(chosen("q")), SEARCH_DELAY_MS);
  const sort = chosen("sort") || props.defaultSort;
  const listUrl = apiUrl(url, { query: { q, ...listQuery(props, chosen), ...(sort && { sort }) } });
  const { query, onPrevious, onNext } = usePages<Row>(listUrl, pageSize, key("page"), props);
  const exportUrl = (fields?: string[]) => apiUrl(listUrl, { query: { format: "csv", columns: fields?.join(",") } });
  const fileName = label.toLowerCase().replaceAll(" ", "-");
  const exporting = useAction(() => download(exportUrl(csv || undefined), `${fileName}.csv`));
  const exportingAll = useAction(() => download(exportUrl(fullCsv), `${fileName}-all-fields.csv`));

  const { items: rows, total } = query.data ?? {};
  const narrowing = ["q", ...filters.map(({ field }) => field)];
  const isNarrowed = q !== "" || narrowing.some(chosen) || Boolean(onPrevious ?? onNext);
  const isUnused = rows?.length === 0 && !isNarrowed && !toolbar && !query.isPlaceholderData;
  const clear = () => setUrlParams(Object.fromEntries([...narrowing, "page"].map((name) => [key(name), null])));
  const clearButton = (
    <Button variant="default" onClick={clear}>
      {t("Clear search")}
    </Button>
  );
  return (
    <Card padding={0} className="table-card" aria-busy={query.isPlaceholderData}>
      {!isUnused && (search !== false || filters.length > 0 || toolbar || csv !== false) && (
        <Group className="table-toolbar" gap="xs" align="flex-start" data-folded={!showsFilters || undefined}>
          <Group gap="xs" align="flex-end" flex="1 1 320px" miw={0}>
            {search !== false && (
              <TextInput
                type="search"
                flex="1 1 200px"
                maw={340}
                aria-label={t("Search {label}", { label: uncapitalize(label) })}
                placeholder={search ?? t("Search")}
                leftSection={<Search size={15} />}
                value={chosen("q")}
                onChange={(event) => choose("q", event.currentTarget.value)}
              />
            )}
            {props.summary && (
              <Button
                className="fold-filters"
                variant="default"
                aria-expanded={showsFilters}
                onClick={() => setShowsFilters(!showsFilters)}
              >
                {t("Filters")}
              </Button>
            )}
            {filters.map(({ field, label, options }) => (
              <Select
                key={field}
                w={Math.max(140, 56 + label.length * 7)}
                clearable
                aria-label={label}
                placeholder={label}
                data={options}
                value={chosen(field) || null}
                onChange={(value) => choose(field, value)}
              />
            ))}
            {toolbar}
          </Group>
          {csv !== false && (
            <Button
              ml="auto"
              variant="default"
              leftSection={<Download size={15} />}
              loading={exporting.isPending}
              onClick={() => exporting.run()}
            >
              {t("Export CSV")}
            </Button>
          )}
          {fullCsv && (
            <Button variant="default" loading={exportingAll.isPending} onClick={() => exportingAll.run()}>
              {t("Export all fields")}
            </Button>
          )}
        </Group>
      )}
      {(query.error || !rows) && (
        <Box p="md">{query.error ? <ErrorAlert error={query.error} retry={query.refetch} /> : <Loading />}</Box>
      )}
      {rows?.length === 0 && !isNarrowed && <EmptyState {...empty} />}
      {rows?.length === 0 && isNarrowed && (
        <EmptyState
          icon={SearchX}
          title={onNext ? t("No matches on this page") : t("No matches")}
          action={clearButton}
        />
      )}
      {!!rows?.length && <Rows {...props} rows={rows} sort={sort} onSort={(next) => choose("sort", next)} />}
      {rows && (rows.length > 0 || onPrevious || onNext) && (
        <Pager shown={rows.length} {...{ total, onPrevious, onNext }} />
      )}
    </Card>
  );
}

interface PagerProps {
  shown: number;
  total?: number | null;
  onPrevious?: () => void;
  onNext?: () => void;
}

function Pager({ shown, total, onPrevious, onNext }: PagerProps) {
  const isPaged = Boolean(onPrevious ?? onNext);
  const partial = total
    ? t("{shown} of {count, plural, one {# result} other {# results}}", { shown, count: total })
    : t("{count, plural, one {# result} other {# results}} on this page", { count: shown });
  return (
    <Group className="table-footer" justify="space-between">
      <Text size="xs" c="dimmed" role="status">
        {isPaged ? partial : t("{count, plural, one {# result} other {# results}}", { count: shown })}
      </Text>
      {isPaged && (
        <Group gap="xs">
          <Button size="xs" variant="default" disabled={!onPrevious} onClick={onPrevious}>
            {t("Previous")}
          </Button>
          <Button size="xs" variant="default" disabled={!onNext} onClick={onNext}>
            {t("Next")}
          </Button>
        </Group>
      )}
    </Group>
  );
}

interface Source<P> {
  list: P;
  /** Path parameters. `tenant` defaults to the page's tenant. */
  path?: Record<string, string>;
}

/** A `UrlTable` whose row type follows from its API path. */
export function DataTable<P extends ListPath>({ list, path, ...props }: Source<P> & TableProps<RowOf<NoInfer<P>>>) {
  const tenant = useTenant();
  const url = apiUrl(list, { path: { tenant, ...path } });
  return <UrlTable key={url} url={url} {...props} />;
}

type SimpleProps<Row> = RowsProps<Row> & { rows: Row[]; empty?: EmptyStateProps; toolbar?: ReactNode };

/** A table of rows that the page already has. */
export function SimpleTable<Row>({ rows, empty, toolbar, ...props }: SimpleProps<Row>) {
  return (
    <Card padding={0} className="table-card">
      {toolbar && <div className="table-toolbar">{toolbar}</div>}
      {rows.length === 0 && empty ? <EmptyState {...empty} /> : <Rows {...props} rows={rows} />}
    </Card>
  );
}
