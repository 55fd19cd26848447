// The search's English words. They count in each language, because the field's terms are English.

import type { StaffTaskId, TaskId, Vocabulary } from "../table";

export const vocabulary: Vocabulary<TaskId | StaffTaskId> = {
  fillers: `a able about actually already also always an and another any anybody anyone anything anyway are as at be
    been being both but by can certain could do does each easily else even every for from get give go goes going
    happens has have how i if in instead into is it its just keep let like make me my need of on one only or other
    our particular please possible put really s should so some somebody somehow someone something still t take tell
    than that the their them then there these they this through to too up us use using want was way we were what when
    where whether which while whose why will with without would you your`,
  endings: "ings ing ies ed es s e y",
  synonyms: [
    "add create new set setup configure enable define activate",
    "change edit modify update adjust",
    "delete remove erase purge",
    "see show view display find check look",
    "mobile cell cellphone smartphone",
    "phone telephone handset device terminal endpoint",
    "email mail",
    "voicemail vm mailbox",
    "inbound incoming",
    "outbound outgoing",
    "external outside pstn",
    "carrier provider vendor itsp",
    "customer tenant client",
    "person people employee colleague coworker",
    "extension ext",
    "fail failure broken problem issue trouble",
    "not no never cannot doesn don won isn aren unable",
    "block ban reject deny prevent stop restrict disallow forbid",
    "many multiple several bulk mass batch hundreds",
    "key button softkey",
    "audio sound",
    "forward divert redirect",
    "price charge cost fee",
    "schedule timetable",
    "automatic automatically auto",
    "center centre",
    "analog analogue",
    "disable deactivate off",
    "report statistics stats analytics reporting",
    "export download extract",
    "import upload load",
    "choose select specify",
    "limit cap maximum max",
    "allow permit",
    "notification notify",
    "password passcode credentials",
    "console portal GUI UI interface",
    "app application",
    "international abroad overseas foreign",
    "concurrent parallel",
    "duration length",
    "wrong incorrect",
    "anonymous unknown",
    "supervisor manager",
    "administrator admin",
  ],
  tasks: {
    setUp: `Set up a new office
      getting started, first steps, wizard, onboarding`,
    addPerson: `Add a person or an extension
      add extension, add user, new hire, seat, SIP account, welcome email`,
    importPeople: `Import many people from a list
      bulk extensions, bulk users, import extensions, import users, CSV, Excel, spreadsheet, add users at once,
      add extensions at once, upload list`,
    removePerson: `Remove a person
      delete extension, delete user, leaver, left the company, offboarding, replace user, successor,
      reassign extension`,
    editExtensions: `Change one or several extensions
      rename extension, display name, extension name, bulk edit, SIP password, extension password, secret,
      export extensions, list of extensions, change extension number, renumber, disable extension`,
    users: `Invite a user, or change a role
      permissions, rights, access, administrator, admin, supervisor, user portal, web login, user sees calls,
      user sees recordings, limit access, privileges, add administrator, user account, read only user`,
    resetLogin: `Reset a user's password or second factor
      forgot password, lost password, locked out, cannot log in, 2FA, MFA`,
    ownLogin: `Change your password or two-factor authentication
      my account, 2FA, MFA, TOTP, authenticator, recovery codes`,
    softphone: `Connect a softphone or the mobile app
      SIP credentials, SIP settings, QR code, Android, iPhone, iOS, Zoiper, Linphone, Groundwire, work from home,
      remote phone, several phones on one extension`,
    phonesOnline: `See which phones are online
      registered phones, registrations, phone IP address, user agent, connected phones, extension status,
      phone status, peers`,
    networks: `Let an extension register only from some networks
      allowed networks, IP restriction, IP whitelist, permit deny, ACL, subnet, block registration by IP`,
    browserPhone: `Call from the browser
      web phone, WebRTC, web client, keypad, dialpad, headset`,
    push: `Get calls while the app is closed
      push notification, background, locked screen, sleeping phone, PWA`,
    provision: `Provision a desk phone
      add phone, auto provisioning, zero touch, MAC address, DHCP option 66, template, endpoint manager, Yealink,
      Polycom, Poly, Grandstream, Snom, Fanvil, Cisco, reboot phone, resync, configuration file`,
    dect: `Add a DECT base or an analogue adapter
      cordless, wireless phone, base station, ATA, FXS, analog gateway, fax machine, Gigaset`,
    keys: `Set the BLF keys of desk phones
      busy lamp field, DSS, line keys, function keys, programmable keys, key profile, key template, expansion module,
      sidecar, lamp, light, LED, monitor extension`,
    hotDesk: `Log in at another desk's phone
      hot desking, hoteling, extension mobility, roaming user, shared desk`,
    phoneBook: `Keep contacts in the phone book
      phonebook, address book, company directory, import contacts, vCard, caller name, identify inbound caller,
      name of inbound call, LDAP, add contact, save number`,
    emergency: `Set the address for emergency calls
      911, E911, 112, 999, emergency location, emergency notification`,

    routeNumber: `Choose where a number's calls go
      number, inbound route, inbound rule, inbound number, DID, DDI, direct number, main number, assign number,
      destination, point number, route number, send number`,
    ringGroup: `Create a ring group
      hunt group, hunting, call group, ring all, ring several phones, simultaneous ring, sequential ring, round robin,
      same time, team, department, ring in order, ring together, ring extensions, ring one after another,
      ring everybody, external number in group`,
    groupFallback: `Change a ring group's members or its fallback
      hunt group, nobody answers, no answer, unanswered, group timeout, group overflow, log out of group, add member,
      remove member, skip busy member, group voicemail`,
    callLabel: `Show which group or number was called
      caller name prefix, CID prefix, distinctive ring, ringtone, ring tone, Alert-Info`,
    rota: `Set up an on-call rota
      on call, on-call schedule, roster, duty, standby, rotation, escalation, swap shift, take turns`,
    hours: `Route calls by business hours
      opening hours, office hours, working hours, after hours, out of hours, time condition, time group, time of day,
      schedule, closed, weekend, evening, lunch, day of week, night, open, morning, afternoon, o'clock, shift,
      Saturday, Sunday, Monday to Friday, time based routing, time range`,
    holidays: `Close on holidays
      public holiday, bank holiday, holiday list, closed days, closure, Christmas, specific date, national holiday,
      calendar of holidays, New Year, Easter`,
    nightMode: `Close by hand with a night mode
      day night, night service, night switch, call flow control, toggle, override hours, manually, close early`,
    menu: `Create an IVR menu
      auto attendant, digital receptionist, virtual receptionist, voice menu, phone tree, press 1, options, submenu,
      invalid option, IVR timeout, press a key, DTMF choice, repeat menu, multi level, language choice`,
    dialByName: `Let callers dial a name or an extension
      dial by name, name directory, direct dial from IVR`,
    byCaller: `Route calls by who is calling
      caller ID routing, VIP, allowlist, whitelist, area code routing`,
    flow: `Build a call flow
      callflow, dialplan, flow designer, steps, custom routing, play announcement`,
    audio: `Upload or record a greeting
      announcement, prompt, system recording, audio file, WAV, MP3, welcome message, text to speech, TTS`,
    holdMusic: `Change the music on hold
      MOH, hold music, waiting music, upload music, on hold, MP3 on hold, audio file on hold, playlist, ringback`,
    language: `Change the language of prompts
      voice, German, French, Spanish, translation`,
    block: `Block a caller
      blocklist, blacklist, block number, spam, robocall, nuisance, telemarketer, unwanted, reject anonymous,
      block last caller, block who called, block inbound calls, block by prefix, hidden number, withheld`,

    forward: `Forward calls
      call forwarding, diversion, forward to mobile, forward to external number, busy, no answer, unreachable,
      offline, vacation, CFU, send calls elsewhere, forward to voicemail, forward when busy, forward when offline,
      exceptions, boss secretary`,
    followMe: `Ring a mobile too
      find me follow me, followme, twinning, simultaneous ring, mobile hours, desk phone and mobile, confirm call,
      accept call, press 1 to accept, answer confirmation, mobile voicemail answers`,
    fromMobile: `Call from your mobile with the company's number
      callback to mobile, business number, office number`,
    handover: `Move a live call to your mobile, or back
      handover, call flip, call pull, switch phones during a call, continue call on mobile`,
    ringTime: `Change how long a phone rings
      ring time, ring timeout, number of rings, seconds before voicemail, longer, dial timeout`,
    dnd: `Turn do not disturb on or off
      DND, silence phone, away, calendar`,
    quietHours: `Set quiet hours
      scheduled DND, silent during lessons, classroom, do not ring at night`,
    callWaiting: `Turn call waiting on or off
      second call, busy on busy, busy signal, beep`,
    speedDial: `Set speed dials
      short code, abbreviated dialling, quick dial, favourites`,
    presence: `See who is free or on a call
      presence, status, BLF, receptionist, operator panel, switchboard, attendant console, busy, available`,
    transfer: `Transfer a call
      blind transfer, attended transfer, warm transfer, cold transfer, transfer to voicemail, pass call, hand over,
      hold a call, transfer to external number, transfer returns, recall, consult`,
    park: `Park or retrieve a call
      call parking, parking lot, slot, orbit, unpark, valet`,
    pickup: `Pick up a colleague's call
      call pickup, pickup group, directed pickup, intercept, answer another phone`,
    intercom: `Make an intercom call
      auto answer, speakerphone`,
    paging: `Create a paging group
      page all phones, page everyone, broadcast, overhead, loudspeaker, speaker, tannoy, public address`,
    bells: `Ring bells on a timetable
      school bell, bell schedule, break bell, scheduled announcement, chime`,
    lockdown: `Play an emergency message on all phones
      lockdown, evacuation, emergency broadcast, emergency announcement`,
    conference: `Create a conference
      conference room, conference bridge, conference PIN, meeting, meetme, moderator, participants, three way call,
      conference call, mute participant, invite participants, lock conference, record conference, kick, merge calls`,
    codes: `See or change the feature codes
      star codes, dial codes, service codes, call return, redial`,
    wakeUp: `Schedule a call
      wake-up call, wakeup, reminder, alarm`,
    clickToCall: `Dial by clicking a number
      click to call, click to dial, click2call, tel link`,
    callerId: `Set the caller ID of outbound calls
      outbound caller ID, callerid, CID, CLI, CLIP, outbound number, present number, show number, wrong number shown,
      caller ID per extension, choose number to call from, number to call out with, dial out line, DOD,
      original caller ID, caller ID of forwarded calls, outbound caller name`,
    withhold: `Withhold your number
      hide number, hide caller ID, block caller ID, anonymous, private number, CLIR`,
    barring: `Restrict what an extension may dial
      call barring, block outbound calls, block international, premium, long distance, allowed destinations, toll,
      class of service, dial out, internal calls only, allow countries, block prefix, PIN for outbound calls,
      authorization code`,
    accountCodes: `Tag a call with an account code
      project code, cost centre, billing code`,
    dialRules: `Set the dial rules
      outbound route, outbound rule, dial pattern, dial plan, outside line, prefix, dial 9, area code, strip digits,
      prepend, local dialling`,

    voicemail: `Turn an extension's voicemail on or off
      add voicemail, disable voicemail, answering machine, answerphone, personal mailbox`,
    playVoicemail: `Listen to voicemail
      check voicemail, messages, visual voicemail, delete voicemail, download voicemail, MWI, message waiting,
      forward voicemail, save voicemail, pass on a message`,
    voicemailMail: `Send voicemail by e-mail
      voicemail to email, voicemail notification, attachment, several addresses, delete after email, audio attachment`,
    voicemailGreeting: `Change a voicemail greeting
      away greeting, busy greeting, unavailable message, temporary greeting, out of office, vacation`,
    voicemailPin: `Set the PIN for voicemail
      voicemail password, reset PIN, remote access, voicemail from outside`,
    sharedMailbox: `Create a shared mailbox
      group voicemail, team voicemail, general mailbox, department mailbox`,
    transcripts: `Transcribe voicemail and recordings
      transcription, transcript, speech to text, voicemail to text, STT`,
    receiveFax: `Receive faxes
      fax to email, inbound fax, fax server, virtual fax, T38`,
    sendFax: `Send a fax
      outbound fax, PDF`,
    sms: `Send and read text messages
      SMS, texting, chat, instant messaging, MMS, text a customer, SMS to extension`,

    queue: `Create a queue
      call queue, ACD, call center, contact center, ring strategy, skills, distribute calls, longest idle, tiers`,
    queueWait: `Change what happens while callers wait in a queue
      overflow, maximum wait, queue timeout, queue callback, announce position, periodic announcement, priority,
      wrap-up, survey, place in line, people waiting, all agents busy, exit key, leave a message, leave queue by key,
      hold time, estimated wait, queue full, no agents, virtual queue`,
    agents: `Log agents in or out, or pause them
      agent login, agent logout, join queue, leave queue, break, dynamic agent, queue members, add agent,
      agent status, pause in queue, unpause, agent state`,
    outcomes: `Set a queue's outcome codes or survey
      disposition, wrap-up code, call result, agent note, satisfaction, rating, feedback, CSAT, rate the call`,
    whisper: `Monitor, whisper or barge
      listen in on agent, spy, ChanSpy, eavesdrop, coach agent, supervisor, silent monitoring, take over agent call`,
    wallboard: `Show queues on a wallboard
      wall display, TV, live dashboard, real time, callers waiting`,
    queueReports: `Report on queues and agents
      queue statistics, service level, SLA, abandoned, wait time, agent performance, scheduled report, queue report,
      agent report, calls per agent, pause time`,
    record: `Turn call recording on or off
      record calls, record automatically, on demand recording, record extension, record queue, record agent,
      pause recording, recording announcement, record all calls, record inbound, record outbound, start recording,
      stereo`,
    recordings: `Play or download call recordings
      listen to recording, find recording, recorded calls, missing recording, export recordings, delete recording,
      recording format`,
    siprec: `Send calls to your own recording server
      SIPREC, external recorder, compliance recording`,
    liveCalls: `See the calls in progress
      live calls, active calls, current calls, ongoing, right now, channels, hang up, stuck call`,
    history: `See who has called
      call history, call log, recent calls, who answered, track calls`,
    missed: `See missed calls
      unanswered, lost calls, call back, missed call report`,
    missedNotice: `Send an e-mail or a text after a missed call
      missed call notification, missed call alert, text back, auto reply`,
    callNote: `Write a note on a call
      call notes, comment, annotate, remark`,
    contactHistory: `See a contact's calls, texts and notes
      contact history, customer history, contact page`,
    cdrs: `Search and export call records
      CDR, call detail records, export call history, call log, CSV, Excel, download, carrier of a call,
      trunk of a call, call duration, call cost, filter calls`,
    usage: `Report on calls, minutes and charges
      usage, traffic, statistics, analytics, call volume, per extension, ASR, ACD, report, chart, graph, busiest hour,
      calls per day, count calls, total minutes`,

    failedCall: `Find out why a call failed
      cannot call out, outbound not working, call rejected, hangup cause, error, circuits busy, dropped, disconnected,
      403, 404, 486, 488, 503`,
    testRoute: `Test where a call would go
      route tester, simulate, inbound not working, not receiving calls, phone not ringing, straight to voicemail,
      wrong destination, which trunk, which route, which carriers are tried, rate lookup, price of a number,
      rate simulator, dry run`,
    registration: `Find out why a phone does not register
      registration failed, softphone, offline, unregistered, unreachable, authentication, unauthorized, 401, 408`,
    noAudio: `Find out why a call has no audio
      one way audio, cannot hear, silence, no voice, NAT, SIP ALG, RTP, drops after seconds, no audio, nobody hears,
      mute`,
    quality: `Check the audio quality
      choppy, robotic, poor, bad, breaking up, jitter, packet loss, latency, delay, MOS`,
    undo: `See who changed a setting, and undo it
      change history, audit, revert, roll back`,
    restore: `Restore a deleted item
      trash, recycle bin, undelete, recover, by mistake, accidentally`,
    personalData: `Export or erase a person's data
      GDPR, privacy, right to be forgotten, subject access`,
    timeZone: `Set the time zone or the SIP domain
      timezone, wrong time, clock, daylight saving, realm`,
    limits: `Limit spending and concurrent calls
      toll fraud, hacked, spend limit, credit limit, simultaneous calls, maximum channels, quota,
      maximum call duration, daily limit, limit minutes`,

    buyNumber: `Buy a number
      new number, order DID, toll-free, local number`,
    port: `Port numbers from another carrier
      porting, portability, LNP, LOA, transfer number, move number, existing number`,
    pay: `Top up or pay
      balance, add credit, prepaid, recharge, refill, credit card, payment method`,
    mandate: `Pay by direct debit
      direct debit, SEPA, mandate, Bacs, ACH, IBAN`,
    invoices: `Get an invoice
      bill, receipt, statement, credit note, billing, download invoice, invoice PDF, billing address`,
    shop: `Change the plan, or order a phone
      upgrade plan, downgrade, subscription, add-on, buy phone`,
    crm: `Connect a CRM
      screen pop, caller lookup, call logging, integration, Salesforce, HubSpot, Odoo`,
    microsoft: `Connect Microsoft Teams or Outlook
      Direct Routing, Office 365, Exchange calendar`,
    sso: `Set up single sign-on
      SSO, OIDC, OpenID Connect, OAuth, Entra ID, Azure AD, Google login`,
    api: `Give a program access to the API
      API key, API token, REST, script, originate, read CDRs by API, third party, integrate application, AMI, ARI`,
    webhooks: `Send events to a URL
      webhook, HTTP notification, call events`,
    voiceAgent: `Connect a voice agent
      AI, bot, voicebot, audio stream, media stream, WebSocket`,
    certificates: `Get a TLS certificate
      SSL, HTTPS, Let's Encrypt, ACME, renew, custom domain`,

    addCustomer: `Add a customer
      multi tenant, new domain, new company, separate companies`,
    rates: `Set or import call rates
      rate deck, rate sheet, rate card, tariff, price per minute, markup, billing increment, upload rates,
      connection fee, per second, rounding, minimum duration, prefix rate, effective date`,
    plans: `Define a plan
      package, bundle, free minutes, included minutes, monthly fee, recurring`,
    resale: `Set a reseller's prices
      resale, resell, wholesale, markup`,
    collect: `Make a collection file
      collect direct debits, SEPA file, mandates, pain.008, returned debit`,
    effect: `See the effect of a change
      impact, dry run, what if, replay calls, before saving`,
    changeCustomers: `Change many customers at once
      bulk change, mass update, move customers to another plan, several customers`,
    raisePrices: `Raise all call prices
      price increase, price rise, percent, indexation`,
    specialPrice: `Give one customer a special price
      special rate, custom rate, individual price, override rate, cheaper destination`,
    numberBlock: `Assign a block of numbers
      DID block, DID range, number range, consecutive numbers`,
    recurringRevenue: `See recurring revenue and churn
      MRR, lost customers, attrition, monthly revenue`,
    margin: `See revenue and margin
      profit, loss, earnings, carrier cost, selling`,
    brand: `Use your own brand
      branding, white label, logo, colour, color, theme`,

    addTrunk: `Add a SIP trunk
      trunk, connect carrier, gateway, VoIP provider, trunk registration, IP authentication, SIP provider, SIP line,
      connect to PSTN, trunk channels, limit trunk, calls per second, trunk credentials`,
    belowCost: `Find what is sold below cost
      loss-making routes, negative margin, losing money, unprofitable destinations`,
    announce: `Announce maintenance
      announcement, banner, maintenance window, planned outage, notify all customers`,
    carrierBill: `Check a carrier's bill
      carrier invoice, dispute, compare CDRs, overcharged`,
    checkTrunk: `Check or test a trunk
      trunk down, trunk status, trunk not registering, carrier unreachable`,
    lcr: `Choose carriers by cost, with failover
      least cost routing, LCR, fail over, backup trunk, second carrier, trunk priority, load balancing,
      order of carriers, try next carrier, cheapest, trunk group, route by prefix`,
    screening: `Screen callers for all customers
      global blacklist, do not originate, DNO, invalid caller ID, spoofed`,
    numberFormat: `Set a trunk's number formats and headers
      E164, plus sign, country code, normalize, rewrite caller number, P-Asserted-Identity, PAI, From header`,
    customerPbx: `Connect a customer's own PBX
      SIP trunking, PBX trunk, customer IP authentication, wholesale customer, add PBX`,
    stir: `Sign calls with STIR/SHAKEN
      attestation, spam likely, verstat`,
    inventory: `Add DIDs to the inventory
      number range, number block, import numbers, stock`,
    smsGateway: `Connect an SMS gateway
      SMPP, Twilio, Telnyx, SMS carrier, SMS price`,
    tollFree: `Charge for inbound calls
      inbound billing, inbound rates, DID billing per minute, toll-free, freephone, 800`,
    suppliers: `Connect a supplier of numbers
      DID supplier, number API, order from carrier`,
    products: `Price numbers, add-ons and handsets
      product, catalogue, DID fee, monthly fee, setup fee, bill for DID`,
    gateways: `Accept card payments
      payment gateway, Stripe`,
    currencies: `Set an exchange rate
      currency, multi currency, conversion, euro, dollar`,
    ledger: `Change a customer's balance
      credit a customer, refund, manual payment, one-off charge, write off, adjustment, ledger, postpaid,
      credit limit, negative balance, prepay, postpay`,
    dunning: `Remind and suspend customers who do not pay
      dunning, overdue, unpaid`,
    standing: `Suspend, freeze or delete a customer
      disable customer, block customer, lock account, reactivate, terminate`,
    tax: `Set up invoicing and tax
      VAT, invoice issuer, generate invoices, invoice number`,
    taxRules: `Set the tax rate of a country or state
      tax rules, sales tax, VAT rate, GST, USF, reverse charge`,
    reissue: `Issue a wrong invoice again
      reissue, replace invoice, wrong VAT`,
    minimumTerm: `Give a plan a minimum term
      notice period, contract length, commitment`,
    bundles: `Include minutes in a plan
      bundle of minutes, inclusive minutes, pooled minutes`,
    giveNotice: `End a customer's contract on a date
      give notice, termination, early termination fee, cancel contract`,
    contracts: `Charge in advance, or raise a plan's price
      billing period, quarterly, annual billing, price rise, price increase, dated prices`,
    discounts: `Give a customer a discount
      agreed price, free months, rebate`,
    bank: `Reconcile a bank account
      bank statement, reconciliation, bank balance, payout, CAMT, MT940`,
    accounting: `Export the accounts
      accounting, journal, bookkeeping, close the month, receivables, tax report`,
    signUp: `Let customers sign up
      signup, self service, online registration`,
    migrate: `Import a customer from another system
      migration, migrate, FreePBX, FusionPBX, 3CX, Asterisk`,
    applyFile: `Keep the configuration in a file
      YAML, apply, CLI, command line, Ansible, export configuration, infrastructure as code`,
    moveTenant: `Move a customer to another cluster
      export customer, customer archive, copy customer, clone`,
    overrides: `Add a vendor's setting to provisioned phones
      phone override, custom config, provisioning template, parameter, display label, screen, wallpaper, NTP`,
    mailRelay: `Set the server that sends e-mail
      SMTP, mail relay, mail server, email not sent, sender address, Gmail`,
    staff: `Add staff, and choose their roles
      operator, support, read only, administrator`,
    viewAs: `View the console as a user
      impersonate, log in as customer, log in as user, emulate`,
    bans: `Lift the ban of an IP address
      fail2ban, unban, unblock IP, blocked IP, brute force, intrusion, scanner`,
    firmware: `Update the phones' firmware
      upgrade phones`,
    retention: `Choose how long data is kept
      retention, delete old, clean up, expire, disk space`,
    legal: `Answer a legal request
      subpoena, warrant, lawful interception, legal hold, disclosure, police`,
    cdrFeed: `Feed CDRs to another system
      CDR feed, CDR to database, PostgreSQL, external billing, daily CDR file`,
    storage: `Store recordings in S3
      object store, bucket, cloud storage, archive, disk full`,
    cluster: `Check the cluster
      high availability, HA, redundancy, node, server status, health`,
    monitoring: `See and silence alerts
      monitoring, Prometheus, Grafana, metrics`,
    sipTrace: `Trace SIP messages
      debug, logs, capture, ladder, sngrep, pcap, Homer`,
    codecs: `Understand codecs and DTMF
      G711, G722, G729, Opus, transcoding, video, RFC 2833, tones, digits not recognised`,
    encryption: `Encrypt calls
      TLS, SRTP, encryption, secure`,
    firewall: `Open the firewall's ports
      port forwarding, SIP port, RTP range, 5060`,
    turn: `Set up a TURN server
      STUN, ICE, coturn, relay for browsers`,
    proxy: `Put a proxy before the cluster
      reverse proxy, nginx, Traefik, load balancer, Kamailio, OpenSIPS, SBC, outbound proxy`,
    nat: `Run a node behind NAT or in a cloud
      public IP, external IP, private IP, AWS, Hetzner, elastic IP, advertised address, IPv6`,
    backup: `Back up and restore the cluster
      backup, disaster recovery, snapshot, new server`,
    upgrade: `Upgrade Tandem
      update software, new version, release`,
    install: `Install a cluster
      installation, Debian, Docker, container, deploy`,
    sizing: `Size the servers
      capacity, hardware requirements, CPU, memory, RAM, performance, scale, calls per server`,
  },
};
