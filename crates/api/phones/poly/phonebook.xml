<?xml version="1.0" encoding="UTF-8" standalone="yes"?>
<directory>
  <item_list>
    {% for line in lines %}
    <item>
      <fn>{{ line.name }}</fn>
      <ct>{{ line.number }}</ct>
    </item>
    {% endfor %}
  </item_list>
</directory>
