// Creates a customer part by part. Each part can be written again, so a run that failed can be repeated.

import { ApiError, type Schemas, api, randomHex } from "../../api";
import { toE164 } from "../../kit";
import { EXTENSION, TO_VOICEMAIL } from "../../pbx/extensions/extension";
import { toDisplayName } from "../../pbx/names";
import { type Answers, STEP, extensionPart, listedExtension } from "./values";

export interface Provisioned {
  tenant: string;
  displayName: string;
  domain: string;
  phones: { number: string; name: string; password: string }[];
  admin?: string;
  /** Missing if the request for it failed. */
  invitation?: Schemas["UserInvitationView"];
}

interface Part {
  key: string;
  write: () => Promise<unknown>;
  /** The wizard's step and field in which the user can correct a refusal. */
  locate: (error: ApiError) => [step: number, field?: string];
}

export interface Progress {
  onCreated: (parts: string[]) => void;
  onRefused: (step: number) => void;
}

function tenantPart(answers: Answers, tenant: string): Part {
  const { domain, timezone, currency, dial_rules, account, reseller } = answers;
  const names = { display_name: toDisplayName(tenant, answers.display_name ?? ""), domain: domain?.trim() };
  const body: Schemas["Tenant"] = { ...names, timezone, currency, dial_rules, account, reseller };
  const write = answers.created.includes("customer") ? api.put : api.create;
  return {
    key: "customer",
    write: () => write("/v1/tenants/{tenant}", { path: { tenant }, body }),
    locate: ({ field, status, message }) => {
      if (/account|reseller|rate.deck|plan|issuer/.test(field ?? message)) return [STEP.billing, field];
      if (field?.includes("dial_rules")) return [STEP.dialRules, field];
      // A reseller gets 403 for the name of a tenant that it cannot see.
      return [STEP.company, field ?? (status === 403 ? "name" : status === 409 ? "domain" : undefined)];
    },
  };
}

function partsOf(answers: Answers, { tenant, phones, admin: email }: Provisioned): Part[] {
  const parts = [tenantPart(answers, tenant)];
  phones.forEach(({ number: key, ...phone }, index) =>
    parts.push({
      key: extensionPart(key),
      write: () => api.put(EXTENSION, { path: { tenant, key }, body: { ...phone, forward: TO_VOICEMAIL } }),
      locate: ({ field }) => [STEP.extensions, `extensions.${index}.${field?.endsWith("name") ? "name" : "number"}`],
    }),
  );
  if (answers.did) {
    const key = toE164(answers.did, answers.dial_rules);
    const input = { path: { tenant, key }, body: { to: { extension: answers.didTarget ?? "" } } };
    const write = () => api.put("/v1/tenants/{tenant}/numbers/{key}", input);
    parts.push({ key: "number", write, locate: () => [STEP.access, "did"] });
  }
  if (email) {
    const { name, extension } = answers.admin;
    const body = { name, role: "tenant_admin", extension: listedExtension(answers, extension) } as const;
    const write = () => api.put("/v1/tenants/{tenant}/users/{key}", { path: { tenant, key: email }, body });
    parts.push({ key: "administrator", write, locate: () => [STEP.access, "admin.email"] });
  }
  return parts;
}

async function createParts(parts: Part[], created: Set<string>, { onCreated, onRefused }: Progress) {
  for (const part of parts) {
    try {
      await part.write();
    } catch (error) {
      // An outage is no fault of the answers.
      if (!(error instanceof ApiError) || error.status < 400 || error.status >= 500) throw error;
      const [step, field] = part.locate(error);
      onRefused(step);
      throw error.at(field);
    }
    onCreated([...created.add(part.key)]);
  }
}

export const invite = (tenant: string, key: string) =>
  api.post("/v1/tenants/{tenant}/users/{key}/invitation", { path: { tenant, key } });

/** Each run sets new SIP passwords, because they are shown only after a complete run and are never stored. */
export async function provision(answers: Answers, progress: Progress): Promise<Provisioned> {
  const result = {
    tenant: answers.name ?? "",
    displayName: answers.display_name?.trim() || (answers.name ?? ""),
    domain: answers.domain?.trim().toLowerCase() ?? "",
    phones: answers.extensions.map(({ number = "", name = "" }) => ({ number, name, password: randomHex(12) })),
    admin: answers.admin.email?.trim().toLowerCase(),
  };
  await createParts(partsOf(answers, result), new Set(answers.created), progress);
  // A failed invitation does not fail the setup, because the last page can send it again.
  const invitation = result.admin ? await invite(result.tenant, result.admin).catch(() => undefined) : undefined;
  return { ...result, invitation };
}
