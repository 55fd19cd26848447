import { Button } from "@mantine/core";
import { TriangleAlert } from "lucide-react";
import { Component, type ReactNode } from "react";
import { t } from "../i18n";
import { EmptyState } from "../kit/states";

interface Props {
  reload?: () => void;
  children: ReactNode;
}

/** Replaces a page that throws, or whose script cannot be loaded. The rest of the console keeps running. */
export class ErrorBoundary extends Component<Props, { hasFailed: boolean }> {
  state = { hasFailed: false };

  static getDerivedStateFromError = () => ({ hasFailed: true });

  render() {
    const { children, reload = () => location.reload() } = this.props;
    if (!this.state.hasFailed) return children;
    return (
      <div role="alert" data-error>
        <EmptyState
          icon={TriangleAlert}
          title={t("This page could not be shown")}
          description={t("The server may have been restarted or upgraded. Reloading keeps your drafts and your call.")}
          action={<Button onClick={() => reload()}>{t("Reload")}</Button>}
        />
      </div>
    );
  }
}
