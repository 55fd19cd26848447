import { Button, Text } from "@mantine/core";
import { useLocalStorage } from "@mantine/hooks";
import { ChevronRight, Circle, CircleCheck } from "lucide-react";
import { type ListPage, type Operation, useGet, useMay, useUrl } from "../api";
import { trunkPath } from "../carriers/paths";
import { Section } from "../kit";
import { PageLink } from "../kit/links";
import classes from "./dashboard.module.css";

interface Step {
  title: string;
  description: string;
  href: string;
  /** Undefined while it is not known. */
  isDone?: boolean;
  /** The list disappears without this step. */
  isOptional?: boolean;
}

/** Whether a list has any item. A list that the role cannot read counts as filled. */
export function useHas(operation: Operation): boolean | undefined {
  const enabled = useMay()(operation);
  const { data } = useUrl<ListPage<unknown>>(`${operation.slice("GET ".length)}?limit=1`, { enabled, live: false });
  return enabled ? data && data.items.length > 0 : true;
}

/** The test of the first carrier. It follows the customer, because it calls a DID. */
function useTestStep(): Step {
  const trunks = useGet("/v1/trunks", { query: { limit: 10 }, live: false }).data?.items;
  const key = trunks?.find(({ teams }) => !teams)?.name ?? "";
  const options = { enabled: key !== "", live: false };
  const tests = useGet("/v1/trunks/{key}/tests", { path: { key }, ...options }).data?.items;
  const cdrs = useGet("/v1/cdrs", { query: { trunk: key, limit: 1 }, ...options }).data?.items;
  return {
    title: "Test the trunk",
    description: "Real calls to a DID show whether the carrier works, also through a failover.",
    href: key ? `${trunkPath(key)}?step=test` : "/trunks",
    isDone: key ? cdrs && tests?.some(({ state }) => state === "passed") : trunks && false,
    isOptional: !key || cdrs?.length !== 0,
  };
}

function useSteps(): Step[] {
  return [
    {
      title: "Add a trunk",
      description: "Connect a carrier, so that calls reach the PSTN.",
      href: "/trunks/new",
      isDone: useHas("GET /v1/trunks"),
    },
    {
      title: "Create a rate deck",
      description: "Import the carrier's rates, and set your own prices.",
      href: "/rate-decks",
      isDone: useHas("GET /v1/rate-decks"),
    },
    {
      title: "Add a customer",
      description: "Set up a plan, credit, extensions and a DID in one wizard.",
      href: "/customers/new",
      isDone: useHas("GET /v1/tenants"),
    },
    useTestStep(),
    {
      title: "Add a mail relay",
      description: "Tandem sends invitations, voicemail and invoices by e-mail.",
      href: "/settings",
      isDone: useHas("GET /v1/mail-relays"),
      isOptional: true,
    },
  ];
}

/** The first steps on a new cluster. They are shown until it has a rate deck, a customer, and a trunk with a call. */
export function GettingStarted() {
  const steps = useSteps();
  const [isHidden, setHidden] = useLocalStorage({ key: "getting-started-hidden", getInitialValueInEffect: false });
  const isKnown = steps.every(({ isDone }) => isDone !== undefined);
  if (isHidden || !isKnown || steps.every(({ isDone, isOptional }) => isDone || isOptional)) return null;
  const done = steps.filter(({ isDone }) => isDone).length;
  const hide = (
    <Button size="xs" variant="default" onClick={() => setHidden("yes")}>
      Hide
    </Button>
  );
  return (
    <Section title="Get started" description={`${done} of ${steps.length} steps are done.`} actions={hide}>
      <div>
        {steps.map(({ title, description, href, isDone }) => (
          <PageLink key={title} href={href} className={classes.row}>
            {isDone ? (
              <CircleCheck size={20} color="var(--tone-good)" role="img" aria-label="Done" />
            ) : (
              <Circle size={20} color="var(--mantine-color-dimmed)" />
            )}
            <Text span size="sm" flex={1}>
              <b>{title}</b>
              <Text span inherit display="block" c="dimmed">
                {description}
              </Text>
            </Text>
            <ChevronRight size={16} />
          </PageLink>
        ))}
      </div>
    </Section>
  );
}
