<?xml version="1.0" encoding="UTF-8"?>
<!-- A carrier is called, and does what the test says. -->
<scenario name="carrier">
  <recv request="INVITE" rrs="true"/>
  @STATUS@
</scenario>
