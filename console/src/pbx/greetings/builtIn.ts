// The built-in prompts that suit a greeting or music on hold. crates/prompts/en.txt lists all of them.

import { t } from "../../i18n";

/** Stands for the music on hold that the tenant has chosen. */
export const HOLD_MUSIC = "hold-music";

export const BUILT_IN = [
  { name: "welcome", label: t("Welcome menu") },
  { name: "leave-a-message", label: t("Please leave a message") },
  { name: "not-available", label: t("Nobody can take your call") },
  { name: "please-hold", label: t("Please hold the line") },
  { name: "one-moment", label: t("One moment, please") },
  { name: "call-recorded", label: t("This call is recorded") },
  { name: "enter-number", label: t("Enter your number") },
  { name: "enter-pin", label: t("Enter your PIN") },
  { name: "directory-enter", label: t("Enter the letters of a name") },
  { name: "invalid-choice", label: t("Invalid choice") },
  { name: "invalid-entry", label: t("Invalid entry") },
  { name: "the-answer-is", label: t("The answer is") },
  { name: "goodbye", label: t("Goodbye") },
  { name: HOLD_MUSIC, label: t("Default music on hold") },
  { name: "ringing", label: t("Ringback tone") },
  { name: "beep", label: t("Beep") },
];
