<?xml version="1.0" encoding="UTF-8"?>
<config xmlns="http://www.linphone.org/xsds/lpconfig.xsd">
  <section name="proxy_0">
    <entry name="reg_identity" overwrite="true">sip:{{ number }}@{{ domain }}</entry>
    <entry name="reg_proxy" overwrite="true">&lt;sip:{{ servers[0].address }};transport={{ transport }}&gt;</entry>
    <entry name="reg_route" overwrite="true">&lt;sip:{{ servers[0].address }};transport={{ transport }};lr&gt;</entry>
    <entry name="realm" overwrite="true">{{ domain }}</entry>
    <entry name="reg_expires" overwrite="true">600</entry>
    <entry name="reg_sendregister" overwrite="true">1</entry>
    <entry name="publish" overwrite="true">0</entry>
    {# Only Linphone's own servers have the keys to wake the app from the stores. #}
    <entry name="push_notification_allowed" overwrite="true">0</entry>
  </section>
  <section name="auth_info_0">
    <entry name="username" overwrite="true">{{ number }}</entry>
    <entry name="userid" overwrite="true">{{ user }}</entry>
    <entry name="passwd" overwrite="true">{{ password }}</entry>
    <entry name="realm" overwrite="true">{{ domain }}</entry>
    <entry name="domain" overwrite="true">{{ domain }}</entry>
  </section>
  <section name="sip">
    <entry name="default_proxy" overwrite="true">0</entry>
    {% if secures %}
    <entry name="media_encryption" overwrite="true">{{ "srtp" if lines[0].srtp else "none" }}</entry>
    <entry name="media_encryption_mandatory" overwrite="true">{{ 1 if lines[0].srtp else 0 }}</entry>
    {% endif %}
  </section>
  {# The link works once. The app fetches this permanent URL whenever it starts. #}
  <section name="misc">
    <entry name="config-uri" overwrite="true">{{ url }}{{ mac }}.xml</entry>
  </section>
</config>
