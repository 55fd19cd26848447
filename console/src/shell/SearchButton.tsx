import { Box, Kbd, UnstyledButton } from "@mantine/core";
import { useHotkeys } from "@mantine/hooks";
import { Search } from "lucide-react";
import { Suspense, lazy, useState } from "react";
import { t } from "../i18n";

const SearchDialog = lazy(() => import("./SearchDialog").then((module) => ({ default: module.SearchDialog })));

export function SearchButton({ tenant }: { tenant?: string }) {
  const [isOpen, setOpen] = useState(false);
  useHotkeys([["mod+K", () => setOpen(true)]], []);
  useHotkeys([["/", () => setOpen(true), { usePhysicalKeys: false }]]);
  return (
    <>
      <UnstyledButton className="search-button" aria-label={t("Search everything")} onClick={() => setOpen(true)}>
        <Search size={15} />
        <Box component="span" visibleFrom="sm" flex={1}>
          {t("Search")}
        </Box>
        <Kbd size="xs" visibleFrom="sm" aria-hidden>
          /
        </Kbd>
      </UnstyledButton>
      <Suspense>
        <SearchDialog opened={isOpen} tenant={tenant} onClose={() => setOpen(false)} />
      </Suspense>
    </>
  );
}
