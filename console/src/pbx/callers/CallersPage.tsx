import { Button } from "@mantine/core";
import { Plus } from "lucide-react";
import { t } from "../../i18n";
import { type FormErrors, Section, TagsField, TextField } from "../../kit";
import { toName } from "../names";
import { type Branch, branchError } from "../routing/branch";
import { BranchFields } from "../routing/BranchFields";
import { FlowPage, type FlowProps } from "../routing/flowViews";
import { RoutedForm, useRoutedForm } from "../routing/RoutedPage";
import { CALLERS, type CallerGroup, type Callers, readCallers, writeCallers } from "./callers";
import { PATTERNS_HELP, groupNameError, patternsError } from "./patterns";

const NEW_GROUP: CallerGroup = { patterns: [], branch: { action: "extension" } };

function CallersForm(saved: FlowProps) {
  const [flow, before] = [saved.flow.name, readCallers(saved)];
  const savedBranch = ({ savedName }: CallerGroup): Branch =>
    before.groups.find(({ name }) => name === savedName)?.branch ?? { action: "none" };
  const validate = ({ groups, other }: Callers): FormErrors => {
    const errors: FormErrors = { "other.target": branchError(other, before.other) };
    const names = groups.map(({ name }) => toName(name));
    groups.forEach((group, index) => {
      errors[`groups.${index}.name`] = groupNameError(toName(group.name), names.slice(0, index));
      errors[`groups.${index}.patterns`] = patternsError(group.patterns);
      errors[`groups.${index}.branch.target`] = branchError(group.branch, savedBranch(group));
    });
    return errors;
  };
  const form = useRoutedForm<Callers>(CALLERS, {
    initial: flow ? before : { groups: [NEW_GROUP], other: { action: "flow" } },
    validate,
    toBody: (values) => writeCallers(saved, values),
  });
  const { groups } = form.values;
  const remove = (gone: CallerGroup, index: number) => (
    <Button
      size="xs"
      variant="default"
      aria-label={t("Remove {name}", { name: gone.name ?? String(index + 1) })}
      onClick={() =>
        form.set(
          "groups",
          groups.filter((_, at) => at !== index),
        )
      }
    >
      {t("Remove")}
    </Button>
  );
  return (
    <RoutedForm type={CALLERS} form={form}>
      {groups.map((group, index) => (
        <Section
          key={index}
          title={t("Group {number}", { number: index + 1 })}
          actions={groups.length > 1 && remove(group, index)}
        >
          <TextField name={`groups.${index}.name`} label={t("Name of the group")} required />
          <TagsField name={`groups.${index}.patterns`} label={t("Callers")} description={PATTERNS_HELP} />
          <BranchFields
            name={`groups.${index}.branch`}
            label={t("When they call")}
            noneLabel={t("Same as other callers")}
            saved={savedBranch(group)}
            flow={flow}
          />
        </Section>
      ))}
      <Button
        variant="default"
        w="fit-content"
        leftSection={<Plus size={16} />}
        onClick={() => form.set("groups", [...groups, NEW_GROUP])}
      >
        {t("Add a group of callers")}
      </Button>
      <Section title={t("Other callers")}>
        <BranchFields name="other" label={t("When anybody else calls")} saved={before.other} flow={flow} />
      </Section>
    </RoutedForm>
  );
}

export default function CallersPage() {
  return <FlowPage type={CALLERS}>{(saved) => <CallersForm {...saved} />}</FlowPage>;
}
