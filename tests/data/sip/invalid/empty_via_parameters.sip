INVITE sip:bob@acme.example SIP/2.0
Via: SIP/2.0/UDP 192.0.2.15;;,;,,
Max-Forwards: 70
From: <sip:ann@acme.example>;tag=a1
To: <sip:bob@acme.example>
Call-ID: empty_via_parameters@phone.example
CSeq: 1 INVITE
Contact: <sip:ann@192.0.2.15>;;;
Content-Length: 0

