// The tasks that the search knows, and where each is done. words/ has their titles and usual names.

/**
 * The section of the manual, as a path below `docs` without `.md`, and then the pages that do the task. The search
 * opens the first page that the user may open. A page without a leading slash is below the tenant.
 */
export type Places = [manual: string, ...pages: string[]];

/** The tasks of customers and resellers. They have words in each language. */
export const TASKS = {
  setUp: ["guide/console/pbx#guided-set-up", "setup"],
  addPerson: ["guide/people#one-person", "extensions"],
  importPeople: ["guide/people#a-list", "import-people"],
  removePerson: ["guide/people#remove-a-person", "extensions"],
  editExtensions: ["guide/console/pbx#extensions", "extensions"],
  users: ["guide/tenants#users-and-roles", "users"],
  resetLogin: ["guide/console/pbx#users", "users"],
  ownLogin: ["guide/console#log-in", "/account"],
  softphone: ["guide/phones#registration", "extensions"],
  browserPhone: ["guide/console/phone#make-and-take-calls", "start"],
  provision: ["guide/phones#provisioning", "phones"],
  dect: ["guide/adapters-and-dect", "phones"],
  keys: ["guide/phone-keys#keys", "key-profiles"],
  hotDesk: ["guide/calling-features#hot-desking-and-pins", "call-handling"],
  phoneBook: ["guide/phone-book", "phone-book"],
  emergency: ["guide/emergency-calls#locations", "emergency"],

  routeNumber: ["guide/console/pbx#numbers", "numbers"],
  ringGroup: ["guide/ring-groups", "ring-groups/~new"],
  groupFallback: ["guide/ring-groups#unanswered-calls", "ring-groups"],
  callLabel: ["guide/ring-groups#caller-name-prefix-and-distinctive-ring", "ring-groups"],
  hours: ["guide/console/pbx#business-hours", "hours/~new"],
  holidays: ["guide/opening-hours#holiday-lists", "hours"],
  nightMode: ["guide/opening-hours#night-mode", "hours"],
  menu: ["guide/console/pbx#ivr-menus", "menus/~new"],
  dialByName: ["guide/dial-by-name", "menus"],
  byCaller: ["guide/opening-hours#routing-by-caller", "callers/~new"],
  flow: ["guide/console/flows#build-a-call-flow", "flows"],
  audio: ["guide/console/pbx#greetings-and-music", "greetings"],
  holdMusic: ["guide/call-flows#music-on-hold", "greetings"],
  language: ["guide/speech#languages", "speech"],
  block: ["guide/outbound-calls-and-blocklist#blocklist", "blocklist", "call-handling"],

  forward: ["guide/calling-features#call-forwarding", "call-handling"],
  followMe: ["guide/calling-features#ring-a-mobile-too", "call-handling"],
  fromMobile: ["guide/calling-features#call-from-your-mobile", "start", "call-handling"],
  ringTime: ["guide/calling-features#call-forwarding", "call-handling"],
  dnd: ["guide/console/desk#call-handling", "call-handling"],
  callWaiting: ["guide/console/desk#call-handling", "call-handling"],
  speedDial: ["guide/console/desk#call-handling", "call-handling"],
  presence: ["guide/calling-features#blf-and-presence", "reception"],
  transfer: ["guide/calling-features#hold-and-transfer", "reception"],
  park: ["guide/calling-features#pickup-parking-and-intercom", "reception"],
  pickup: ["guide/calling-features#pickup-parking-and-intercom", "feature-codes"],
  intercom: ["guide/calling-features#pickup-parking-and-intercom", "feature-codes"],
  paging: ["guide/conferences-recording-fax#paging", "paging-groups/~new", "paging-groups"],
  conference: ["guide/conferences-recording-fax#conferences", "conferences/~new", "conferences"],
  codes: ["reference/feature-codes", "feature-codes"],
  wakeUp: [
    "guide/calling-features#click-to-call-scheduled-calls-and-wake-up-calls",
    "scheduled-calls",
    "call-handling",
  ],
  clickToCall: ["guide/crms#click-to-call", "click-to-call"],
  callerId: ["guide/outbound-calls-and-blocklist#caller-ids", "extensions"],
  withhold: ["guide/outbound-calls-and-blocklist#options-for-one-call", "feature-codes"],
  barring: ["guide/outbound-calls-and-blocklist#call-barring", "extensions"],
  accountCodes: ["guide/outbound-calls-and-blocklist#account-codes", "feature-codes"],
  dialRules: ["guide/dial-rules", "settings"],

  voicemail: ["guide/voicemail", "extensions"],
  playVoicemail: ["guide/voicemail#messages", "voicemail"],
  voicemailMail: ["guide/voicemail#e-mail", "extensions"],
  voicemailGreeting: ["guide/voicemail#greetings", "voicemail/greetings", "extensions"],
  voicemailPin: ["guide/voicemail#remote-access", "call-handling"],
  sharedMailbox: ["guide/voicemail#shared-mailboxes", "mailboxes/~new"],
  transcripts: ["guide/speech#transcripts", "speech"],
  receiveFax: ["guide/conferences-recording-fax#receive-fax-to-e-mail", "flows"],
  sendFax: ["guide/conferences-recording-fax#send", "scheduled-calls"],
  sms: ["guide/sms#send-and-receive", "chat", "sms"],

  queue: ["guide/queues", "queues/~new"],
  queueWait: ["guide/queues#overflow", "queues"],
  agents: ["guide/queues#agents", "wallboard"],
  whisper: ["guide/queues#supervisors", "wallboard"],
  wallboard: ["guide/console/desk#wallboard", "wallboard"],
  queueReports: ["guide/queue-reports", "queue-reports"],
  record: ["guide/conferences-recording-fax#call-recording", "extensions"],
  recordings: ["guide/conferences-recording-fax#access", "recordings"],
  liveCalls: ["guide/console/calls#other-pages", "live-calls", "/live-calls"],
  history: ["guide/call-history", "history"],
  missed: ["guide/call-history#report-of-missed-calls", "missed-calls", "history"],
  cdrs: ["guide/console/calls#find-and-export-call-records", "cdrs", "/cdrs"],
  usage: ["guide/reports#traffic-reports", "usage", "/reports"],

  failedCall: ["guide/console/calls#why-did-this-call-fail", "cdrs", "/cdrs"],
  testRoute: ["guide/console/calls#other-pages", "route-tester"],
  registration: ["guide/phones#registration", "registrations?tab=failed", "/registrations?tab=failed"],
  noAudio: ["guide/call-quality#the-faults", "cdrs", "/cdrs"],
  quality: ["guide/quality-reports", "phone-quality", "/phone-quality"],
  undo: ["guide/change-history#undo", "changes", "/changes"],
  restore: ["guide/trash", "trash", "/trash"],
  personalData: ["guide/retention-and-erasure#erase-a-person", "personal-data"],
  timeZone: ["guide/tenants#tenants", "settings"],
  limits: ["guide/billing#fraud-controls", "settings"],

  buyNumber: ["guide/console/shop#buy-a-number", "numbers/buy"],
  port: ["guide/console/shop#port-your-numbers", "port-orders/new", "/port-orders"],
  pay: ["guide/console/shop#billing", "billing"],
  mandate: ["guide/console/shop#direct-debit", "billing?tab=methods"],
  invoices: ["guide/invoices", "billing?tab=invoices", "/invoices"],
  shop: ["guide/console/shop#plans-add-ons-and-desk-phones", "shop"],
  crm: ["guide/crms", "crms"],
  microsoft: ["guide/microsoft", "microsoft"],
  sso: ["guide/single-sign-on", "single-sign-on", "/single-sign-on"],
  api: ["guide/console#the-api-and-the-yaml-examples", "tokens", "/tokens"],
  webhooks: ["guide/webhooks", "webhooks", "/webhooks"],
  voiceAgent: ["guide/voice-agents", "flows"],
  certificates: ["operations/certificates", "certificates", "/certificates"],

  addCustomer: ["guide/console/customers#add-a-customer", "/customers/new"],
  rates: ["guide/billing#rate-decks", "/rate-decks"],
  plans: ["guide/billing#plans", "/plans"],
  resale: ["guide/billing#resellers", "/prices", "prices"],
  collect: ["guide/console/commerce#collect-by-direct-debit", "/bank-transfers?tab=debits"],
  margin: ["guide/reports#revenue-cost-and-margin", "/reports"],
  brand: ["guide/billing#branding", "/brand", "brand"],
} satisfies Record<string, Places>;

/** The tasks that only the provider's own staff find. They read English. */
export const STAFF_TASKS = {
  addTrunk: ["guide/console/carriers#add-a-trunk", "/trunks/new"],
  checkTrunk: ["guide/trunk-test", "/trunks"],
  lcr: ["guide/trunks#carrier-failover", "/trunks"],
  numberFormat: ["guide/trunks#number-formats-and-identity-headers", "/trunks"],
  customerPbx: ["guide/trunks#customer-pbx-trunks"],
  stir: ["guide/stir-shaken", "/stir-shaken"],
  inventory: ["guide/numbers#the-inventory", "/inventory"],
  products: ["guide/orders#the-catalogue", "/products"],
  gateways: ["guide/payments#set-up-a-gateway", "/payment-settings"],
  dunning: ["guide/payments#dunning", "/payment-settings?tab=dunning"],
  tax: ["guide/invoices#tax", "/payment-settings?tab=issuers"],
  taxRules: ["guide/invoices#tax-rules", "/tax-rules"],
  reissue: ["guide/contracts#issue-an-invoice-again", "/invoices"],
  minimumTerm: ["guide/contracts#minimum-term-and-notice", "/plans"],
  bundles: ["guide/contracts#bundles-of-minutes", "/plans"],
  giveNotice: ["guide/contracts#termination", "/customers"],
  contracts: ["guide/contracts", "/plans"],
  discounts: ["guide/contracts#discounts-and-free-months", "/customers"],
  bank: ["guide/bank", "/bank-transfers"],
  signUp: ["guide/signup", "/signup-pages"],
  migrate: ["guide/migration", "/migration"],
  overrides: ["guide/phones#overrides", "phone-overrides", "/phone-overrides"],
  mailRelay: ["guide/calling-features#mail-relays", "/settings?tab=mail"],
  staff: ["guide/staff-roles", "/staff"],
  bans: ["operations/security#sip-authentication-and-bans", "/bans"],
  firmware: ["guide/adapters-and-dect#firmware", "/firmware"],
  retention: ["guide/retention-and-erasure#retention", "/retention"],
  storage: ["operations/object-stores", "/object-stores"],
  cluster: ["operations/failure-modes", "/cluster"],
  monitoring: ["operations/monitoring#alerts", "/alerts"],
  sipTrace: ["operations/monitoring#sip-traces"],
  codecs: ["guide/phones#codecs-and-dtmf"],
  encryption: ["guide/phones#tls-and-srtp"],
  firewall: ["operations/security#ports-and-firewall"],
  backup: ["operations/backup"],
  upgrade: ["operations/upgrades#rolling-upgrade"],
  install: ["guide/install"],
} satisfies Record<string, Places>;

export type TaskId = keyof typeof TASKS;
export type StaffTaskId = keyof typeof STAFF_TASKS;

export interface Vocabulary<Id extends string = string> {
  /** The words that a question can lose, separated by spaces. */
  fillers: string;
  /** The inflections that are cut off a word, separated by spaces. */
  endings: string;
  /** Each entry has words that mean the same in any task, separated by spaces. */
  synonyms: string[];
  /** A task's first line is its title. Its usual names follow, separated by commas. */
  tasks: Record<Id, string>;
}
