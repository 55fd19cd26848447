import { Box, Stack, Tabs } from "@mantine/core";
import type { ReactNode } from "react";
import { useUrlState } from "./hooks";

interface Tab {
  value: string;
  label: string;
  content: ReactNode;
}

/** Tabs whose choice is kept in the URL. A `false` entry is skipped. */
export function PageTabs({ tabs }: { tabs: (Tab | false)[] }) {
  const shown = tabs.filter((tab) => tab !== false);
  const [chosen, choose] = useUrlState("tab", shown[0]?.value);
  const active = shown.find((tab) => tab.value === chosen) ?? shown[0];
  return (
    <Tabs value={active?.value} onChange={choose} keepMounted={false}>
      <Box className="page-tabs" mb="lg">
        <Tabs.List>
          {shown.map(({ value, label }) => (
            <Tabs.Tab key={value} value={value}>
              {label}
            </Tabs.Tab>
          ))}
        </Tabs.List>
      </Box>
      {shown.map(({ value, content }) => (
        <Tabs.Panel key={value} value={value}>
          <Stack gap="lg">{content}</Stack>
        </Tabs.Panel>
      ))}
    </Tabs>
  );
}
