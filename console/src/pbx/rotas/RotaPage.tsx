import type { ReactNode } from "react";
import { useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { DurationField, FieldRow, Loaded, NumberField, Section, SwitchField, TextField, toE164 } from "../../kit";
import { useDialRules } from "../../kit/form/dialRules";
import { useTimeZone } from "../calendar/useTimeZone";
import { rangeError } from "../fields";
import { externalError } from "../ring-groups/Members";
import { toBranch, toOverflow } from "../ring-groups/ringGroup";
import { BranchFields } from "../routing/BranchFields";
import { RoutedForm, RoutedPage, useRoutedForm, useSavedName } from "../routing/RoutedPage";
import { OnCall } from "./OnCall";
import { PeopleField } from "./People";
import { ROTA, type Rota } from "./rota";
import { LOCAL_TIME, Shifts, shiftBody, shiftErrors } from "./Shifts";

const BLANK: Rota = { members: [], turn_days: 7, backups: 0, ring: "30s", confirm: true };

function Turns({ hasSeveral }: { hasSeveral: boolean }): ReactNode {
  const { note } = useTimeZone();
  return (
    <Section title={t("Turns")} description={note}>
      <PeopleField name="members" label={t("Members")} description={t("They take turns in this order.")} />
      {hasSeveral && (
        <FieldRow>
          <TextField
            {...LOCAL_TIME}
            name="starts"
            label={t("The first member's turn begins")}
            description={t("Each handover is at this time of day.")}
            required
          />
          <NumberField
            name="turn_days"
            label={t("Days of each turn")}
            description={t("With 7, each member has a week.")}
            min={1}
            max={366}
            required
          />
        </FieldRow>
      )}
    </Section>
  );
}

function RotaForm({ rota }: { rota: Rota }): ReactNode {
  const rules = useDialRules(useTenant());
  const saved = toBranch(rota.overflow);
  const form = useRoutedForm(ROTA, {
    // The live fields change by the clock, which is no edit.
    initial: { ...BLANK, ...rota, on_call: undefined, handovers: undefined, overflow: saved },
    validate: ({ members = [], shifts = [], escalation = [], ring, overflow }) => ({
      members: members.length + shifts.length + escalation.length === 0 && t("Add at least one member."),
      ...shiftErrors(shifts),
      ring: rangeError(ring, "1s", "10m"),
      "overflow.target": overflow.action === "number" && externalError(toE164(overflow.target ?? "", rules)),
    }),
    toBody: (values) => ({
      ...values,
      shifts: values.shifts?.map(shiftBody),
      overflow: toOverflow(values.overflow, rules),
    }),
  });
  const hasSeveral = (form.values.members?.length ?? 0) > 1;
  return (
    <RoutedForm type={ROTA} form={form}>
      <Turns hasSeveral={hasSeveral} />
      <Shifts />
      <Section title={t("Escalation")} description={t("If the person on call does not answer, others ring in turn.")}>
        <FieldRow>
          <DurationField name="ring" label={t("Ring time for each member")} required />
          {hasSeveral && <NumberField name="backups" label={t("Following members to try")} placeholder="0" max={49} />}
        </FieldRow>
        <PeopleField name="escalation" label={t("Then ring")} description={t("For example, a manager.")} />
        <SwitchField
          name="confirm"
          label={t("External numbers press 1 to accept")}
          description={t("A mobile's voicemail then cannot take the call.")}
        />
        <BranchFields name="overflow" label={t("If nobody answers")} saved={saved} isOverflow />
      </Section>
    </RoutedForm>
  );
}

export default function RotaPage(): ReactNode {
  const [tenant, name] = [useTenant(), useSavedName()];
  const query = useGet("/v1/tenants/{tenant}/rotas/{key}", {
    path: { tenant, key: name ?? "" },
    enabled: Boolean(name),
  });
  const saved = (rota: Rota): ReactNode => (
    <>
      <OnCall rota={rota} />
      <RotaForm rota={rota} />
    </>
  );
  return (
    <RoutedPage type={ROTA}>{name ? <Loaded query={query}>{saved}</Loaded> : <RotaForm rota={BLANK} />}</RoutedPage>
  );
}
