import "@mantine/core/styles.css";
import "./shell/shell.css";
import "./kit/kit.css";
import "./kit/table/table.css";
import { loadCatalogue } from "./i18n";

// Modules translate their constants when they are imported, so the catalogue comes first.
void loadCatalogue().then(async () => {
  const { start } = await import("./shell/start");
  const root = document.getElementById("root");
  if (root) start(root);
});
