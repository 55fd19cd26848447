import { Button, Select } from "@mantine/core";
import { t } from "../../i18n";
import { type FormErrors, Section, SwitchField, useField } from "../../kit";
import { type Branch, branchError } from "../routing/branch";
import { BoundGreeting, BranchFields } from "../routing/BranchFields";
import { FlowPage, type FlowProps } from "../routing/flowViews";
import { RoutedForm, useRoutedForm } from "../routing/RoutedPage";
import { type Choice, KEYS, MENU, type Menu, branchOf, inKeypadOrder, readMenu, writeMenu } from "./menu";
import { MenuChoice } from "./MenuChoice";

const newChoice = (key: string): Choice => ({ key, branch: { action: "extension" } });
/** A choice exists only with a next step, so its "Hang up" is a step too. */
const savedBranch = (before: Menu, key: string): Branch => branchOf(before, key) ?? { action: "hangup" };

function Choices({ before, flow }: { before: Menu; flow?: string }) {
  const { value: choices = [], error, onChange } = useField<Choice[]>("choices", { label: t("Choices") });
  const free = KEYS.filter((key) => !choices.some((choice) => choice.key === key));
  const remove = (key: string) => (
    <Button
      size="xs"
      variant="default"
      aria-label={t("Remove key {key}", { key })}
      onClick={() => onChange(choices.filter((choice) => choice.key !== key))}
    >
      {t("Remove")}
    </Button>
  );
  return (
    <>
      {choices.map(({ key }, index) => (
        <Section key={key} title={t("Press {key}", { key })} actions={remove(key)}>
          <BranchFields
            name={`choices.${index}.branch`}
            label={t("When the caller presses {key}", { key })}
            saved={savedBranch(before, key)}
            flow={flow}
          />
        </Section>
      ))}
      {free.length > 0 && (
        <Select
          label={t("Add a choice")}
          placeholder={t("Choose a key")}
          maw={260}
          data={free}
          value={null}
          error={error}
          onChange={(key) => key && onChange(inKeypadOrder([...choices, newChoice(key)]))}
        />
      )}
    </>
  );
}

function errorsOf({ prompt, directDial, choices, otherwise }: Menu, before: Menu): FormErrors {
  const errors: FormErrors = {
    prompt: !prompt && t("Choose a greeting."),
    choices: choices.length === 0 && !directDial && t("Add at least one choice to the menu."),
    "otherwise.target": branchError(otherwise, before.otherwise),
  };
  choices.forEach(({ key, branch }, index) => {
    errors[`choices.${index}.branch.target`] = branchError(branch, savedBranch(before, key));
  });
  return errors;
}

function MenuForm(saved: FlowProps) {
  const [flow, before] = [saved.flow.name, readMenu(saved)];
  const form = useRoutedForm<Menu>(MENU, {
    initial: flow ? before : { ...before, choices: [newChoice("1")] },
    validate: (menu) => errorsOf(menu, before),
    toBody: (menu) => writeMenu(saved, menu),
  });
  return (
    <RoutedForm type={MENU} form={form}>
      <Section>
        <BoundGreeting name="prompt" label={t("Greeting")} />
        <SwitchField
          name="directDial"
          label={t("Callers can dial an extension")}
          description={t("They reach only your extensions, and never an outside number.")}
        />
      </Section>
      <Choices before={before} flow={flow} />
      <Section title={t("Fallback")}>
        <BranchFields
          name="otherwise"
          label={t("If the caller makes no choice")}
          saved={before.otherwise}
          flow={flow}
        />
      </Section>
    </RoutedForm>
  );
}

export default function MenuPage() {
  return (
    <FlowPage type={MENU}>
      {(saved) => (
        <>
          <MenuChoice {...saved} />
          <MenuForm key={saved.step} {...saved} />
        </>
      )}
    </FlowPage>
  );
}
