import { Card, Center, Stack, Text, Title } from "@mantine/core";
import { useDocumentTitle } from "@mantine/hooks";
import type { ReactNode } from "react";
import { LanguageSelect } from "../i18n/LanguageSelect";
import { Brand } from "../shell/Brand";
import { Theme } from "../shell/theme";
import { useHostBrand } from "../signup/visitor";

/** The layout of the pages before login. It shows the host's brand. */
export function AuthCard({
  title,
  description,
  children,
}: {
  title: string;
  description?: string;
  children: ReactNode;
}) {
  const brand = useHostBrand();
  useDocumentTitle(brand?.name ? `${title} · ${brand.name}` : title);
  return (
    <Theme color={brand?.color}>
      <Center component="main" mih="100dvh" p="md">
        <Stack w="100%" maw={400} gap="xl" align="center" pb={60}>
          <Brand brand={brand} reloads />
          <Card w="100%" padding="xl" shadow="sm">
            <Stack>
              <Title order={1}>{title}</Title>
              {description && (
                <Text size="sm" c="dimmed">
                  {description}
                </Text>
              )}
              {children}
            </Stack>
          </Card>
          <LanguageSelect />
        </Stack>
      </Center>
    </Theme>
  );
}
