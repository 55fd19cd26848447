import { Alert, Button, Group, Modal, SimpleGrid, Stack, Text } from "@mantine/core";
import { type FormEvent, type ReactNode, createContext, useContext, useEffect, useRef } from "react";
import { EditConflict, errorText } from "../../api/error";
import { useAllows, useIsFrozen } from "../../api/session";
import type { Operation } from "../../api/types";
import { t, verbatim } from "../../i18n";
import { type HistoryOf, HistorySection } from "../HistorySection";
import { ErrorAlert, FailedReads } from "../states";
import { EffectSlot } from "./EffectSlot";
import { getPath } from "./paths";
import type { FieldInfo, FormState } from "./useForm";

const FormContext = createContext<FormState | undefined>(undefined);

export function useFormContext(): FormState {
  const form = useContext(FormContext);
  if (!form) throw new Error(verbatim("A field needs a Form around it"));
  return form;
}

/** Binds an input to the value at a dotted path of the surrounding form. */
export function useField<Value>(name: string, { label, required, secret }: FieldInfo = {}) {
  const { values, errors, set, register } = useFormContext();
  useEffect(() => register(name, { label, required, secret }), [register, name, label, required, secret]);
  return {
    value: getPath(values, name) as Value | undefined,
    error: errors[name] || undefined,
    onChange: (value: Value | undefined) => set(name, value),
  };
}

/** An error that belongs to no field. It scrolls to the centre, because the sticky buttons cover the bottom edge. */
function FormError({ error, reload }: Pick<FormState, "error" | "reload">) {
  const ref = useRef<HTMLDivElement>(null);
  useEffect(() => void ref.current?.scrollIntoView({ block: "center" }), [error]);
  return (
    <div ref={ref}>
      {error instanceof EditConflict ? (
        <Alert color="yellow" data-error>
          {errorText(error)}
          <Button display="block" mt="xs" size="xs" variant="default" onClick={() => void reload()}>
            {t("Reload and keep my entries")}
          </Button>
        </Alert>
      ) : (
        <ErrorAlert error={error} />
      )}
    </div>
  );
}

interface FormProps {
  form: FormState;
  /** The submit button's label, or false if the page has its own buttons. */
  submitLabel?: string | false;
  /** Whether submitting destroys something. */
  danger?: boolean;
  /** The form cannot be submitted until some data has arrived. */
  isWaiting?: boolean;
  onCancel?: () => void;
  /** Disables all fields, for a role that may only read. */
  readOnly?: boolean;
  /** The operation that saves. The form is read-only for a role without it. */
  needs?: Operation;
  /** Keeps the form usable for a frozen tenant, because it only reads, pays or concerns the login. */
  worksWhenFrozen?: boolean;
  children: ReactNode;
}

export function Form(props: FormProps) {
  const { form, submitLabel = t("Save"), danger, isWaiting, onCancel, worksWhenFrozen, children } = props;
  const isFrozen = useIsFrozen() && !worksWhenFrozen;
  const readOnly = !useAllows(props.needs) || isFrozen || props.readOnly;
  const onSubmit = (event: FormEvent) => {
    event.preventDefault();
    // React bubbles the event from a dialog's form to the form that rendered the dialog.
    event.stopPropagation();
    void form.submit();
  };
  const cancel = () => {
    form.reset();
    // The leave guard must see the reset before `onCancel` navigates.
    setTimeout(() => onCancel?.());
  };
  return (
    <FormContext value={form}>
      <form onSubmit={onSubmit} noValidate>
        <Stack component="fieldset" className="form-fields" {...{ disabled: readOnly }}>
          {form.isRestored && (
            <Alert role="status" py="xs">
              <Group justify="space-between" gap="xs">
                {t("Your unsaved changes were restored.")}
                <Button size="compact-sm" variant="default" onClick={form.reset}>
                  {t("Discard changes")}
                </Button>
              </Group>
            </Alert>
          )}
          {children}
          {isFrozen && <Text size="sm">{t("Changes are not possible while this account is frozen.")}</Text>}
          {form.effect && <EffectSlot {...form.effect} />}
          {Boolean(form.error) && <FormError error={form.error} reload={form.reload} />}
          {submitLabel !== false && !readOnly && (
            <Group className="form-actions" justify="flex-end" gap="xs" data-dirty={form.isDirty || undefined}>
              {form.isDirty && <Text className="unsaved-note">{t("Unsaved changes")}</Text>}
              {onCancel && (
                <Button variant="default" onClick={cancel}>
                  {t("Cancel")}
                </Button>
              )}
              <Button type="submit" color={danger ? "red.9" : undefined} loading={form.isSubmitting || isWaiting}>
                {submitLabel}
              </Button>
            </Group>
          )}
        </Stack>
      </form>
    </FormContext>
  );
}

/** A form in a dialog. Render it only while it is open. A click beside it does not close it. */
export function FormDialog(
  props: FormProps & { title: string; onClose: () => void; size?: string; history?: HistoryOf },
) {
  const { title, onClose, size, history, ...form } = props;
  return (
    <Modal
      opened
      title={title}
      size={size}
      onClose={onClose}
      closeOnClickOutside={false}
      closeOnEscape={!form.form.isDirty}
    >
      <Stack>
        <FailedReads />
        <Form onCancel={onClose} {...form} />
        {history && <HistorySection of={history} />}
      </Stack>
    </Modal>
  );
}

/** Puts fields side by side, and stacks them on a phone. */
export function FieldRow({ columns = 2, children }: { columns?: number; children: ReactNode }) {
  return <SimpleGrid cols={{ base: 1, sm: columns }}>{children}</SimpleGrid>;
}
