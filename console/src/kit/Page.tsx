import { Anchor, Breadcrumbs, Card, Group, Stack, Text, Title } from "@mantine/core";
import { useDocumentTitle } from "@mantine/hooks";
import { ChevronRight } from "lucide-react";
import { type ReactNode, useContext } from "react";
import { SessionContext } from "../api/session";
import { t } from "../i18n";
import { useCanOpen } from "./canOpen";
import { type HistoryOf, HistorySection } from "./HistorySection";
import { HubContext, HubTabs } from "./hub";
import { PageLink } from "./links";
import { FailedReads } from "./states";

interface PageProps {
  title: string;
  description?: ReactNode;
  /** The pages above this one. */
  breadcrumbs?: { label: string; href: string }[];
  /** Shown beside the title. */
  badge?: ReactNode;
  actions?: ReactNode;
  /** `narrow` suits a single form, and `full` a canvas. */
  width?: "narrow" | "normal" | "full";
  /** Ends the page with this resource's change history. */
  history?: HistoryOf;
  children?: ReactNode;
}

const MAX_WIDTH = { narrow: 820, normal: 1280, full: undefined };
/** A hub's tabs stay in place, whether or not a tab has a button beside the title. */
const BUTTON_HEIGHT = 36;

export function Page(props: PageProps) {
  const { title, description, breadcrumbs, badge, actions, width = "normal", history, children } = props;
  const brand = useContext(SessionContext)?.brand?.name;
  const [canOpen, hub] = [useCanOpen(), useContext(HubContext)];
  const trail = breadcrumbs?.filter(({ href }) => canOpen(href)) ?? [];
  useDocumentTitle(brand ? `${title} · ${brand}` : title);
  return (
    <Stack gap="lg" maw={MAX_WIDTH[width]} mx="auto">
      <div>
        {trail.length > 0 && (
          <nav aria-label={t("Breadcrumbs")}>
            <Breadcrumbs mb={6} separatorMargin={4} separator={<ChevronRight size={14} />}>
              {trail.map(({ label, href }) => (
                <Anchor key={href} component={PageLink} href={href} size="sm" fw={500}>
                  {label}
                </Anchor>
              ))}
            </Breadcrumbs>
          </nav>
        )}
        <Group justify="space-between" align="flex-start" gap="sm">
          <Stack gap={4} flex="1 1 280px" miw={0}>
            <Group gap="sm" mih={hub && BUTTON_HEIGHT}>
              <Title order={1}>{hub?.label ?? title}</Title>
              {badge}
            </Group>
            {description && !hub && <Description>{description}</Description>}
          </Stack>
          {actions && <Group gap="xs">{actions}</Group>}
        </Group>
        {hub && <HubTabs {...hub} />}
        {hub && <Description>{description}</Description>}
      </div>
      <FailedReads />
      {children}
      {history && <HistorySection of={history} />}
    </Stack>
  );
}

const Description = ({ children }: { children: ReactNode }) => (
  <Text component="div" c="dimmed" size="sm" maw={720}>
    {children}
  </Text>
);

interface SectionProps {
  title?: string;
  description?: ReactNode;
  actions?: ReactNode;
  children?: ReactNode;
}

/** A card with a heading. It stacks its children. */
export function Section({ title, description, actions, children }: SectionProps) {
  return (
    <Card component="section" aria-label={title} className="section">
      <Stack gap="md">
        {(title || actions) && (
          <Group justify="space-between" align="flex-start" gap="sm">
            <Stack gap={2} flex="1 1 200px" miw={0}>
              {title && <Title order={2}>{title}</Title>}
              {description && <Description>{description}</Description>}
            </Stack>
            {actions && <Group gap="xs">{actions}</Group>}
          </Group>
        )}
        {children}
      </Stack>
    </Card>
  );
}
