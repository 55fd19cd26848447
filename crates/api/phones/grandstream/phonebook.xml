<?xml version="1.0" encoding="UTF-8"?>
<AddressBook>
  {% for entry in entries %}
  <Contact>
    <FirstName>{{ entry.name }}</FirstName>
    <Company>{{ entry.company }}</Company>
    {% for one in entry.numbers %}
    <Phone type="{{ {"mobile": "Cell", "home": "Home"}[one.label] or "Work" }}">
      <phonenumber>{{ one.number }}</phonenumber>
      <accountindex>1</accountindex>
    </Phone>
    {% endfor %}
  </Contact>
  {% endfor %}
</AddressBook>
