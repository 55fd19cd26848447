# The sample provider and its customers. The demo applies this file after the example tenants, and first replaces
# $SUBNET and $PASSWORD. All phone numbers are from the ranges that regulators reserve for fiction.
rate_decks:
  - name: northwire-sample
    currency: GBP
    rates:
      - {prefix: "+1", per_minute: "0.011"}
      - {prefix: "+33", per_minute: "0.012"}
      - {prefix: "+353", per_minute: "0.010"}
      - {prefix: "+44", per_minute: "0.005"}
      - {prefix: "+447", per_minute: "0.031"}
      - {prefix: "+61", per_minute: "0.026"}
  - name: transocean-sample
    currency: GBP
    rates:
      - {prefix: "+1", per_minute: "0.006", increments: "6/6"}
      - {prefix: "+33", per_minute: "0.019"}
      - {prefix: "+353", per_minute: "0.017"}
      - {prefix: "+44", per_minute: "0.009"}
      - {prefix: "+447", per_minute: "0.027"}
      - {prefix: "+61", per_minute: "0.021"}
  - name: wholesale-sample
    currency: GBP
    rates:
      - {prefix: "+1", per_minute: "0.018"}
      - {prefix: "+33", per_minute: "0.024"}
      - {prefix: "+353", per_minute: "0.022"}
      - {prefix: "+44", per_minute: "0.012"}
      - {prefix: "+447", per_minute: "0.048", class: mobile}
      - {prefix: "+61", per_minute: "0.036"}
  - name: retail-sample
    currency: GBP
    rates:
      - {prefix: "+1", per_minute: "0.03", increments: "60/1"}
      - {prefix: "+33", per_minute: "0.04", increments: "60/1"}
      - {prefix: "+353", per_minute: "0.035", increments: "60/1"}
      - {prefix: "+44", per_minute: "0.018", increments: "60/1"}
      - {prefix: "+447", per_minute: "0.075", increments: "60/1", class: mobile}
      - {prefix: "+61", per_minute: "0.06", increments: "60/1"}

# The prefixes leave out +49 and +870, which the demo's scenarios send to a carrier of their own.
trunks:
  - name: northwire-sample
    proxy: "sip:$SUBNET.201:5060"
    from: ["$SUBNET.201"]
    auth: {username: tandem-demo, password: "$PASSWORD", register: true}
    prefixes: ["+1", "+33", "+353", "+44", "+61"]
    rate_deck: northwire-sample
    channels: 60
    options_ping: 30s
    codecs: [PCMU, PCMA]
  - name: transocean-sample
    proxy: "sip:$SUBNET.202:5060"
    from: ["$SUBNET.202"]
    prefixes: ["+1", "+33", "+353", "+44", "+61"]
    rate_deck: transocean-sample
    channels: 30
    options_ping: 30s
    codecs: [PCMU, PCMA]

plans:
  - {name: starter-sample, title: Starter (sample), currency: GBP, monthly: "15.00"}
  - {name: business-sample, title: Business (sample), currency: GBP, monthly: "49.00"}
  - name: uk-1000-sample
    title: UK 1000 (sample)
    currency: GBP
    monthly: "29.00"
    free_minutes: 1000
    free_classes: [domestic]

issuers:
  - name: provider-sample
    postal_address: {name: "Example Telecom Ltd (sample)", street: "1 Exchange Street", city: London, country: GB}
    vat_id: GB123456789
    foot: "Sample data. This invoice is not a request for payment."

dunning_policies:
  - name: reminders-sample
    steps: [{after_days: 0, action: remind}]

users:
  - {email: olivia@provider.example, name: "Olivia Hart (sample)", role: operator, password: "$PASSWORD"}
  - email: rita@bright-telecom.example
    name: "Rita Novak (sample)"
    role: reseller
    tenant: bright-telecom-sample
    password: "$PASSWORD"

tenants:
  - name: acme
    display_name: Acme Ltd (sample)
    dial_rules: {country: "44", international: "00", national: "0", emergency: ["999", "112"]}
    recording: {at_once: 10, minutes_monthly: 1000, keep: 90d}
    blocklist: ["+44870*", "+441632960999"]
    caller_ids: {"1": "+442079460600", "2": "+442079460602"}
    account:
      balance: "100.00"
      rate_deck: retail-sample
      warn_below: "20.00"
      survival_allowance: "1.00"
      plans: [business-sample]
      invoices:
        issuer: provider-sample
        postal_address: {name: "Acme Ltd (sample)", street: "2 Main Street", city: London, country: GB}
        tax_percent: "20"
    users:
      - email: alice@acme.example
        name: "Alice Archer (sample)"
        role: tenant_admin
        extension: "101"
        password: "$PASSWORD"
      - email: ben@acme.example
        name: "Ben Okafor (sample)"
        role: supervisor
        extension: "102"
        password: "$PASSWORD"
      - {email: emma@acme.example, name: "Emma Fischer (sample)", role: user, extension: "105", password: "$PASSWORD"}
    key_profiles:
      - name: office
        display_name: Office (sample)
        keys: [{type: parking, value: "1"}, {type: feature, value: voicemail}]
    devices:
      - mac: "00:00:5e:00:53:01"
        vendor: yealink
        model: t54w
        extension: "101"
        key_profile: office
        expansion_modules: [exp50]
        function_keys: [{value: "102"}, {value: "103"}, {value: "104", module: 1}]
      - {mac: "00:00:5e:00:53:04", vendor: yealink, model: w70b, extension: "106", lines: ["107"]}
      - {mac: "00:00:5e:00:53:02", vendor: snom, model: d785, extension: "102", keys: ["105", "106", "107"]}
      - {mac: "00:00:5e:00:53:03", vendor: yealink, model: t54w}
    queues:
      - name: support
        display_name: Support
        agents: ["105", "106", {extension: "107", tier: 1}]
        announce: 60s
        record: true
        outcomes: [Solved, Sale, Escalated]
        thresholds: {waiting: 3, wait_s: 120, service_level_percent: 80}
    rooms:
      - {name: board, display_name: Board room, moderators: ["101"]}
    ring_groups:
      - name: sales
        display_name: Sales
        members: [{to: "108"}, {to: "109"}, {to: "110", delay: 5s}]
        overflow: {mailbox: "108"}
        caller_name_prefix: "Sales: "
    night_modes:
      - {name: main, display_name: Close early, code: "*281", auto_off: "07:00"}
    holiday_lists:
      - name: england
        display_name: Bank holidays
        country: GB
        region: ENG
        days: [{name: Staff training, date: first Wednesday of October}]
    flows:
      - name: by-caller
        display_name: Key accounts
        start: caller
        steps:
          caller:
            caller: {groups: {key-accounts: ["+44113496*", "+447700900123"]}}
            then: {key-accounts: sales, other: menu}
          sales: {dial: {ring_group: sales}}
          menu: {transfer: {flow: main-menu}}
      - name: main-menu
        display_name: Main menu
        start: night
        steps:
          night: {night_mode: {name: main}, then: {active: voicemail, inactive: hours}}
          hours:
            schedule: {open: ["Mon-Fri 08:30-17:30"], holiday_lists: [england]}
            then: {open: menu, closed: voicemail, holiday: voicemail}
          menu:
            menu: {prompt: welcome, direct_dial: true}
            then: {"1": support, "2": voicemail, "9": names, timeout: reception}
          names: {directory: {}, then: {operator: reception}}
          support: {queue: support, then: {timeout: voicemail, full: voicemail}}
          reception: {dial: {to: ["101", "102"], ring: 20s}, then: {busy: voicemail, no_answer: voicemail}}
          voicemail: {voicemail: {of: "103"}}
    default_location: office
    locations:
      - name: office
        display_name: London office
        callback: "+442079460600"
        address: {name: "Acme Ltd (sample)", street: 2 Main Street, postcode: EC1A 1BB, city: London, country: GB}
    numbers:
      - {number: "+442079460600", to: {flow: main-menu}}
      - {number: "+442079460601", to: {queue: support}}
      - {number: "+442079460602", to: {ring_group: sales}}
      - {number: "+442079460603", to: {extension: "103"}}
      - {number: "601", to: {flow: by-caller}}
      - {number: "610", to: {ring_group: sales}}
      - {number: "620", to: {queue: support}}
      - {number: "630", to: {room: board}}

  - name: city-cabs-sample
    display_name: City Cabs (sample)
    domain: city-cabs.example
    feature_codes: {preset: freepbx}
    timezone: Europe/London
    currency: GBP
    dial_rules: {country: "44", international: "00", national: "0", emergency: ["999", "112"]}
    account:
      balance: "150.00"
      credit_limit: "500.00"
      rate_deck: retail-sample
      plans: [business-sample]
      invoices:
        issuer: provider-sample
        postal_address: {name: "City Cabs (sample)", street: "8 Depot Road", city: Manchester, country: GB}
        tax_percent: "20"
    extensions:
      - {number: "201", name: "Dev Patel", password: "$PASSWORD"}
      - {number: "202", name: "Hannah Cole", password: "$PASSWORD"}
      - {number: "203", name: "Marek Zielinski", password: "$PASSWORD"}
      - {number: "204", name: "Station rank", password: "$PASSWORD"}
      - {number: "205", name: "Joy Adeyemi", password: "$PASSWORD"}
    users:
      - {email: joy@city-cabs.example, name: "Joy Adeyemi (sample)", role: tenant_admin, extension: "205"}
    devices:
      - {mac: "00:00:5e:00:53:11", vendor: grandstream, model: grp2614, extension: "205"}
    queues:
      - {name: dispatch, display_name: Dispatch, agents: ["201", "202", "203"], strategy: round_robin, wrap_up: 5s}
    default_location: office
    locations:
      - name: office
        display_name: Manchester office
        callback: "+441614960600"
        address: {name: "City Cabs (sample)", street: 8 Depot Road, postcode: M1 1AE, city: Manchester, country: GB}
    numbers:
      - {number: "+441614960600", to: {queue: dispatch}}
      - {number: "+441614960605", to: {extension: "205"}}
      - {number: "620", to: {queue: dispatch}}

  - name: harbour-dental-sample
    display_name: Harbour Dental (sample)
    domain: harbour-dental.example
    timezone: Europe/London
    currency: GBP
    dial_rules: {country: "44", international: "00", national: "0", emergency: ["999", "112"]}
    account:
      balance: "40.00"
      rate_deck: retail-sample
      warn_below: "50.00"
      plans: [starter-sample]
      invoices:
        issuer: provider-sample
        postal_address: {name: "Harbour Dental (sample)", street: "5 Quay Lane", city: Leeds, country: GB}
        tax_percent: "20"
    extensions:
      - {number: "301", name: "Reception", password: "$PASSWORD"}
      - {number: "302", name: "Dr Amara Singh", password: "$PASSWORD"}
      - {number: "303", name: "Dr Tom Reilly", password: "$PASSWORD"}
    mailboxes:
      - {number: "390", name: Appointments, members: ["301", "302"], reception: "301"}
    users:
      - {email: amara@harbour-dental.example, name: "Amara Singh (sample)", role: tenant_admin, extension: "302"}
    devices:
      - {mac: "00:00:5e:00:53:21", vendor: yealink, model: t54w, extension: "301", keys: ["302", "303"]}
    default_location: office
    locations:
      - name: office
        display_name: Leeds office
        callback: "+441134960600"
        address: {name: "Harbour Dental (sample)", street: 5 Quay Lane, postcode: LS1 5HD, city: Leeds, country: GB}
    numbers:
      - {number: "+441134960600", to: {extension: "301"}}

  # It never pays, and its invoices are due at once, so that one is overdue on every day of the month.
  - name: fern-florists-sample
    display_name: Fern Florists (sample)
    domain: fern-florists.example
    timezone: Europe/London
    currency: GBP
    dial_rules: {country: "44", international: "00", national: "0", emergency: ["999", "112"]}
    account:
      credit_limit: "100.00"
      rate_deck: retail-sample
      plans: [starter-sample]
      invoices:
        issuer: provider-sample
        postal_address: {name: "Fern Florists (sample)", street: "7 Market Place", city: Sheffield, country: GB}
        tax_percent: "20"
        due_days: 0
        dunning: reminders-sample
    extensions:
      - {number: "501", name: "Fern Whitlock", password: "$PASSWORD"}
    users:
      - {email: fern@fern-florists.example, name: "Fern Whitlock (sample)", role: tenant_admin, extension: "501"}
    default_location: office
    locations:
      - name: office
        display_name: Sheffield office
        callback: "+441144960600"
        address: {name: "Fern Florists (sample)", street: 7 Market Place, postcode: S1 2GH, city: Sheffield, country: GB}
    numbers:
      - {number: "+441144960600", to: {extension: "501"}}

  - name: bright-telecom-sample
    display_name: Bright Telecom (sample)
    domain: bright-telecom.example
    timezone: Europe/London
    currency: GBP
    dial_rules: {country: "44", international: "00", national: "0", emergency: ["999", "112"]}
    account:
      balance: "200.00"
      credit_limit: "500.00"
      rate_deck: wholesale-sample
      invoices:
        issuer: provider-sample
        postal_address: {name: "Bright Telecom (sample)", street: "3 Mill Yard", city: Bristol, country: GB}
        tax_percent: "20"

  - name: oak-legal-sample
    display_name: Oak Legal (sample)
    domain: oak-legal.example
    timezone: Europe/London
    currency: GBP
    reseller: bright-telecom-sample
    dial_rules: {country: "44", international: "00", national: "0", emergency: ["999", "112"]}
    account:
      balance: "100.00"
      credit_limit: "200.00"
      rate_deck: retail-sample
      plans: [starter-sample]
      invoices:
        issuer: provider-sample
        postal_address: {name: "Oak Legal (sample)", street: "12 Court Row", city: Bristol, country: GB}
        tax_percent: "20"
    extensions:
      - {number: "401", name: "Claire Dunmore", password: "$PASSWORD"}
      - {number: "402", name: "Yusuf Demir", password: "$PASSWORD"}
      - {number: "403", name: "Peter Lang", password: "$PASSWORD"}
      - {number: "404", name: "Sofia Marino", password: "$PASSWORD"}
    users:
      - {email: claire@oak-legal.example, name: "Claire Dunmore (sample)", role: tenant_admin, extension: "401"}
    default_location: office
    locations:
      - name: office
        display_name: Bristol office
        callback: "+441174960600"
        address: {name: "Oak Legal (sample)", street: 12 Court Row, postcode: BS1 5TR, city: Bristol, country: GB}
    numbers:
      - {number: "+441174960600", to: {extension: "401"}}
      - {number: "+441174960602", to: {extension: "402"}}
