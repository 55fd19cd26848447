<?xml version="1.0" encoding="UTF-8"?>
<account>
  <title>{{ name or number }}</title>
  <username>{{ number }}</username>
  <authUsername>{{ user }}</authUsername>
  <password>{{ password }}</password>
  <userDisplayName>{{ name }}</userDisplayName>
  <host>{{ domain }}</host>
  <proxy>{{ servers[0].address }}</proxy>
  {# "tls+sip:" is TLS with sip: URIs in place of sips:. #}
  <transport>{{ "tls+sip:" if transport == "tls" else transport }}</transport>
  <expires>600</expires>
  {# While the app is closed, Acrobits' push server registers with this login, and wakes the app for a call. #}
  <icm>push</icm>
  <voiceMailNumber>{{ voicemail_code }}</voiceMailNumber>
  <subscribeForVoicemail>1</subscribeForVoicemail>
  {% if secures %}
  <sdesIncoming>{{ "required" if lines[0].srtp else "enabled" }}</sdesIncoming>
  <sdesOutgoing>{{ "required" if lines[0].srtp else "disabled" }}</sdesOutgoing>
  {% endif %}
  {# The link works once. The app fetches this permanent URL daily. #}
  <extProvUrl>{{ url }}{{ mac }}.xml</extProvUrl>
  <extProvInterval>86400</extProvInterval>
</account>
