<?xml version="1.0" encoding="UTF-8"?>
<FanvilIPPhoneDirectory>
  {% for line in lines %}
  <DirectoryEntry>
    <Name>{{ line.name }}</Name>
    <Telephone>{{ line.number }}</Telephone>
  </DirectoryEntry>
  {% endfor %}
</FanvilIPPhoneDirectory>
