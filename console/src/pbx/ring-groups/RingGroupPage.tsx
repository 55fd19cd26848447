import { isNotFound, useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { DurationField, FieldRow, Loaded, Section, SelectField, SwitchField, toE164 } from "../../kit";
import { CallLabelSection, prefixOf } from "../CallLabelSection";
import { rangeError, toOptions } from "../fields";
import { BranchFields } from "../routing/BranchFields";
import { RoutedForm, RoutedPage, useRoutedForm, useSavedName } from "../routing/RoutedPage";
import { FlowGroupPage } from "./FlowGroupPage";
import { GroupMusic } from "./GroupMusic";
import { Members, externalError } from "./Members";
import { MEMBERS_MAX, RING_GROUP, type RingGroup, STRATEGIES, membersFor, toBranch, toOverflow } from "./ringGroup";

const BLANK: RingGroup = { strategy: "at_once", ring: "20s", members: [] };

function membersError(count: number) {
  if (count === 0) return t("Add at least one member.");
  return (
    count > MEMBERS_MAX &&
    t("A group has up to {membersMax} members. Use a queue for more.", { membersMax: MEMBERS_MAX })
  );
}

function RingGroupForm({ group }: { group: RingGroup }) {
  const rules = useGet("/v1/tenants/{tenant}", { path: { tenant: useTenant() }, live: false }).data?.dial_rules;
  const saved = toBranch(group.overflow);
  const form = useRoutedForm(RING_GROUP, {
    initial: { ...BLANK, ...group, overflow: saved },
    validate: ({ members = [], ring, timeout, overflow }) => ({
      members: membersError(members.length),
      ring: rangeError(ring, "1s", "10m"),
      timeout: rangeError(timeout, "1s", "1h"),
      "overflow.target": overflow.action === "number" && externalError(toE164(overflow.target ?? "", rules)),
    }),
    toBody: (values) => ({
      ...values,
      caller_name_prefix: prefixOf(values, group),
      members: membersFor(values.strategy, values.members),
      overflow: toOverflow(values.overflow, rules),
    }),
  });
  const isAtOnce = form.values.strategy === "at_once";
  return (
    <RoutedForm type={RING_GROUP} form={form}>
      <Section title={t("Ringing")}>
        <Members isAtOnce={isAtOnce} rules={rules} />
        <FieldRow>
          <SelectField name="strategy" label={t("Strategy")} options={toOptions(STRATEGIES)} required />
          <DurationField name="ring" label={isAtOnce ? t("Ring time") : t("Ring time for each member")} required />
          <DurationField name="timeout" label={t("Stop ringing after")} placeholder={t("No limit")} />
        </FieldRow>
        <SwitchField
          name="ignore_forwarding"
          label={t("Ignore call forwarding")}
          description={t("The members' own phones always ring.")}
        />
        <GroupMusic />
      </Section>
      <Section title={t("Fallback")}>
        <BranchFields name="overflow" label={t("If nobody answers")} saved={saved} isOverflow />
      </Section>
      <CallLabelSection />
    </RoutedForm>
  );
}

export default function RingGroupPage() {
  const [tenant, name] = [useTenant(), useSavedName()];
  const query = useGet("/v1/tenants/{tenant}/ring-groups/{key}", {
    path: { tenant, key: name ?? "" },
    enabled: Boolean(name),
  });
  // A query without data forgets its error while it reloads.
  if (!query.data && (isNotFound(query.error) || (query.isPending && query.errorUpdateCount > 0))) {
    return <FlowGroupPage />;
  }
  return (
    <RoutedPage type={RING_GROUP}>
      {name ? (
        <Loaded query={query}>{(group) => <RingGroupForm group={group} />}</Loaded>
      ) : (
        <RingGroupForm group={BLANK} />
      )}
    </RoutedPage>
  );
}
