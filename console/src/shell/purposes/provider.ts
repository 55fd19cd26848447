// The purpose of each page of an operator's menu. The provider's staff read English.

import type { PageGroup } from "./index";

export const PROVIDER_GROUPS: PageGroup[] = [
  {
    title: "Win and move in customers",
    pages: {
      "/customers": "Your customers, with their plans, spending and balances.",
      "/announcements": "Tell customers about maintenance, by a banner and by e-mail.",
      "/signup-pages": "A company picks a plan and a number, pays, and can call.",
      "/line-tests": "Find out how many calls a prospect's Internet connection carries.",
      "/migration": "Import a customer from another phone system.",
    },
  },
  {
    title: "Decide what you sell",
    pages: {
      "/plans": "Monthly fees, with their free minutes and paid features.",
      "/products": "The prices of numbers, add-ons and handsets.",
      "/rate-decks": "The prices of calls, for customers and from carriers.",
      "/handsets": "The stock of desk phones that orders take from.",
      "/orders": "What your customers have ordered.",
      "/shipments": "The handsets that wait to be sent.",
    },
  },
  {
    title: "Get paid",
    pages: {
      "/invoices": "Invoices and credit notes, and whether they are paid.",
      "/payments": "Card payments and bank transfers, and their refunds.",
      "/bank-transfers": "Import bank statements, and match transfers to invoices.",
      "/accounting": "The journal, balances, receivables and the tax report.",
      "/payment-settings": "Payment gateways, dunning and invoice issuers.",
      "/tax-rules": "VAT and sales taxes by country or region, with dated rates.",
      "/exchange-rates": "Compare currencies for LCR and margins.",
    },
  },
  {
    title: "Connect carriers and get numbers",
    pages: {
      "/trunks": "Your connections to carriers, with their status and quality.",
      "/inventory": "The DIDs that you hold, and who has them.",
      "/number-suppliers": "The carriers from which DIDs are ordered and ported.",
      "/port-orders": "The numbers that customers move from or to another provider.",
      "/public-numbers": "Further emergency numbers and free numbers for a country.",
      "/sms-gateways": "The carriers that send and deliver text messages.",
      "/stir-shaken": "Sign outbound caller IDs, and verify inbound ones.",
      "/area-codes": "Correct the state of an area code, for interstate and intrastate rates.",
    },
  },
  {
    title: "Look after phones",
    pages: {
      "/registrations": "The registered phones, and the refused ones with the reason.",
      "/phone-quality": "Audio quality by phone model, firmware, site and carrier.",
      "/firmware": "The firmware that each provisioned model gets.",
      "/phone-overrides": "Vendor settings to add to all customers' desk phones.",
      "/denied-phones": "Models and firmware that may neither register nor call.",
      "/push-services": "Wake mobile apps for an inbound call.",
    },
  },
  {
    title: "Watch calls and changes",
    pages: {
      "/": "Traffic, revenue and alerts at a glance.",
      "/reports": "Traffic, revenue and margin over a period.",
      "/reports/margins": "Each customer's fees and calls, less their cost.",
      "/reports/recurring-revenue": "The monthly fees of all customers, and the churn.",
      "/reports/lost-customers": "The customers that have left, with their fees.",
      "/reports/below-cost": "The destinations for which customers pay less than every trunk costs.",
      "/alerts": "The faults that need attention.",
      "/live-calls": "The calls that are ringing or connected right now.",
      "/cdrs": "Each destination that a call tried, with its cost and why it ended.",
      "/changes": "Who has changed which setting, with undo.",
    },
  },
  {
    title: "Meet legal duties",
    pages: {
      "/caller-screening": "Block or report calls by their caller ID, such as by a do-not-originate list.",
      "/disclosure": "Hand out one number's calls for a traceback or a court order.",
      "/legal-holds": "Keep call records from retention and erasure.",
      "/number-holders": "The holder and address of each DID, for the emergency services' database.",
      "/warrants": "Send a target's calls to a mediation system for lawful interception.",
    },
  },
  {
    title: "Control access",
    pages: {
      "/staff": "The logins and roles of your own staff and your resellers'.",
      "/single-sign-on": "Let staff log in through an OpenID Connect server.",
      "/tokens": "Let a program use the HTTP API.",
      "/bans": "Hosts that are banned after failed SIP logins.",
      "/certificates": "The TLS certificates that the cluster orders and renews.",
      "/audit": "Who took which audited action.",
    },
  },
  {
    title: "Connect other systems",
    pages: {
      "/webhooks": "Post the events of all customers and of the cluster to your URLs.",
      "/skipped-deliveries": "Items that a receiver has refused.",
      "/tasks": "Work for other systems that is pending or being retried.",
      "/crm-templates": "The CRMs that customers can connect.",
      "/speech-services": "Servers for transcripts and text-to-speech.",
      "/hep-collectors": "Copy SIP messages to Homer or another collector.",
    },
  },
  {
    title: "Run the cluster",
    pages: {
      "/cluster": "The health and load of each node.",
      "/settings": "Mail relays, CDR feeds, invoice issuers, spend caps, networks and SIP proxies.",
      "/object-stores": "S3 buckets for recordings, voicemail, faxes and backups.",
      "/retention": "How long data is kept.",
      "/trash": "Restore a tenant or any resource that was deleted recently.",
      "/shares": "The most that one customer may hold of what all customers use.",
      "/languages": "The built-in prompts that callers hear, in each language.",
      "/demo": "Kill or freeze a node during a call.",
    },
  },
];
