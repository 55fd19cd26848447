import { Box, Loader, Modal, Stack, Text, TextInput } from "@mantine/core";
import { Search } from "lucide-react";
import { type KeyboardEvent, useState } from "react";
import { useLocation } from "wouter";
import { t } from "../i18n";
import { ErrorAlert } from "../kit/states";
import { type SearchResult, useSearchResults } from "./searchResults";

interface Props {
  tenant?: string;
  onClose: () => void;
}

const optionId = (index: number) => `search-result-${index}`;

function Result({ result: { icon: Icon, label, detail, kind } }: { result: SearchResult }) {
  return (
    <>
      <Icon size={17} style={{ flex: "none" }} />
      <Box flex={1} miw={0}>
        <Text size="sm" fw={550} lineClamp={2}>
          {label}
        </Text>
        <Text size="xs" c="dimmed" truncate>
          {detail}
        </Text>
      </Box>
      <Text size="xs" c="dimmed">
        {kind}
      </Text>
    </>
  );
}

function SearchBox({ tenant, onClose }: Props) {
  const [, navigate] = useLocation();
  const [text, setText] = useState("");
  const [selected, setSelected] = useState(0);
  const { results, error, isLoading } = useSearchResults(text.trim(), tenant);
  const open = ({ href, isExternal }: SearchResult) => {
    onClose();
    if (isExternal) window.open(href, "_blank", "noopener");
    else navigate(href);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: results.length - 1, Enter: 0 }[event.key];
    const current = results[selected];
    if (step === undefined || !current) return;
    event.preventDefault();
    if (event.key === "Enter") return open(current);
    const next = (selected + step) % results.length;
    setSelected(next);
    document.getElementById(optionId(next))?.scrollIntoView({ block: "nearest" });
  };
  const hint = text.trim()
    ? t("Nothing matches.")
    : t("Find a customer, number, extension, MAC address, user, call or page, or ask how to do something.");
  return (
    <Stack gap="xs">
      <TextInput
        data-autofocus
        autoFocus
        size="md"
        role="combobox"
        aria-label={t("Search everything")}
        aria-controls="search-results"
        aria-expanded={results.length > 0}
        aria-activedescendant={results[selected] && optionId(selected)}
        autoComplete="off"
        leftSection={isLoading ? <Loader size={16} /> : <Search size={17} />}
        value={text}
        onKeyDown={onKeyDown}
        onChange={(event) => {
          setText(event.currentTarget.value);
          setSelected(0);
        }}
      />
      <Box
        id="search-results"
        role="listbox"
        aria-label={t("Results")}
        hidden={!results.length}
        mah="55vh"
        style={{ overflowY: "auto" }}
      >
        {results.map((result, index) => (
          <div
            key={index}
            id={optionId(index)}
            role="option"
            className="search-result"
            aria-selected={index === selected}
            onMouseMove={() => setSelected(index)}
            onClick={() => open(result)}
          >
            <Result result={result} />
          </div>
        ))}
      </Box>
      <ErrorAlert error={error} />
      {results.length === 0 && !error && (
        <Text size="sm" c="dimmed" ta="center" py="md" role="status">
          {isLoading ? t("Searching…") : hint}
        </Text>
      )}
    </Stack>
  );
}

export function SearchDialog({ opened, ...props }: Props & { opened: boolean }) {
  return (
    <Modal opened={opened} onClose={props.onClose} title={t("Search")} size="lg" transitionProps={{ duration: 0 }}>
      <SearchBox {...props} />
    </Modal>
  );
}
