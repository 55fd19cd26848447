<?xml version="1.0" encoding="UTF-8"?>
<!-- The called phone refuses with @STATUS@. -->
<scenario name="phone_refuses">
  <recv request="INVITE" rrs="true"/>
  <send><![CDATA[
SIP/2.0 180 Ringing
[last_Via:]
[last_Record-Route:]
[last_From:]
[last_To:];tag=[call_number]s[pid]
[last_Call-ID:]
[last_CSeq:]
Contact: <sip:[local_ip]:[local_port];transport=[transport]>
Content-Length: 0


]]></send>
  <send retrans="500"><![CDATA[
SIP/2.0 @STATUS@
[last_Via:]
[last_Record-Route:]
[last_From:]
[last_To:];tag=[call_number]s[pid]
[last_Call-ID:]
[last_CSeq:]
Content-Length: 0


]]></send>
  <recv request="ACK"/>
  <timewait milliseconds="1500"/>
</scenario>
