// A paging group is a room with `pages`.

import { t } from "../../i18n";
import type { Routed } from "../routing/RoutedPage";

export const PAGING_GROUP: Routed = {
  kind: "room",
  texts: {
    add: t("Add paging group"),
    saved: t("Paging group saved"),
    deleted: t("Paging group deleted"),
    confirmDelete: (name) => t("Delete {name}?", { name }),
    create: t("Create paging group"),
    untitled: t("New paging group"),
  },
  title: t("Paging groups"),
  page: "paging-groups",
};
