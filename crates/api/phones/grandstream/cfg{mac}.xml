<?xml version="1.0" encoding="UTF-8"?>
<gs_provision version="1">
  <mac>{{ mac }}</mac>
  <config version="1">
    {% if not keeps_account %}
    {# The account: active, label, SIP server, user, authentication, display name, expiry in minutes, voicemail. #}
    <P271>1</P271>
    <P270>{{ name or number }}</P270>
    <P47>{{ domain }}</P47>
    <P35>{{ number }}</P35>
    <P36>{{ user }}</P36>
    <P34>{{ password }}</P34>
    <P3>{{ name }}</P3>
    <P32>5</P32>
    <P33>{{ voicemail_code }}</P33>
    {# The outbound proxy, its backup, and the transport. #}
    <P48>{{ servers[0].address }}</P48>
    <P2333>{{ servers[1].address if servers[1] else "" }}</P2333>
    <P130>{{ {"udp": 0, "tcp": 1, "tls": 2}[transport] }}</P130>
    {% if two_sites %}
    {# The phone registers again, then through the backup, after three unanswered OPTIONS at intervals of 6 s. #}
    <P2397>1</P2397>
    <P2398>6</P2398>
    <P2399>3</P2399>
    {% endif %}
    {% else %}
    <P33>{{ voicemail_code }}</P33>
    {% endif %}
    {# Star codes go to the switch: no local call features, an open dial plan, and the BLF pickup prefix. #}
    <P191>0</P191>
    <P290>{ [*x]+ | \+x+ }</P290>
    <P1347>{{ pickup_code }}</P1347>
    {# Auto-answer by Call-Info, for pages and intercom calls. #}
    <P298>1</P298>
    {# The same for the further accounts, whose parameters have regular numbers. #}
    {% for line in lines[1:] if not keeps_account %}
    {% set low = 200 + 100 * line.position %}
    {% set high = 2000 + low %}
    {% for p, value in [[low + 1, 1], [low + 17, line.name or line.number], [low + 2, domain], [low + 4, line.number],
                        [low + 5, user], [low + 6, password], [low + 7, line.name], [low + 12, 5],
                        [low + 26, voicemail_code], [low + 3, servers[0].address],
                        [high + 33, servers[1].address if servers[1] else ""],
                        [low + 48, {"udp": 0, "tcp": 1, "tls": 2}[transport]], [low + 20, 0],
                        [low + 59, "{ [*x]+ | \\+x+ }"], [low + 81, pickup_code], [low + 38, 1]] %}
    <P{{ p }}>{{ value }}</P{{ p }}>
    {% endfor %}
    {% if two_sites %}
    <P{{ high + 97 }}>1</P{{ high + 97 }}>
    <P{{ high + 98 }}>6</P{{ high + 98 }}>
    <P{{ high + 99 }}>3</P{{ high + 99 }}>
    {% endif %}
    {% endfor %}
    {% for position in spare_lines %}
    <P{{ 201 + 100 * position }}>0</P{{ 201 + 100 * position }}>
    {% endfor %}
    {% if secures %}
    {# The admin password. For each account, SRTP is forced (2) or off, and TLS uses sip: URIs in place of sips:. #}
    <P2>{{ admin_password }}</P2>
    {% for line in lines %}
    {% set srtp = 183 if line.position == 1 else 243 + 100 * line.position %}
    <P{{ srtp }}>{{ 2 if line.srtp else 0 }}</P{{ srtp }}>
    {% if transport == "tls" %}
    <P{{ 2229 + 100 * line.position }}>0</P{{ 2229 + 100 * line.position }}>
    {% endif %}
    {% endfor %}
    {% endif %}
    {# Feature key synchronisation. #}
    {% for line in lines if syncs_keys %}
    <P{{ 2225 + 100 * line.position }}>1</P{{ 2225 + 100 * line.position }}>
    {% endfor %}
    {# A key has a mode, an account, a label and a number. Every other action is BLF, which is mode 1. #}
    {% set modes = {"blank": -1, "dial": 0, "line": 31} %}
    {% for bank in [keys.side, keys.module] %}
    {% for key in bank %}
    {% set mode = 22995 + 5 * loop.index if key.module else 322 + key.position %}
    {% set account = mode + 1 if key.module else 298 + 3 * key.position %}
    <P{{ mode }}>{{ modes[key.action] | default(1) }}</P{{ mode }}>
    <P{{ account }}>0</P{{ account }}>
    <P{{ account + 1 }}>{{ key.label }}</P{{ account + 1 }}>
    <P{{ account + 2 }}>{{ key.number }}</P{{ account + 2 }}>
    {% endfor %}
    {% endfor %}
    {# The GXP21xx keys that have a button of their own number their modes differently. A label has 32 characters. #}
    {% set fixed_keys = 12 if "2170" in model else 8 if "2135" in model else 4 if "2140" in model else 0 %}
    {% for key in keys.screen %}
    {% set mode = 1361 + 2 * key.position if key.position <= 6 else 23772 + 4 * key.position %}
    {% set label = mode + 102 if key.position <= 6 else mode + 2 %}
    {% set fixed_mode = {"blank": -1, "dial": 10, "line": 0}[key.action] | default(11) %}
    <P{{ mode }}>{{ fixed_mode if key.position <= fixed_keys else modes[key.action] | default(1) }}</P{{ mode }}>
    <P{{ mode + 1 }}>{{ key.position - 1 if key.action == "line" else 0 }}</P{{ mode + 1 }}>
    <P{{ label }}>{{ key.label[:32] }}</P{{ label }}>
    <P{{ label + 1 }}>{{ key.number }}</P{{ label + 1 }}>
    {% endfor %}
    {# The time zone, which DHCP does not override. #}
    <P64>customize</P64>
    <P246>{{ zone.posix }}</P246>
    <P143>0</P143>
    {% if not keeps_account %}
    {# The phone book: HTTP (1) or HTTPS (3), the folder of phonebook.xml, hourly, and the user's own entries stay. #}
    <P330>{{ 3 if url is startingwith("https") else 1 }}</P330>
    <P331>{{ url | replace("https://", "") | replace("http://", "") }}{{ mac }}</P331>
    <P332>60</P332>
    <P333>0</P333>
    {# Provisioning: HTTP (1) or HTTPS (2), the path, daily, not overridden by DHCP, and no challenge to NOTIFY. #}
    <P212>{{ 2 if url is startingwith("https") else 1 }}</P212>
    <P237>{{ url[:-1] | replace("https://", "") | replace("http://", "") }}</P237>
    <P194>2</P194>
    <P145>0</P145>
    <P4428>1</P4428>
    {% endif %}
    {% if firmware_url and not keeps_account %}
    {# The firmware: HTTP (1) or HTTPS (2), its folder, and always checked. #}
    <P6767>{{ 2 if firmware_url is startingwith("https") else 1 }}</P6767>
    <P192>{{ firmware_url | replace("https://", "") | replace("http://", "") | trim("/") }}</P192>
    <P238>0</P238>
    {% endif %}
  </config>
</gs_provision>
