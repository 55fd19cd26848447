export interface FieldProps<T> {
  label: string;
  description?: string;
  error?: string;
  value: T;
  onChange: (value: T) => void;
}
