<?xml version="1.0" encoding="UTF-8"?>
{% if menu %}
<SnomIPPhoneMenu>
  <Title>Phone book</Title>
  {% for names in menu %}
  <MenuItem>
    <Name>{{ names }}</Name>
    <URL>{{ url }}?page={{ loop.index0 }}</URL>
  </MenuItem>
  {% endfor %}
</SnomIPPhoneMenu>
{% else %}
<SnomIPPhoneDirectory>
  <Title>Phone book</Title>
  {% for line in page %}
  <DirectoryEntry>
    <Name>{{ line.name }}</Name>
    <Telephone>{{ line.number }}</Telephone>
  </DirectoryEntry>
  {% endfor %}
</SnomIPPhoneDirectory>
{% endif %}
