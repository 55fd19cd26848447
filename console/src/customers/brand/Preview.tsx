// A small picture of the console with a brand.

import { Box, Group, Paper, Stack, Text } from "@mantine/core";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { palette } from "../../shell/palette";

export const isColor = (text: string) => /^#[0-9a-f]{6}$/i.test(text);

export function Preview({ brand: { name, color, logo } }: { brand: Schemas["Brand"] }) {
  const accent = color && isColor(color) ? palette(color)[7] : "var(--mantine-color-brand-7)";
  const filled = { bg: accent, c: "white", px: "sm", py: 6, bdrs: "md", size: "sm", fw: 600 };
  return (
    <Paper withBorder role="img" aria-label={t("Preview of the console")} style={{ overflow: "hidden" }}>
      <Box className="brand" p="sm" style={{ borderBottom: "1px solid var(--border)" }}>
        {logo ? <img src={logo} alt="" /> : <Box w={28} h={28} bdrs="md" bg={accent} flex="none" />}
        <span>{name || "Tandem"}</span>
      </Box>
      <Group align="flex-start" p="sm" bg="var(--canvas)">
        <Stack gap={0} w={130}>
          <Text {...filled}>{t("Extensions")}</Text>
          {[t("Call flows"), t("Call records")].map((label) => (
            <Text key={label} size="sm" px="sm" py={6}>
              {label}
            </Text>
          ))}
        </Stack>
        <Group flex={1} justify="space-between">
          <Text fw={700} size="lg">
            {t("Extensions")}
          </Text>
          <Text {...filled}>{t("Add extension")}</Text>
        </Group>
      </Group>
    </Paper>
  );
}
