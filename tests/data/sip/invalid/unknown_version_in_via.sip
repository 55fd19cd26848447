OPTIONS sip:bob@acme.example SIP/7.0
Via: SIP/7.0/UDP phone.example:5060;branch=z9hG4bKunknown_version_in_via
Max-Forwards: 70
From: <sip:ann@acme.example>;tag=a1
To: <sip:bob@acme.example>
Call-ID: unknown_version_in_via@phone.example
CSeq: 1 OPTIONS
Content-Length: 0

