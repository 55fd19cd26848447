# A first tenant with two phones. As root, with the operator's token in TANDEM_TOKEN:
#   tandem apply -f /etc/tandem/first-tenant.yaml
# Change it and apply it again: it adds and changes what it says, and leaves the rest as it is.
tenants:
  - name: acme
    domain: acme.example          # what phones are given as their domain
    limits: {calls: 30}
    # Without dial_rules, emergency numbers do not work. Without a location, an emergency call has no address.
    # Fill in your country, your own DID and your address, and uncomment these lines. The calls also need a trunk.
    # dial_rules: {country: "44", international: "00", national: "0", emergency: ["999", "112"]}
    # numbers:
    #   - {number: "+442079460100", to: {extension: "101"}}
    # main_number: "+442079460100"
    # default_location: office
    # locations:
    #   - name: office
    #     callback: "+442079460100"
    #     address: {name: Acme Ltd, street: 2 Main Street, postcode: EC1A 1BB, city: London, country: GB}
    extensions:
      - {number: "101", name: Ann, password: "@PASSWORD@"}
      - {number: "102", name: Bob, password: "@PASSWORD@"}
