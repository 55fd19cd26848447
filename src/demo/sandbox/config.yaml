# A shop that uses only the demo's sandbox. The demo first replaces $URL and $SMTP with the sandbox's addresses.
# All phone numbers are from the ranges that regulators reserve for fiction.
mail_relays:
  - {name: sandbox, server: "smtp://$SMTP", from: service@provider.example}

number_suppliers:
  - {name: sandbox-telnyx, kind: telnyx, url: "$URL/telnyx/v2", api_key: KEY-sandbox}
  - name: sandbox-twilio
    kind: twilio
    url: "$URL/twilio"
    account: AC00000000000000000000000000000000
    api_key: sandbox-auth-token
    prefixes: ["+44161"]

payment_gateways:
  - name: sandbox
    kind: stripe
    url: "$URL/stripe"
    secret_key: sk_test_sandbox
    webhook_secret: whsec_sandbox
    direct_debit: {schemes: [sepa, bacs, ach]}

redirect_services:
  - name: sandbox-yealink
    kind: yealink
    url: "$URL/yealink"
    client_id: "100234"
    client_secret: sandbox-client-secret
  - name: sandbox-grandstream
    kind: grandstream
    url: "$URL/grandstream"
    client_id: "100234"
    client_secret: sandbox-client-secret
    username: sandbox
    password: sandbox-password
    site: "3345"

number_ranges:
  - name: london-sandbox
    first: "+442079460100"
    last: "+442079460199"
    locality: London
    monthly_cost: "0.10"
    currency: GBP

# No add-on lists `features`, because that would take those call-flow steps away from the demo's other tenants.
products:
  - name: uk-number-sandbox
    title: UK number
    description: A geographic number in a UK area code
    prefixes: ["+44"]
    currency: GBP
    setup: "2.00"
    monthly: "1.50"
    porting: "10.00"
    reseller_setup: "1.00"
    reseller_monthly: "1.00"
  - name: international-number-sandbox
    title: International number
    description: A local number in the USA or Germany
    prefixes: ["+1", "+49"]
    currency: GBP
    setup: "5.00"
    monthly: "3.00"
    porting: "20.00"
  - name: recording-sandbox
    kind: addon
    title: Call recording
    description: 1,000 minutes a month, kept for 90 days
    currency: GBP
    monthly: "5.00"
    recording: {at_once: 10, minutes_monthly: 1000, keep: 90d}
  - name: support-sandbox
    kind: addon
    title: Priority support
    description: Help by phone at any hour
    currency: GBP
    monthly: "0.50"
    per_extension: true
  - name: t54w-sandbox
    kind: hardware
    title: Yealink T54W
    description: A desk phone with a colour display and Wi-Fi
    vendor: yealink
    model: t54w
    currency: GBP
    setup: "89.00"
    reseller_setup: "75.00"
  - name: grp2614-sandbox
    kind: hardware
    title: Grandstream GRP2614
    description: A desk phone with a second display for BLF keys
    vendor: grandstream
    model: grp2614
    currency: GBP
    setup: "69.00"
    reseller_setup: "58.00"

handsets:
  - {mac: "00:00:5e:00:53:a1", product: t54w-sandbox, serial: SANDBOX0001}
  - {mac: "00:00:5e:00:53:a2", product: t54w-sandbox, serial: SANDBOX0002}
  - {mac: "00:00:5e:00:53:a3", product: t54w-sandbox, serial: SANDBOX0003}
  - {mac: "00:00:5e:00:53:a4", product: t54w-sandbox, serial: SANDBOX0004}
  - {mac: "00:00:5e:00:53:b1", product: grp2614-sandbox, serial: SANDBOX0005}
  - {mac: "00:00:5e:00:53:b2", product: grp2614-sandbox, serial: SANDBOX0006}

plans:
  - name: solo-sandbox
    title: Solo
    description: For one person, with calls paid as you go
    public: true
    currency: GBP
    monthly: "6.00"
    included_extensions: 1
    per_extension: "5.00"
  - name: team-sandbox
    title: Team
    description: For a small office, with UK landline calls included
    public: true
    currency: GBP
    monthly: "24.00"
    included_extensions: 5
    per_extension: "4.00"
    free_minutes: 1000
    free_classes: [domestic]

rate_decks:
  - name: retail-sandbox
    currency: GBP
    rates:
      - {prefix: "+1", per_minute: "0.03", increments: "60/1"}
      - {prefix: "+44", per_minute: "0.018", increments: "60/1"}
      - {prefix: "+447", per_minute: "0.075", increments: "60/1", class: mobile}

issuers:
  - name: provider-sandbox
    postal_address: {name: Example Telecom Ltd (sandbox), street: 1 Exchange Street, city: London, country: GB}
    vat_id: GB123456789
    email: billing@provider.example
    foot: "Sandbox. This invoice is not a request for payment."

dunning_policies:
  - name: sandbox
    tolerance: "1.00"
    steps:
      - {after_days: 1, action: remind}
      - {after_days: 7, action: restrict}
      - {after_days: 21, action: suspend}

signup_pages:
  - name: sandbox
    sip_domain: sip.provider.example
    currency: GBP
    timezone: Europe/London
    dial_rules: {country: "44", international: "00", national: "0", emergency: ["999", "112"]}
    first_credit: "10.00"
    account:
      rate_deck: retail-sandbox
      invoices: {issuer: provider-sandbox, tax_percent: "20", dunning: sandbox}
