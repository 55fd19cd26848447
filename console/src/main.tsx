import "@mantine/core/styles.css";
import "./shell/shell.css";
import "./kit/kit.css";
import "./kit/table/table.css";
import { loadCatalogue } from "./i18n";

// Modules translate their constants when they are imported, so the catalogue comes first.
void loadCatalogue().then(() => import("./shell/start"));
