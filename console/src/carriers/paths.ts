export const trunkPath = (name = "") => `/trunks/${encodeURIComponent(name)}`;
export const deckPath = (name = "") => `/rate-decks/${encodeURIComponent(name)}`;

export const TRUNKS = { label: "Trunks", href: "/trunks" };
export const DECKS = { label: "Rate decks", href: "/rate-decks" };
