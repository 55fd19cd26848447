import type { Routed } from "../routing/RoutedPage";

export const CONFERENCE: Routed = { kind: "room", noun: "conference", title: "Conferences", page: "conferences" };
