import { Alert, Group } from "@mantine/core";
import { CircleAlert, CircleCheck, Info, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { t } from "../i18n";

const TONES = {
  good: { color: "green", Icon: CircleCheck },
  info: { color: "blue", Icon: Info },
  warning: { color: "yellow", Icon: TriangleAlert },
  bad: { color: "red", Icon: CircleAlert },
};

interface Props {
  tone: keyof typeof TONES;
  title?: string;
  actions?: ReactNode;
  onClose?: () => void;
  children?: ReactNode;
}

/** A banner that explains a state, with the buttons that resolve it. */
export function Notice({ tone, title, actions, onClose, children }: Props) {
  const { color, Icon } = TONES[tone];
  return (
    <Alert
      role="status"
      {...{ color, title, onClose }}
      icon={<Icon size={18} />}
      withCloseButton={Boolean(onClose)}
      closeButtonLabel={t("Dismiss")}
    >
      {children}
      {actions && (
        <Group gap="xs" mt="xs">
          {actions}
        </Group>
      )}
    </Alert>
  );
}
