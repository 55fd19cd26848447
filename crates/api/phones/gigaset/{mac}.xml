<?xml version="1.0" encoding="UTF-8"?>
<provisioning version="1.1" productID="e2">
  {% if firmware_url and not keeps_account %}
  {# The base compares this version with its own. Gigaset's file names have it, as in "-V2.65.0+build". #}
  {% set name_parts = firmware_url | split("/") | last | split("-V") | list %}
  {% if name_parts[1] %}
  {% set version = name_parts[1] | replace("+", ".") | replace("%", ".") | replace("-", ".") | split(".") | list %}
  <firmware>
    <file version="{{ version[:3] | join(".") }}" url="{{ firmware_url }}"/>
  </firmware>
  {% endif %}
  {% endif %}
  <nvm>
    {% if not keeps_account %}
    {% if owns_accounts %}
    <oper name="DeleteNotProvisionedHS"/>
    {% endif %}
    {# SRTP is a setting of the provider profile, so the lines with SRTP have the second one. #}
    {% for id in ([0, 1] if secures and lines | selectattr("srtp") | list else [0]) %}
    {% set provider = "SipProvider." ~ id %}
    <param name="{{ provider }}.Name" value="Tandem{{ " SRTP" if id else "" }}"/>
    <param name="{{ provider }}.Domain" value="{{ domain }}"/>
    {# The failover server replaces the proxy and the registrar, so the node is those, and no outbound proxy (2). #}
    <param name="{{ provider }}.ProxyServerAddress" value="{{ servers[0].host }}"/>
    <param name="{{ provider }}.ProxyServerPort" value="{{ servers[0].port }}"/>
    <param name="{{ provider }}.RegServerAddress" value="{{ servers[0].host }}"/>
    <param name="{{ provider }}.RegServerPort" value="{{ servers[0].port }}"/>
    <param name="{{ provider }}.RegServerRefreshTimer" value="{{ 60 if two_sites else 300 }}"/>
    <param name="{{ provider }}.OutboundProxyMode" value="2"/>
    <param name="{{ provider }}.DnsQuery" value="0"/>
    <param name="{{ provider }}.FailoverServerEnabled" value="{{ 1 if servers[1] else 0 }}"/>
    {% if servers[1] %}
    <param name="{{ provider }}.FailoverServerAddress" value="{{ servers[1].host }}"/>
    <param name="{{ provider }}.FailoverServerPort" value="{{ servers[1].port }}"/>
    {% endif %}
    <param name="{{ provider }}.TransportProtocol" value="{{ {"udp": 1, "tcp": 2, "tls": 3}[transport] }}"/>
    <param name="{{ provider }}.UseSIPS" value="0"/>
    {# DTMF by RFC 4733. #}
    <param name="{{ provider }}.DTMFTransmission" value="2"/>
    <param name="{{ provider }}.MWISubscription" value="1"/>
    {% if secures %}
    <param name="{{ provider }}.SRTP_Enabled" value="{{ id }}"/>
    <param name="{{ provider }}.AcceptNonSRTPCalls" value="0"/>
    {% endif %}
    {% endfor %}
    {# Each line has a placeholder for a handset's IPUI. A handset takes the one whose PIN it enters: 0001 for the
       first line. The file does not open the registration window, or each fetch would admit any nearby handset. #}
    {% for line in lines %}
    {% set handset = ("0000" ~ line.position)[-5:] %}
    {% set account = "SipAccount." ~ handset %}
    <oper name="add_hs" value="{{ handset }}">
      <param name="hs.RegStatus" value="ToReg"/>
    </oper>
    <param name="hs.{{ handset }}.DECT_AC" value="{{ handset[1:] }}"/>
    <param name="{{ account }}.ProviderId" value="{{ 1 if secures and line.srtp else 0 }}"/>
    <param name="{{ account }}.UserName" value="{{ line.number }}"/>
    <param name="{{ account }}.AuthName" value="{{ user }}"/>
    <param name="{{ account }}.AuthPassword" value="{{ password }}"/>
    {# Gigaset warns against empty values. #}
    <param name="{{ account }}.DisplayName" value="{{ line.name or line.number }}"/>
    <param name="{{ account }}.VoiceMailActive" value="{{ 1 if voicemail_code else 0 }}"/>
    {% if voicemail_code %}
    <param name="{{ account }}.VoiceMailMailbox" value="{{ voicemail_code }}"/>
    {% endif %}
    {% endfor %}
    <param name="Provisioning.global.ProvisioningServer" value="{{ url[:-1] }}"/>
    <param name="SystemSettings.global.SipMulticastEnabled" value="0"/>
    {% endif %}
    {% if secures %}
    <param name="WebUIAccounts.1.Password" value="{{ admin_password }}"/>
    {% endif %}
    {# The R key transfers a call. #}
    <param name="Telephony.0.CT_ViaRKey" value="1"/>
    {% set tones = {"33": "France", "34": "Spain", "49": "Germany"}[country] %}
    {% if tones %}
    <param name="Telephony.0.ToneScheme" value="{{ tones }}"/>
    {% endif %}
    {# The base knows only some zones by name, so it gets one with the tenant's offset. #}
    {% set with_dst = {"-09:00": "America/Anchorage", "-08:00": "America/Los_Angeles", "-07:00": "America/Denver",
                       "-06:00": "America/Chicago", "-05:00": "America/New_York", "+00:00": "Europe/London",
                       "+01:00": "Europe/Berlin", "+02:00": "Europe/Helsinki", "+09:30": "Australia/Adelaide",
                       "+10:00": "Australia/Sydney"} %}
    {% set without_dst = {"-10:00": "Pacific/Honolulu", "+00:00": "Greenwich", "+03:00": "Europe/Moscow",
                          "+04:00": "Asia/Dubai", "+05:00": "Asia/Karachi", "+06:00": "Asia/Dhaka",
                          "+08:00": "Asia/Hong_Kong", "+09:00": "Asia/Tokyo", "+09:30": "Australia/Darwin",
                          "+10:00": "Australia/Brisbane", "+11:00": "Pacific/Noumea"} %}
    {% set zone_name = (with_dst if zone.dst else without_dst)[zone.offset] %}
    {% if zone_name %}
    <param name="DmGlobal.0.TimeZone" value="{{ zone_name }}"/>
    {% endif %}
  </nvm>
</provisioning>
