import { t } from "../../i18n";
import type { Routed } from "../routing/RoutedPage";

export const CONFERENCE: Routed = {
  kind: "room",
  texts: {
    add: t("Add conference"),
    saved: t("Conference saved"),
    deleted: t("Conference deleted"),
    confirmDelete: (name) => t("Delete conference {name}?", { name }),
    create: t("Create conference"),
    untitled: t("New conference"),
  },
  title: t("Conferences"),
  page: "conferences",
};
