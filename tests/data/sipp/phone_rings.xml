<?xml version="1.0" encoding="UTF-8"?>
<!-- The called phone rings and never answers; it hears CANCEL and ends its INVITE with 487. -->
<scenario name="phone_rings">
  <recv request="INVITE" rrs="true">
    <action>
      <ereg regexp=".*" search_in="hdr" header="Via:" assign_to="via"/>
      <ereg regexp=".*" search_in="hdr" header="CSeq:" assign_to="cseq"/>
    </action>
  </recv>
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
  <recv request="CANCEL"/>
  <send><![CDATA[
SIP/2.0 200 OK
[last_Via:]
[last_Record-Route:]
[last_From:]
[last_To:];tag=[call_number]s[pid]
[last_Call-ID:]
[last_CSeq:]
Content-Length: 0


]]></send>
  <send retrans="500"><![CDATA[
SIP/2.0 487 Request Terminated
Via: [$via]
[last_From:]
[last_To:];tag=[call_number]s[pid]
[last_Call-ID:]
CSeq: [$cseq]
Content-Length: 0

]]></send>
  <recv request="ACK"/>
  <timewait milliseconds="1500"/>
</scenario>
