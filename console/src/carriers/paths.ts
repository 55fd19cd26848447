import { t } from "../i18n";

export const trunkPath = (name = "") => `/trunks/${encodeURIComponent(name)}`;
export const deckPath = (name = "") => `/rate-decks/${encodeURIComponent(name)}`;

export const TRUNKS = { label: t("Trunks"), href: "/trunks" };
export const DECKS = { label: t("Rate decks"), href: "/rate-decks" };
