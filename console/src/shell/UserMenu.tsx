import { Avatar, Menu, Text, UnstyledButton, useMantineColorScheme } from "@mantine/core";
import { BookOpen, Check, Headset, LogOut, Monitor, Moon, Sun, UserRound } from "lucide-react";
import { Link } from "wouter";
import { activeNode, isProvider, useSession } from "../api";
import { logOut } from "../api/session";
import { ROLE_LABELS } from "../kit/format";

const SCHEMES = [
  { scheme: "light", label: "Light", icon: Sun },
  { scheme: "dark", label: "Dark", icon: Moon },
  { scheme: "auto", label: "Same as system", icon: Monitor },
] as const;

export function UserMenu() {
  const session = useSession();
  const { colorScheme, setColorScheme } = useMantineColorScheme();
  const name = session.name || session.email || session.phone?.extension;
  return (
    <Menu position="bottom-end" width={240} shadow="md">
      <Menu.Target>
        <UnstyledButton aria-label="Account menu" style={{ borderRadius: "50%" }}>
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
          {ROLE_LABELS[session.role]}
        </Menu.Label>
        <Menu.Item component={Link} href="/account" leftSection={<UserRound size={15} />}>
          My account
        </Menu.Item>
        {isProvider(session) && session.phone && (
          <Menu.Item component={Link} href={`/t/${session.tenant}/reception`} leftSection={<Headset size={15} />}>
            My workspace
          </Menu.Item>
        )}
        <Menu.Item component="a" href={`${activeNode()}/v1/docs`} target="_blank" leftSection={<BookOpen size={15} />}>
          API reference
        </Menu.Item>
        <Menu.Divider />
        {SCHEMES.map(({ scheme, label, icon: Icon }) => (
          <Menu.Item
            key={scheme}
            leftSection={<Icon size={15} />}
            rightSection={scheme === colorScheme && <Check size={15} role="img" aria-label="selected" />}
            onClick={() => setColorScheme(scheme)}
          >
            {label}
          </Menu.Item>
        ))}
        <Menu.Divider />
        <Menu.Item leftSection={<LogOut size={15} />} onClick={logOut}>
          Log out
        </Menu.Item>
      </Menu.Dropdown>
    </Menu>
  );
}
