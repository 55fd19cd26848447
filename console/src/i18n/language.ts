// The console's language. It is fixed for a page load, so that a module's constants can be translated.

export const LANGUAGES = { en: "English", de: "Deutsch", fr: "Français", es: "Español" } as const;
export type Language = keyof typeof LANGUAGES;

const CHOICE_KEY = "language";
/** Set while the last login in this browser was that of the provider's own staff, whose pages are in English. */
const STAFF_KEY = "language-of-staff";

const isLanguage = (code: string | null): code is Language => code !== null && Object.hasOwn(LANGUAGES, code);
const languageOf = (tag: string) => tag.replace(/-.*/, "").toLowerCase();

export const isStaffReading = () => localStorage.getItem(STAFF_KEY) !== null;

function preferredLanguage(): Language {
  if (isStaffReading()) return "en";
  return [localStorage.getItem(CHOICE_KEY), ...navigator.languages.map(languageOf)].find(isLanguage) ?? "en";
}

export const language = preferredLanguage();

/** The locale for `Intl`, such as de-CH. English that the user did not choose keeps the browser's own formats. */
export const locale =
  language === "en" && !localStorage.getItem(CHOICE_KEY)
    ? undefined
    : (navigator.languages.find((tag) => languageOf(tag) === language) ?? language);

function reloadIfChanged(): void {
  if (preferredLanguage() !== language) location.reload();
}

export function chooseLanguage(choice: Language): void {
  localStorage.setItem(CHOICE_KEY, choice);
  localStorage.removeItem(STAFF_KEY);
  reloadIfChanged();
}

/** Keeps the console in English for staff. The page reloads if the login changes its language. */
export function adaptLanguage(isStaff: boolean): void {
  if (isStaff) localStorage.setItem(STAFF_KEY, "en");
  else localStorage.removeItem(STAFF_KEY);
  reloadIfChanged();
}
