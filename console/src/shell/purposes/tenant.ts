// The purpose of each page of a tenant's menu. If a page's own description states it, the line is the same text.

import { t } from "../../i18n";
import type { PageGroup } from "./index";

/** The keys are paths below the tenant. */
export const TENANT_GROUPS: PageGroup[] = [
  {
    title: t("Set up people and phones"),
    pages: {
      setup: t("The first steps, from people to the emergency address."),
      extensions: t("The SIP accounts of your people and phones."),
      users: t("The people who log in to this console."),
      phones: t("Phones that fetch their SIP settings and keys automatically."),
      "phone-overrides": t("Vendor settings to add to the desk phones' configuration."),
      emergency: t("The number and address that a call to the emergency service presents."),
      "chat-groups": t("Conversations for a team, and their members."),
    },
  },
  {
    title: t("Route inbound calls"),
    pages: {
      numbers: t("Your phone numbers and internal numbers, and where their calls go."),
      "ring-groups": t("One number rings several extensions."),
      rotas: t("Ring the person who is on call, and escalate if nobody answers."),
      hours: t("Route a number by the time of day."),
      menus: t("Callers choose with their keypad where their call goes."),
      queues: t("Callers wait in line for the next available agent."),
      callers: t("Route a number by who is calling."),
      flows: t("Combine hours, menus, groups and voicemail step by step."),
      mailboxes: t("Voicemail for a team. Each extension also has a mailbox of its own."),
      greetings: t("Audio for IVR menus, voicemail, queues and music on hold."),
      speech: t("The language of prompts, transcripts and text-to-speech."),
      blocklist: t("Callers who reach none of your numbers."),
    },
  },
  {
    title: t("Make and take calls"),
    pages: {
      start: t("Your keypad, do not disturb and latest calls."),
      reception: t("See who is free, and transfer, park or pick up calls."),
      voicemail: t("Play messages and read received faxes."),
      "call-handling": t("Forwarding, do not disturb and speed dials of an extension."),
      conferences: t("Rooms in which several callers talk to each other."),
      "paging-groups": t("Speak through several phones at once, ring bells, or play an emergency message."),
      "phone-book": t("Shared by all desk phones and softphones. Incoming calls show these names."),
      "feature-codes": t("What to dial on a phone to forward, park or pick up a call."),
      "click-to-call": t("Dial phone links with this browser."),
      "scheduled-calls": t("Wake-up calls, callbacks and faxes that are waiting to be placed."),
      chat: t("Write to colleagues, groups and mobile numbers."),
      sms: t("The messages to and from all of your phone numbers. A failed message is free."),
    },
  },
  {
    title: t("Review calls"),
    pages: {
      "live-calls": t("The calls that are ringing or connected right now."),
      wallboard: t("The live state of your queues and agents."),
      history: t("One row for each call, newest first."),
      "missed-calls": t("Inbound calls that nobody answered. Open a number to see its calls."),
      recordings: t("Play or download recorded calls. The audit log notes each access."),
      "queue-reports": t("Service level, waits and agents' time."),
      usage: t("Calls, minutes and charges over a period."),
    },
  },
  {
    title: t("Find and fix a fault"),
    pages: {
      cdrs: t("Each destination that a call tried, with its cost and why it ended."),
      registrations: t("The desk phones, softphones and browsers that can receive calls."),
      "route-tester": t("See how a call would be routed and rated at this moment."),
      "phone-quality": t("Audio quality by phone model, firmware and site."),
      changes: t("Who has changed which setting, newest first."),
      trash: t("Restore an extension, a call flow or another item that was deleted recently."),
    },
  },
  {
    title: t("Buy and pay"),
    pages: {
      billing: t("Your balance, invoices and payments."),
      shop: t("Plans, add-ons and desk phones to order."),
      orders: t("What you have ordered, and its progress."),
      "port-orders": t("Numbers that move from or to another carrier."),
      prices: t("The prices that a reseller's customers pay."),
    },
  },
  {
    title: t("Connect other systems"),
    pages: {
      crms: t("Name callers from your CRM, and log calls there."),
      microsoft: t("Outlook calendars and calls in Teams."),
      "single-sign-on": t("Log in with an account at Microsoft, Google or another OpenID Connect server."),
      tokens: t("Let a program use the HTTP API."),
      webhooks: t("Post events, such as the end of a call, to your URLs."),
      "skipped-deliveries": t("Events that a receiver has refused."),
      recorders: t("Send the audio of calls to your own recording server by SIPREC."),
      "stream-tokens": t("Let a voice agent check that a stream comes from this phone system."),
    },
  },
  {
    title: t("Manage the account"),
    pages: {
      "": t("The balance, usage, plan and numbers at a glance."),
      settings: t("SIP domain, time zone, dial rules and limits."),
      brand: t("The name, logo and colour that a reseller's customers see."),
      certificates: t("TLS certificates for your own domain names."),
      "personal-data": t("Export or erase everything that is stored about one caller or colleague."),
      migration: t("Check and activate an import from another phone system."),
    },
  },
];
