// Shows the agent's bar above every page. Only an agent loads its script.

import { Suspense, lazy, useEffect, useState } from "react";
import { useGet } from "../../api";
import { usePhone } from "../../phone";
import type { ExtensionRef } from "../handling/save";

const AgentBar = lazy(() => import("./AgentBar"));

/** Users get no call events, so this polls. A hidden tab polls too, for the screen pop. */
const POLL_MS = { agent: 2_000, other: 30_000 };

export default function Workplace(path: ExtensionRef) {
  const [isAgent, setAgent] = useState(false);
  const { data, refetch } = useGet("/v1/tenants/{tenant}/agents/{extension}/workplace", {
    path,
    every: isAgent ? POLL_MS.agent : POLL_MS.other,
    live: isAgent,
    inBackground: isAgent,
  });
  if (Boolean(data?.queues.length) !== isAgent) setAgent(!isAgent);
  const { phase } = usePhone();
  useEffect(() => void refetch({ cancelRefetch: false }), [phase, refetch]);
  return <Suspense>{data && isAgent && <AgentBar tenant={path.tenant} workplace={data} />}</Suspense>;
}
