<?xml version="1.0" encoding="UTF-8"?>
<gs_provision version="1">
  <mac>{{ mac }}</mac>
  <config version="1">
    {# The P-values of a profile, for the first and the second one. An HT80x has a profile for each port, which also
       holds the login. All ports of an HT81x share the first profile. #}
    {% set has_shared_profile = "ht81" in model | replace("-", "") %}
    {% set p = {
      "active": [271, 401], "user": [35, 735], "auth": [36, 736], "password": [34, 734], "name": [3, 703],
      "domain": [47, 747], "proxy": [48, 748], "backup": [2333, 2433], "transport": [130, 830], "expiry": [32, 732],
      "nat": [52, 730], "unregistered": [109, 813], "ping": [2397, 2497], "ping_s": [2398, 2498],
      "ping_losses": [2399, 2499], "srtp": [183, 443], "sips": [2329, 2429], "chain": [2367, 2467],
      "host": [2311, 2411], "features": [191, 751], "plan": [4200, 4201], "hash": [72, 772], "timeout": [85, 292],
      "subscribe": [99, 709], "no_mwi": [855, 869], "fax": [228, 710], "reinvite": [4416, 4417],
      "impedance": [854, 864], "caller_id": [853, 863], "ring_hz": [4429, 4430], "ring": [4010, 4030],
      "codec": [57, 757], "second_codec": [58, 758]} %}
    {% set ring = region.ring_ms | map("join", "/") | join("-") if region else "" %}
    {% for line in (lines[:1] if has_shared_profile else lines[:2]) %}
    {% set at = loop.index0 %}
    {% set sharing = lines if has_shared_profile else [line] %}
    {% set srtp_count = sharing | selectattr("srtp") | list | length %}
    {% if not keeps_account %}
    {% for name, value in [["user", line.number], ["auth", user], ["password", password], ["name", line.name]]
       if not has_shared_profile %}
    <P{{ p[name][at] }}>{{ value }}</P{{ p[name][at] }}>
    {% endfor %}
    {# TLS uses sip: URIs in place of sips:. The expiry is in minutes. #}
    {% for name, value in [["active", 1], ["domain", domain], ["proxy", servers[0].address],
                           ["backup", servers[1].address if servers[1] else ""],
                           ["transport", {"udp": 0, "tcp": 1, "tls": 2}[transport]], ["sips", 0], ["expiry", 5]] %}
    <P{{ p[name][at] }}>{{ value }}</P{{ p[name][at] }}>
    {% endfor %}
    {# NAT keep-alive (2). An emergency call must not wait for a registration. After three unanswered OPTIONS, the
       adapter registers again, then through the backup. #}
    {% for name, value in [["nat", 2], ["unregistered", 1], ["ping", 1], ["ping_s", 6 if two_sites else 30],
                           ["ping_losses", 3]] %}
    <P{{ p[name][at] }}>{{ value }}</P{{ p[name][at] }}>
    {% endfor %}
    {% endif %}
    {% if secures %}
    {# SRTP is forced (2), off (0), or optional (1) if the ports of a shared profile differ. #}
    <P{{ p.srtp[at] }}>{{ 2 if srtp_count == sharing | length else 1 if srtp_count else 0 }}</P{{ p.srtp[at] }}>
    {% endif %}
    {# Star codes go to the switch, and every number is sent after 4 s or "#". MWI needs no subscription. A fax uses
       T.38 (0), but G.711 (1) with SRTP, because T.38 is not encrypted. #}
    {% for name, value in [["features", 0], ["plan", "{ x+ | *x+ | **x+ | *xx*x+ | *x+*x+ | x+*x+ }"], ["hash", 1],
                           ["timeout", 4], ["subscribe", 0], ["no_mwi", 0],
                           ["fax", 1 if srtp_count == sharing | length else 0], ["reinvite", 1]] %}
    <P{{ p[name][at] }}>{{ value }}</P{{ p[name][at] }}>
    {% endfor %}
    {% if region %}
    {% set impedances = {"600": 0, "tbr21": 4, "new_zealand": 8, "germany": 9, "uk": 10, "australia": 11} %}
    {% set caller_ids = {"bellcore": 0, "etsi_fsk": 1, "sin227": 9, "dtmf": 11, "dtmf_after_reversal": 13} %}
    {% set codecs = [8, 0] if region.codec == "pcma" else [0, 8] %}
    {% for name, value in [["impedance", impedances[region.impedance]], ["caller_id", caller_ids[region.caller_id]],
                           ["ring_hz", region.ring_hz], ["ring", "c=" ~ ring ~ ";"], ["codec", codecs[0]],
                           ["second_codec", codecs[1]]] %}
    <P{{ p[name][at] }}>{{ value }}</P{{ p[name][at] }}>
    {% endfor %}
    {% endif %}
    {% endfor %}
    {# The ports of an HT81x: user, authentication name, password, profile, display name, and enabled. #}
    {% for line in lines if has_shared_profile and not keeps_account %}
    {% for first, value in [[4060, line.number], [4090, user], [4120, password], [4150, 0], [4180, line.name],
                            [4595, 1]] %}
    <P{{ first + line.position - 1 }}>{{ value }}</P{{ first + line.position - 1 }}>
    {% endfor %}
    {% endfor %}
    {% for position in spare_lines %}
    {% set enabled = 4594 + position if has_shared_profile else p.active[position - 1] %}
    <P{{ enabled }}>0</P{{ enabled }}>
    {% endfor %}
    {% if region %}
    {# The ring cadence, and each tone with its level in dBm. The cadence 0/0 is a continuous tone. #}
    <P4040>c={{ ring }};</P4040>
    {% for number, tone, level in [[4000, region.dial, -13], [4001, region.ringback, -19], [4002, region.busy, -24],
                                   [4003, region.congestion, -24], [4005, region.call_waiting, -13]] if tone %}
    <P{{ number }}>
      {%- for hz in tone.hz %}f{{ loop.index }}={{ hz }}@{{ level }},{% endfor -%}
      c={{ tone.ms | map("join", "/") | join("-") or "0/0" }};</P{{ number }}>
    {% endfor %}
    {% endif %}
    {% if secures %}
    <P2>{{ admin_password }}</P2>
    {% endif %}
    {# The time zone, which DHCP does not override. Caller ID sets the phone's clock by it. #}
    <P64>customize</P64>
    <P246>{{ zone.posix }}</P246>
    <P143>0</P143>
    {% if not keeps_account %}
    {# Provisioning: HTTP (1) or HTTPS (2), the path, not overridden by DHCP or PnP, and no challenge to NOTIFY. #}
    <P212>{{ 2 if url is startingwith("https") else 1 }}</P212>
    <P237>{{ url[:-1] | replace("https://", "") | replace("http://", "") }}</P237>
    <P145>0</P145>
    <P1414>0</P1414>
    <P4428>1</P4428>
    {# Daily, at a random hour: P194 is 1, and on V2 models P22296 is 2. Other firmware takes mode 1 for an interval in
       minutes, so that is a day too. #}
    <P194>1</P194>
    <P22296>2</P22296>
    <P193>1440</P193>
    <P8458>1</P8458>
    {% endif %}
    {% if firmware_url and not keeps_account %}
    {# The folder of the firmware, which is always checked. Firmware without P6767 uses the protocol of P212. #}
    <P6767>{{ 2 if firmware_url is startingwith("https") else 1 }}</P6767>
    <P192>{{ firmware_url | replace("https://", "") | replace("http://", "") | trim("/") }}</P192>
    <P238>0</P238>
    {% endif %}
  </config>
</gs_provision>
