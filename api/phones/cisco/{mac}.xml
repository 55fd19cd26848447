<?xml version="1.0" encoding="UTF-8"?>
<flat-profile>
  <Line_Enable_1_>Yes</Line_Enable_1_>
  <User_ID_1_>{{ number }}</User_ID_1_>
  <Auth_ID_1_>{{ user }}</Auth_ID_1_>
  <Password_1_>{{ password }}</Password_1_>
  <Display_Name_1_>{{ name }}</Display_Name_1_>
  <Station_Display_Name>{{ name or number }}</Station_Display_Name>
  <Proxy_1_>{{ domain }}</Proxy_1_>
  <Outbound_Proxy_1_>{{ servers[0].address }}</Outbound_Proxy_1_>
  <Alternate_Proxy_1_>{{ domain if servers[1] else "" }}</Alternate_Proxy_1_>
  <Alternate_Outbound_Proxy_1_>{{ servers[1].address if servers[1] else "" }}</Alternate_Outbound_Proxy_1_>
  <Dual_Registration_1_>{{ "Yes" if two_sites else "No" }}</Dual_Registration_1_>
  <Use_OB_Proxy_In_Dialog_1_>Yes</Use_OB_Proxy_In_Dialog_1_>
  <SIP_Transport_1_>{{ transport | upper }}</SIP_Transport_1_>
  <Register_1_>Yes</Register_1_>
  <Register_Expires_1_>300</Register_Expires_1_>
  <Voice_Mail_Number>*97</Voice_Mail_Number>
  {# Star codes go to the switch: an open dial plan, and no codes of the phone's own but the BLF pickup prefix. #}
  <Dial_Plan_1_>(x.|+x.|*x.|**x.|*x.*x.)</Dial_Plan_1_>
  <Call_Pickup_Code>**</Call_Pickup_Code>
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
  <Extension_1_>1</Extension_1_>
  {% for key in line_keys %}
  {% set label = key.label | replace(";", ",") | replace("$", "") %}
  {% set blf = "fnc=blf+sd+cp;sub=" ~ key.number ~ "@$PROXY;ext=" ~ key.number ~ "@$PROXY;nme=" ~ label %}
  <Extension_{{ key.position }}_>Disabled</Extension_{{ key.position }}_>
  <Extended_Function_{{ key.position }}_>{{ blf if key.number else "" }}</Extended_Function_{{ key.position }}_>
  {% endfor %}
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
  <XML_Directory_Service_Name>Phone book</XML_Directory_Service_Name>
  <XML_Directory_Service_URL>{{ url }}{{ mac }}/phonebook.xml</XML_Directory_Service_URL>
  <Provision_Enable>Yes</Provision_Enable>
  <Profile_Rule>{{ url }}$MA.xml</Profile_Rule>
  <DHCP_Option_To_Use/>
  <Resync_On_Reset>Yes</Resync_On_Reset>
  <Resync_Periodic>86400</Resync_Periodic>
  <Resync_From_SIP>Yes</Resync_From_SIP>
  <Auth_Resync-Reboot_1_>No</Auth_Resync-Reboot_1_>
</flat-profile>
