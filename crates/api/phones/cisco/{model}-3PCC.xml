<?xml version="1.0" encoding="UTF-8"?>
{# A new phone requests its model's file. This one sends it to its own, whose MAC address the phone puts for $MA. #}
<flat-profile>
  <Profile_Rule>{{ url }}$MA.xml</Profile_Rule>
  <Resync_Periodic>30</Resync_Periodic>
  <Resync_Error_Retry_Delay>300</Resync_Error_Retry_Delay>
</flat-profile>
