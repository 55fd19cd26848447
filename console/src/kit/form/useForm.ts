import { useEffect, useRef, useState } from "react";
import { refresh, refreshed } from "../../api/cache";
import { EditConflict, errorText } from "../../api/error";
import { t } from "../../i18n";
import { toast } from "../toast";
import { EditedFields } from "./conflicts";
import { type Edit, loadDraft, saveDraft } from "./drafts";
import type { EffectProps, TriedWrite } from "./EffectSlot";
import { useLeaveGuard } from "./leaveGuard";
import { getPath, isWithin, setPath } from "./paths";
import { fieldOfError } from "./serverErrors";

/** Messages by field path. */
export type FormErrors = Record<string, string | false | undefined>;

export interface FormOptions<T, Result> {
  /** The saved values. They may change while the form is open: the user's edits are applied on top. */
  initial: T;
  /** Identifies the form's draft, such as `extension/acme/101`. A form with a draft also guards against leaving. */
  draft?: string;
  validate?: (values: T) => FormErrors;
  onSubmit: (values: T) => Promise<Result>;
  /** The write that `onSubmit` makes. The form shows its effect on recent calls, and asks before it affects any. */
  effect?: (values: T) => TriedWrite;
  /** The toast after a successful submission. */
  success?: string;
  onSuccess?: (result: Result, values: T) => void;
}

/** What a mounted field tells its form. */
export interface FieldInfo {
  label?: string;
  required?: boolean;
  secret?: boolean;
}

export interface FormState<T = unknown> {
  values: T;
  errors: FormErrors;
  /** An error that belongs to no field. */
  error: unknown;
  isDirty: boolean;
  isSubmitting: boolean;
  /** Whether the edits come from a stored draft. */
  isRestored: boolean;
  /** Set while a form with the option `effect` has edits. */
  effect?: EffectProps;
  set: (path: string, value: unknown) => void;
  /** Discards the edits and the draft. */
  reset: () => void;
  /** Loads the saved values again after a conflict. The edits stay. */
  reload: () => Promise<void>;
  /** Checks the mounted fields and shows their errors, as a wizard does before its next step. */
  check: (further?: FormErrors) => boolean;
  submit: () => Promise<void>;
  register: (path: string, info: FieldInfo) => () => void;
}

const isBlank = (value: unknown) => (Array.isArray(value) ? value.length === 0 : String(value ?? "").trim() === "");

/** Returns a function that focuses the first invalid field, once React has rendered the errors. */
function useErrorFocus() {
  const [requests, setRequests] = useState(0);
  useEffect(() => {
    if (requests === 0) return;
    const field = document.querySelector<HTMLElement>("form [aria-invalid=true]");
    field?.focus();
    field?.scrollIntoView({ block: "center" });
  }, [requests]);
  return () => setRequests((before) => before + 1);
}

function createRegistry() {
  const fields = new Map<string, FieldInfo>();
  // A secret stays out of the draft after its field is unmounted.
  const secrets = new Set<string>();
  const register = (path: string, info: FieldInfo) => {
    fields.set(path, info);
    if (info.secret) secrets.add(path);
    return () => void fields.delete(path);
  };
  return { fields, secrets, register };
}

export function useForm<T extends object, Result = unknown>(options: FormOptions<T, Result>): FormState<T> {
  const { initial, draft } = options;
  const [{ fields, secrets, register }] = useState(createRegistry);
  const [edited] = useState(() => new EditedFields());
  const [restored] = useState(() => loadDraft(draft));
  const [edits, setEdits] = useState(restored);
  const [errors, setErrors] = useState<FormErrors>({});
  const [error, setError] = useState<unknown>();
  const [isSubmitting, setSubmitting] = useState(false);
  const [isAsked, setAsked] = useState(false);
  const focusFirstError = useErrorFocus();
  const submitted = useRef<Edit[]>(undefined);
  const values = edits.reduce<unknown>((root, [path, value]) => setPath(root, path, value), initial) as T;
  const isDirty = edits.length > 0 && JSON.stringify(values) !== JSON.stringify(initial);

  useLeaveGuard(() => draft !== undefined && isDirty && submitted.current !== edits);
  useEffect(() => {
    if (draft) saveDraft(draft, edits, (path) => secrets.has(path));
  }, [draft, edits, secrets]);

  const set = (path: string, value: unknown) => {
    edited.note(path, initial);
    setEdits((before) => [...before.filter(([other]) => !isWithin(other, path)), [path, value]]);
    const isUnrelated = ([other]: [string, unknown]) => !isWithin(other, path) && !isWithin(path, other);
    setErrors((before) => Object.fromEntries(Object.entries(before).filter(isUnrelated)));
  };

  const reset = () => {
    if (draft) saveDraft(draft, [], () => false);
    edited.clear();
    setAsked(false);
    setEdits([]);
    setErrors({});
    setError(undefined);
  };

  const reload = async () => {
    await refresh();
    setError(undefined);
  };

  const describeChange = (path: string) => {
    const [label, value] = [fields.get(path)?.label ?? path.replaceAll(/[._]/g, " "), getPath(initial, path)];
    return typeof value === "string" || typeof value === "number" ? t('{label} to "{value}"', { label, value }) : label;
  };

  const check = (further: FormErrors = {}) => {
    const found = [further, options.validate?.(values) ?? {}]
      .flatMap((one) => Object.entries(one))
      .filter(([, message]) => message);
    const missing = [...fields].filter(([path, { required }]) => required && isBlank(getPath(values, path)));
    const all = [
      ...found,
      ...missing.map(([path, { label }]) => [path, t("{label} is required.", { label: label ?? t("A value") })]),
    ];
    setErrors(Object.fromEntries(all));
    setError(found.find(([path]) => !fields.has(path))?.[1]);
    if (all.length > 0) focusFirstError();
    return all.length === 0;
  };

  const showFailure = (failure: unknown) => {
    const path = fieldOfError(failure, [...fields.keys()], values);
    if (path === undefined) return setError(failure);
    setErrors({ [path]: errorText(failure, fields.get(path)?.label) });
    focusFirstError();
  };

  const save = async () => {
    if (isSubmitting || !check()) return;
    const changes = edited.takeOverwritten(initial, values).map(describeChange).join(", ");
    if (changes) {
      const advice = t("Nothing was saved. Save again to replace that with your entry");
      return setError(
        new EditConflict(t("Somebody else has changed {changes} in the meantime. {advice}", { changes, advice })),
      );
    }
    setSubmitting(true);
    submitted.current = edits;
    try {
      const result = await options.onSubmit(values);
      edited.clear();
      if (draft) saveDraft(draft, [], () => false);
      if (options.success) toast.success(options.success);
      options.onSuccess?.(result, values);
      // The edits stay until `initial` has caught up, so that the old values do not reappear.
      await refreshed();
      setEdits((now) => now.filter((edit) => !edits.includes(edit)));
    } catch (failure) {
      submitted.current = undefined;
      showFailure(failure);
    }
    setSubmitting(false);
  };

  const decide = (saves: boolean) => {
    setAsked(false);
    if (saves) void save();
  };
  const writeOf = options.effect;
  const effect = writeOf && (isDirty || isAsked) ? { write: () => writeOf(values), isAsked, decide } : undefined;
  const submit = async () => (effect ? setAsked(!isSubmitting && check()) : save());

  const isRestored = isDirty && edits.some((edit) => restored.includes(edit));
  const state = { values, errors, error, isDirty, isSubmitting: isSubmitting || isAsked, isRestored, effect };
  return { ...state, set, reset, reload, check, submit, register };
}
