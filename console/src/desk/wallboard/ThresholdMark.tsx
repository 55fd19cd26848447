import { TriangleAlert } from "lucide-react";
import { t } from "../../i18n";

export const ThresholdMark = () => (
  <TriangleAlert size="0.75em" role="img" aria-label={t("Threshold reached")} style={{ marginRight: "0.2em" }} />
);
