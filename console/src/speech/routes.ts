import { AudioLines, Languages } from "lucide-react";
import { t } from "../i18n";
import type { PageRoute } from "../shell/route";

export const routes: PageRoute[] = [
  {
    path: "/speech-services",
    needs: "GET /v1/speech-services",
    load: () => import("./ServiceList"),
    nav: { group: "integrations", label: t("Speech services"), icon: AudioLines, order: 30 },
  },
  {
    path: "/languages",
    needs: "PUT /v1/prompt-sets/{language}",
    load: () => import("./PromptSetList"),
    nav: { group: "integrations", label: t("Languages"), icon: Languages, order: 31 },
  },
  { path: "/languages/:language", needs: "PUT /v1/prompt-sets/{language}", load: () => import("./PromptSetPage") },
  {
    path: "/t/:tenant/speech",
    needs: "PUT /v1/tenants/{tenant}/speech",
    load: () => import("./SpeechSettings"),
    nav: { group: "integrations", label: t("Language and speech"), icon: Languages, order: 30 },
  },
];
