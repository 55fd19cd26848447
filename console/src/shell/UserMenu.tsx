import { Avatar, Menu, Text, UnstyledButton, useMantineColorScheme } from "@mantine/core";
import { BookOpen, Check, Headset, Languages, Library, LogOut, Monitor, Moon, Sun, UserRound } from "lucide-react";
import { activeNode, api, isProvider, useSession } from "../api";
import { logOut } from "../api/session";
import { t } from "../i18n";
import { LANGUAGES, type Language, chooseLanguage, language } from "../i18n/language";
import { ROLE_LABELS } from "../kit/format";
import { PageLink } from "../kit/links";
import { canOpen } from "./linkRights";

const SCHEMES = [
  { scheme: "light", label: t("Light"), icon: Sun },
  { scheme: "dark", label: t("Dark"), icon: Moon },
  { scheme: "auto", label: t("Same as system"), icon: Monitor },
] as const;

function LanguageItems() {
  const { email } = useSession();
  // The choice also applies to the user's e-mails. The console changes its language even if that cannot be stored.
  const choose = async (code: Language) => {
    if (email) await api.put("/v1/session/language", { body: { language: code } }).catch(() => undefined);
    chooseLanguage(code);
  };
  return (
    <>
      <Menu.Divider />
      {Object.entries(LANGUAGES).map(([code, name]) => (
        <Menu.Item
          key={code}
          leftSection={<Languages size={15} />}
          rightSection={code === language && <Check size={15} role="img" aria-label={t("selected")} />}
          onClick={() => void choose(code as Language)}
        >
          <span lang={code}>{name}</span>
        </Menu.Item>
      ))}
    </>
  );
}

export function UserMenu() {
  const session = useSession();
  const { colorScheme, setColorScheme } = useMantineColorScheme();
  const name = session.name || session.email || session.phone?.extension;
  const workspace = `/t/${session.tenant}/reception`;
  return (
    <Menu position="bottom-end" width={240} shadow="md">
      <Menu.Target>
        <UnstyledButton aria-label={t("Account menu")} style={{ borderRadius: "50%" }}>
          <Avatar color="brand" size={34}>
            <UserRound size={17} />
          </Avatar>
        </UnstyledButton>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Label>
          <Text size="sm" fw={600} c="var(--mantine-color-text)" truncate>
            {name}
          </Text>
          {ROLE_LABELS[session.viewed ? session.role : (session.limitedTo ?? session.role)]}
        </Menu.Label>
        {!session.viewed && (
          <Menu.Item component={PageLink} href="/account" leftSection={<UserRound size={15} />}>
            {t("My account")}
          </Menu.Item>
        )}
        {isProvider(session) && session.phone && canOpen(session, workspace) && (
          <Menu.Item component={PageLink} href={workspace} leftSection={<Headset size={15} />}>
            {t("My workspace")}
          </Menu.Item>
        )}
        {session.role === "operator" && (
          <Menu.Item component="a" href={`${activeNode()}/manual/`} target="_blank" leftSection={<Library size={15} />}>
            {t("Manual")}
          </Menu.Item>
        )}
        <Menu.Item component="a" href={`${activeNode()}/v1/docs`} target="_blank" leftSection={<BookOpen size={15} />}>
          {t("API reference")}
        </Menu.Item>
        <Menu.Divider />
        {SCHEMES.map(({ scheme, label, icon: Icon }) => (
          <Menu.Item
            key={scheme}
            leftSection={<Icon size={15} />}
            rightSection={scheme === colorScheme && <Check size={15} role="img" aria-label={t("selected")} />}
            onClick={() => setColorScheme(scheme)}
          >
            {label}
          </Menu.Item>
        ))}
        {session.role !== "operator" && !session.viewed && <LanguageItems />}
        <Menu.Divider />
        <Menu.Item leftSection={<LogOut size={15} />} onClick={logOut}>
          {t("Log out")}
        </Menu.Item>
      </Menu.Dropdown>
    </Menu>
  );
}
