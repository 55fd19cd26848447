import { Smartphone, User, Users } from "lucide-react";
import classes from "./chat.module.css";
import { type Conversation, PRESENCE_LABELS, type Presence } from "./model";

const ICONS = { direct: User, group: Users, sms: Smartphone };

const initials = (title: string) => (title.match(/(?<!\S)\p{L}/gu) ?? []).slice(0, 2).join("").toUpperCase();

export function ChatAvatar({ kind, title, presence }: Pick<Conversation, "kind" | "title"> & { presence?: Presence }) {
  const Icon = ICONS[kind];
  const label = presence && PRESENCE_LABELS[presence];
  return (
    <span className={classes.avatar}>
      <span aria-hidden>{(kind === "direct" && initials(title)) || <Icon size={18} display="block" />}</span>
      {presence && (
        <span className={classes.lamp} data-presence={presence} role="img" aria-label={label} title={label} />
      )}
    </span>
  );
}
