<?xml version="1.0" encoding="UTF-8"?>
<flat-profile>
  {% for line in lines if not keeps_account %}
  {% set n = line.position %}
  <Line_Enable_{{ n }}_>Yes</Line_Enable_{{ n }}_>
  <User_ID_{{ n }}_>{{ line.number }}</User_ID_{{ n }}_>
  <Auth_ID_{{ n }}_>{{ user }}</Auth_ID_{{ n }}_>
  <Password_{{ n }}_>{{ password }}</Password_{{ n }}_>
  <Display_Name_{{ n }}_>{{ line.name }}</Display_Name_{{ n }}_>
  <Proxy_{{ n }}_>{{ domain }}</Proxy_{{ n }}_>
  <Outbound_Proxy_{{ n }}_>{{ servers[0].address }}</Outbound_Proxy_{{ n }}_>
  <Alternate_Proxy_{{ n }}_>{{ domain if servers[1] else "" }}</Alternate_Proxy_{{ n }}_>
  <Alternate_Outbound_Proxy_{{ n }}_>{{ servers[1].address if servers[1] else "" }}</Alternate_Outbound_Proxy_{{ n }}_>
  <Dual_Registration_{{ n }}_>{{ "Yes" if two_sites else "No" }}</Dual_Registration_{{ n }}_>
  <Use_OB_Proxy_In_Dialog_{{ n }}_>Yes</Use_OB_Proxy_In_Dialog_{{ n }}_>
  <SIP_Transport_{{ n }}_>{{ transport | upper }}</SIP_Transport_{{ n }}_>
  <Register_{{ n }}_>Yes</Register_{{ n }}_>
  <Register_Expires_{{ n }}_>300</Register_Expires_{{ n }}_>
  <Dial_Plan_{{ n }}_>(x.|+x.|*x.|**x.|*x.*x.)</Dial_Plan_{{ n }}_>
  {% if secures %}
  <Secure_Call_Option_{{ n }}_>{{ "Required" if line.srtp else "Optional" }}</Secure_Call_Option_{{ n }}_>
  {% endif %}
  {% if syncs_keys %}
  <Feature_Key_Sync_{{ n }}_>Yes</Feature_Key_Sync_{{ n }}_>
  {% endif %}
  {% endfor %}
  {% for n in spare_lines %}
  <Line_Enable_{{ n }}_>No</Line_Enable_{{ n }}_>
  {% endfor %}
  {% if secures %}
  {# An "Optional" line follows the phone's Secure_Call_Setting, so that is on only if no such line exists. #}
  <Secure_Call_Serv>Yes</Secure_Call_Serv>
  <Secure_Call_Setting>{{ "No" if lines | rejectattr("srtp") | list else "Yes" }}</Secure_Call_Setting>
  <Admin_Password>{{ admin_password }}</Admin_Password>
  <Primary_NTP_Server>pool.ntp.org</Primary_NTP_Server>
  {% endif %}
  <Station_Display_Name>{{ name or number }}</Station_Display_Name>
  <Voice_Mail_Number>{{ voicemail_code }}</Voice_Mail_Number>
  <Auto_Answer_Page>Yes</Auto_Answer_Page>
  {# Star codes go to the switch: the dial plans are open, and the phone has no codes but the BLF pickup prefix. #}
  <Call_Pickup_Code>{{ pickup_code }}</Call_Pickup_Code>
  {% for code in ["Call_Return", "Blind_Transfer", "Paging", "Call_Park", "Call_Unpark", "Group_Call_Pickup",
                  "Secure_All_Call_Act", "Secure_No_Call_Act"] %}
  <{{ code }}_Code/>
  {% endfor %}
  {% for code in ["Cfwd_All", "Cfwd_Busy", "Cfwd_No_Ans", "CW", "CW_Per_Call", "Block_CID", "Block_CID_Per_Call",
                  "Block_ANC", "DND", "Secure_One_Call"] %}
  <{{ code }}_Act_Code/>
  <{{ code }}_Deact_Code/>
  {% endfor %}
  {% for codec in ["G711u", "G711a", "G722", "G722.2", "G729a", "iLBC", "OPUS"] %}
  <Prefer_{{ codec }}_Code/>
  <Force_{{ codec }}_Code/>
  {% endfor %}
  <Server_Type>Asterisk</Server_Type>
  <Attendant_Console_Call_Pickup_Code>{{ pickup_code }}</Attendant_Console_Call_Pickup_Code>
  <Extension_1_>1</Extension_1_>
  {% for bank in [keys.screen, keys.module] %}
  {% for key in bank %}
  {% set monitor = "fnc=" ~ ("blf+sd+cp" if key.action == "blf" else "blf+sd") ~ ";sub=" ~ key.number ~ "@$PROXY" %}
  {% set target = ";ext=" ~ key.number ~ "@$PROXY;nme=" ~ (key.label | replace(";", ",") | replace("$", "")) %}
  {% set function = (("fnc=sd" if key.action == "dial" else monitor) ~ target) if key.number else "" %}
  {% set n = key.position %}
  {% if key.module %}
  <Unit_{{ key.module }}_Key_{{ n }}_>{{ function }}</Unit_{{ key.module }}_Key_{{ n }}_>
  {% else %}
  <Extension_{{ n }}_>{{ n if key.action == "line" else "Disabled" }}</Extension_{{ n }}_>
  <Extended_Function_{{ n }}_>{{ function }}</Extended_Function_{{ n }}_>
  {% endif %}
  {% endfor %}
  {% endfor %}
  {% if keys.module %}
  <Number_of_Units>{{ (keys.module | last).module }}</Number_of_Units>
  {# A module of the 8800 series starts only if the phone expects its type. #}
  {% set kem = {"bekem": "BEKEM", "8800-a-kem": "CP-8800-Audio", "8800-v-kem": "CP-8800-Video"}[modules[0]] %}
  {% if kem %}
  <KEM_Type>{{ kem }}</KEM_Type>
  {% endif %}
  {% endif %}
  <Time_Zone>GMT{{ zone.offset if zone.offset_s else "" }}</Time_Zone>
  <Ignore_DHCP_Time_Offset>Yes</Ignore_DHCP_Time_Offset>
  <Daylight_Saving_Time_Enable>{{ "Yes" if zone.dst else "No" }}</Daylight_Saving_Time_Enable>
  {% if zone.dst %}
  {# A transition is on the first such weekday from the given day on. Day -1 means the month's last one. #}
  <Daylight_Saving_Time_Rule>
    {%- for edge, at in [["start", zone.dst.start], ["end", zone.dst.end]] %}
      {{- edge }}={{ at.month }}/{{ -1 if at.week == 5 else at.week * 7 - 6 }}/{{ at.weekday }}/{{ at.time }};
    {%- endfor -%}
    save={{ zone.dst.save_s // 3600 }}:{{ zone.dst.save_s % 3600 // 60 }}:0</Daylight_Saving_Time_Rule>
  {% endif %}
  {% if not keeps_account %}
  <XML_Directory_Service_Name>Phone book</XML_Directory_Service_Name>
  <XML_Directory_Service_URL>{{ url }}{{ mac }}/phonebook.xml</XML_Directory_Service_URL>
  <Provision_Enable>Yes</Provision_Enable>
  <Profile_Rule>{{ url }}$MA.xml</Profile_Rule>
  <DHCP_Option_To_Use/>
  <Resync_On_Reset>Yes</Resync_On_Reset>
  <Resync_Periodic>86400</Resync_Periodic>
  <Resync_From_SIP>Yes</Resync_From_SIP>
  <Auth_Resync-Reboot_1_>No</Auth_Resync-Reboot_1_>
  {% endif %}
  {% if firmware_url and not keeps_account %}
  <Upgrade_Enable>Yes</Upgrade_Enable>
  <Upgrade_Rule>{{ firmware_url }}</Upgrade_Rule>
  {% endif %}
</flat-profile>
