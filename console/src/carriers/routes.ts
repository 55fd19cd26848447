import { ArrowLeftRight, Cable, MapPin, TableProperties } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/trunks",
    needs: "GET /v1/trunks",
    load: () => import("./trunks/TrunkList"),
    nav: { group: "carriers", label: t("Trunks"), icon: Cable, order: 10 },
  },
  { path: "/trunks/new", needs: "PUT /v1/trunks/{key}", load: () => import("./trunks/NewTrunk") },
  { path: "/trunks/:name", needs: "GET /v1/trunks/{key}", load: () => import("./trunks/TrunkPage") },
  { path: "/trunks/:name/edit", needs: "PUT /v1/trunks/{key}", load: () => import("./trunks/EditTrunk") },
  { path: "/trunks/:name/bill", needs: "POST /v1/trunks/{key}/reconciliation", load: () => import("./bill/BillPage") },
  {
    path: "/rate-decks",
    needs: "GET /v1/rate-decks",
    load: () => import("./decks/DeckList"),
    nav: { group: "carriers", label: t("Rate decks"), icon: TableProperties, order: 20 },
  },
  { path: "/rate-decks/:name", needs: "GET /v1/rate-decks/{key}", load: () => import("./decks/DeckPage") },
  {
    path: "/rate-decks/:name/import",
    needs: "POST /v1/rate-decks/{key}/versions",
    load: () => import("./import/ImportPage"),
  },
  {
    path: "/exchange-rates",
    needs: "GET /v1/exchange-rates",
    load: () => import("./ExchangeRates"),
    nav: { group: "carriers", label: t("Exchange rates"), icon: ArrowLeftRight, order: 30 },
  },
  {
    path: "/area-codes",
    needs: "GET /v1/area-codes",
    load: () => import("./AreaCodes"),
    nav: { group: "carriers", label: t("US area codes"), icon: MapPin, order: 40 },
  },
];
