OPTIONS sip:bob@acme.example SIP/2.0
Via: SIP/2.0/UDP phone.example:5060;branch=z9hG4bKoptions_requires_extensions
Max-Forwards: 70
From: <sip:ann@acme.example>;tag=a1
To: <sip:bob@acme.example>
Call-ID: options_requires_extensions@phone.example
CSeq: 1 OPTIONS
Require: telepathy, time-travel
Proxy-Require: levitation
Content-Length: 0

