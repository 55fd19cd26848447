<?xml version="1.0" encoding="UTF-8"?>
<YealinkIPPhoneDirectory>
  {% for entry in entries %}
  <DirectoryEntry>
    <Name>{{ entry.name }}</Name>
    {% for one in entry.numbers %}
    <Telephone>{{ one.number }}</Telephone>
    {% endfor %}
  </DirectoryEntry>
  {% endfor %}
</YealinkIPPhoneDirectory>
