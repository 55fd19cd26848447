<?xml version="1.0" encoding="UTF-8"?>
<flat-profile>
  {% set is_spa = "spa" in model %}
  {% for line in lines %}
  {% set n = line.position %}
  {% if not keeps_account %}
  <Line_Enable_{{ n }}_>Yes</Line_Enable_{{ n }}_>
  <User_ID_{{ n }}_>{{ line.number }}</User_ID_{{ n }}_>
  <Use_Auth_ID_{{ n }}_>Yes</Use_Auth_ID_{{ n }}_>
  <Auth_ID_{{ n }}_>{{ user }}</Auth_ID_{{ n }}_>
  <Password_{{ n }}_>{{ password }}</Password_{{ n }}_>
  <Display_Name_{{ n }}_>{{ line.name }}</Display_Name_{{ n }}_>
  <Proxy_{{ n }}_>{{ domain }}</Proxy_{{ n }}_>
  <Use_Outbound_Proxy_{{ n }}_>Yes</Use_Outbound_Proxy_{{ n }}_>
  <Use_OB_Proxy_In_Dialog_{{ n }}_>Yes</Use_OB_Proxy_In_Dialog_{{ n }}_>
  {# An adapter has no alternate proxy. An SPA takes static SRV records, whose syntax has no room for an IPv6 address.
     An ATA fails over to its survivability proxy. #}
  {% set has_srv = is_spa and servers[1] and ":" not in servers[0].host ~ servers[1].host %}
  {% set srv = ":SRV=" ~ servers[0].address ~ ":p=0|" ~ servers[1].address ~ ":p=1" if has_srv else "" %}
  <Outbound_Proxy_{{ n }}_>{{ domain ~ srv if has_srv else servers[0].address }}</Outbound_Proxy_{{ n }}_>
  <Use_DNS_SRV_{{ n }}_>{{ "Yes" if has_srv else "No" }}</Use_DNS_SRV_{{ n }}_>
  {% if not is_spa %}
  <Survivability_Proxy_{{ n }}_>{{ servers[1].address if servers[1] else "" }}</Survivability_Proxy_{{ n }}_>
  {% endif %}
  <SIP_Transport_{{ n }}_>{{ transport | upper }}</SIP_Transport_{{ n }}_>
  <Register_{{ n }}_>Yes</Register_{{ n }}_>
  <Register_Expires_{{ n }}_>{{ 40 if two_sites else 300 }}</Register_Expires_{{ n }}_>
  {# Without this, a line that is not registered has no dial tone, even for an emergency call. #}
  <Make_Call_Without_Reg_{{ n }}_>Yes</Make_Call_Without_Reg_{{ n }}_>
  <NAT_Keep_Alive_Enable_{{ n }}_>Yes</NAT_Keep_Alive_Enable_{{ n }}_>
  <NAT_Keep_Alive_Msg_{{ n }}_>{{ "$NOTIFY" if is_spa else "$OPTIONS" }}</NAT_Keep_Alive_Msg_{{ n }}_>
  <Auth_Resync-Reboot_{{ n }}_>No</Auth_Resync-Reboot_{{ n }}_>
  {% endif %}
  {% if secures %}
  <Secure_Call_Serv_{{ n }}_>Yes</Secure_Call_Serv_{{ n }}_>
  <Secure_Call_Setting_{{ n }}_>{{ "Yes" if line.srtp else "No" }}</Secure_Call_Setting_{{ n }}_>
  {% if not is_spa %}
  {# "Strict" requires SRTP with TLS, but forbids it with UDP and TCP. #}
  {% set is_strict = line.srtp and transport == "tls" %}
  <Secure_Call_Option_{{ n }}_>{{ "Strict" if is_strict else "Optional" }}</Secure_Call_Option_{{ n }}_>
  {% endif %}
  {% endif %}
  {# Any digits and stars are a complete number, so the short timer or "#" sends them. #}
  <Dial_Plan_{{ n }}_>([0-9*][0-9*].)</Dial_Plan_{{ n }}_>
  <MWI_Serv_{{ n }}_>Yes</MWI_Serv_{{ n }}_>
  <VMWI_Serv_{{ n }}_>Yes</VMWI_Serv_{{ n }}_>
  {# The adapter would take a number of one digit for its own speed dial. #}
  <Speed_Dial_Serv_{{ n }}_>No</Speed_Dial_Serv_{{ n }}_>
  {# T.38 is not encrypted, so a line with SRTP sends faxes as G.711. #}
  <FAX_Enable_T38_{{ n }}_>{{ "No" if line.srtp else "Yes" }}</FAX_Enable_T38_{{ n }}_>
  <FAX_Passthru_Method_{{ n }}_>ReINVITE</FAX_Passthru_Method_{{ n }}_>
  {% if region %}
  {% set codec = "G711a" if region.codec == "pcma" else "G711u" %}
  <Preferred_Codec_{{ n }}_>{{ codec }}</Preferred_Codec_{{ n }}_>
  <FAX_Passthru_Codec_{{ n }}_>{{ codec }}</FAX_Passthru_Codec_{{ n }}_>
  {% endif %}
  {% endfor %}
  {% for n in spare_lines %}
  <Line_Enable_{{ n }}_>No</Line_Enable_{{ n }}_>
  {% endfor %}
  <RTP_Packet_Size>0.020</RTP_Packet_Size>
  <Interdigit_Short_Timer>4</Interdigit_Short_Timer>
  {# Star codes go to the switch, so the adapter has none of its own. #}
  {% for code in ["Call_Return", "Call_Redial", "Blind_Transfer", "Call_Back_Busy_Act", "Speed_Dial_Act", "Paging",
                  "Secure_All_Call_Act", "Secure_No_Call_Act", "Modem_Line_Toggle", "FAX_Line_Toggle",
                  "Media_Loopback"] %}
  <{{ code }}_Code/>
  {% endfor %}
  {% for code in ["Call_Back", "Cfwd_All", "Cfwd_Busy", "Cfwd_No_Ans", "Cfwd_Last", "Block_Last", "Accept_Last", "CW",
                  "CW_Per_Call", "Block_CID", "Block_CID_Per_Call", "Block_ANC", "DND", "CID", "CWCID", "Dist_Ring",
                  "Secure_One_Call"] %}
  <{{ code }}_Act_Code/>
  <{{ code }}_Deact_Code/>
  {% endfor %}
  {% for codec in ["G711u", "G711a", "G726r32", "G729a"] %}
  <Prefer_{{ codec }}_Code/>
  <Force_{{ codec }}_Code/>
  {% endfor %}
  {% if region %}
  {# A tone is its frequencies with their levels, then sections of the form "seconds(on/off/frequencies,...)". With new
     voicemail, the dial tone stutters for 2 s. #}
  {% for tag, tone, seconds in [["Dial", region.dial, 10], ["MWI_Dial", region.dial, 10], ["Busy", region.busy, 10],
                                ["Reorder", region.congestion, 10], ["Ring_Back", region.ringback, "*"]] %}
  {% set all = range(1, tone.hz | length + 1) | join("+") %}
  <{{ tag }}_Tone>{{ tone.hz | join("@-19,") }}@-19;
    {{- "2(.1/.1/" ~ all ~ ");" if tag == "MWI_Dial" else "" }}{{ seconds }}(
    {%- for on, off in tone.ms %}
      {{- "" if loop.first else "," }}{{ on / 1000 }}/{{ off / 1000 }}/{{ all }}
    {%- else %}*/0/{{ all }}{% endfor -%}
    )</{{ tag }}_Tone>
  {% endfor %}
  {% for tag, cadence, seconds in [["Ring1", region.ring_ms, 60], ["CWT1", region.call_waiting.ms, "*"]] %}
  <{{ tag }}_Cadence>{{ seconds }}(
    {%- for on, off in cadence %}{{ "" if loop.first else "," }}{{ on / 1000 }}/{{ off / 1000 }}{% endfor -%}
    )</{{ tag }}_Cadence>
  {% endfor %}
  <CWT_Frequency>{{ region.call_waiting.hz[0] }}@-10</CWT_Frequency>
  <Ring_Frequency>{{ region.ring_hz }}</Ring_Frequency>
  {# The UK and Australia get the nearest impedance that the adapter has. It has none for New Zealand. #}
  {% set impedance = {"600": "600", "tbr21": "270+750||150nF", "uk": "270+750||150nF", "germany": "220+820||115nF",
                      "australia": "220+820||115nF"}[region.impedance] %}
  {% if impedance %}
  <FXS_Port_Impedance>{{ impedance }}</FXS_Port_Impedance>
  {% endif %}
  {# ETSI's FSK after the first ring is the Bellcore method with V.23. #}
  {% set method = {"sin227": "ETSI FSK With PR(UK)", "dtmf": "DTMF(Denmark)",
                   "dtmf_after_reversal": "DTMF(Finland,Sweden)"}[region.caller_id] %}
  <Caller_ID_Method>{{ method or "Bellcore(N.Amer,China)" }}</Caller_ID_Method>
  <Caller_ID_FSK_Standard>{{ "bell 202" if region.caller_id == "bellcore" else "v.23" }}</Caller_ID_FSK_Standard>
  {% endif %}
  {% if not keeps_account %}
  <Provision_Enable>Yes</Provision_Enable>
  <Profile_Rule>{{ url }}$MA.xml</Profile_Rule>
  <DHCP_Option_To_Use/>
  <Resync_On_Reset>Yes</Resync_On_Reset>
  <Resync_Periodic>86400</Resync_Periodic>
  <Resync_From_SIP>Yes</Resync_From_SIP>
  {% endif %}
  {% if firmware_url and not keeps_account %}
  <Upgrade_Enable>Yes</Upgrade_Enable>
  <Upgrade_Rule>{{ firmware_url }}</Upgrade_Rule>
  {% endif %}
  <router-configuration>
    {# The adapter knows time zones only by these codes. Caller ID sets the phone's clock by the zone. #}
    {% set code = {"-09:00": "-09 1 1", "-08:00": "-08 1 1", "-07:00": "-07 2 1", "-06:00": "-06 2 1",
                   "-05:00": "-05 2 1", "-04:00": "-04 2 1", "-03:30": "-03.5 1 1", "-10:00": "-10 1 0",
                   "+00:00": "+00 2 2", "+01:00": "+01 2 2", "+02:00": "+02 2 2", "+08:00": "+08 1 0",
                   "+10:00": "+10 2 4", "+12:00": "+12 2 4"}[zone.offset] %}
    {% if code %}
    <Time_Setup>
      <Time_Zone>{{ code }}</Time_Zone>
      <Auto_Adjust_Clock>{{ 1 if zone.dst else 0 }}</Auto_Adjust_Clock>
      {% if zone.dst and not is_spa %}
      {# A transition is on the first such weekday from the given day on. Day -1 means the month's last one. #}
      <Daylight_Saving_Time_Rule>
        {%- for edge, at in [["start", zone.dst.start], ["end", zone.dst.end]] %}
          {{- edge }}={{ at.month }}/{{ -1 if at.week == 5 else at.week * 7 - 6 }}/{{ at.weekday }}/{{ at.time }};
        {%- endfor -%}
        save={{ zone.dst.save_s // 3600 }}</Daylight_Saving_Time_Rule>
      {% endif %}
    </Time_Setup>
    {% endif %}
    {% if secures %}
    <Web_Login_Admin_Password>{{ admin_password }}</Web_Login_Admin_Password>
    {% endif %}
  </router-configuration>
</flat-profile>
