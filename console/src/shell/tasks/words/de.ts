// The search's German words. They are model-translated, and no native speaker has reviewed them.

import type { TaskId, Vocabulary } from "../table";

export const vocabulary: Vocabulary<TaskId> = {
  fillers: `aber als am an auch auf aufs aus bei beim bitte da damit dann das dass dem den der des die diese ein eine
    einem einen einer eines es für geht gibt habe haben hat ich ihr ihre im in ist kann können lassen lässt machen man
    mein meine meinem meinen meiner mich mir mit möchte muss nach nur ob oder per sich sie sind soll um und uns unser
    unsere vom von warum was welche wenn werden wie wir wird wo wohin zu zum zur`,
  endings: "ungen ung en er e n s t",
  synonyms: [
    "anlegen erstellen einrichten hinzufügen erstelle richte neu",
    "ändern bearbeiten anpassen ändere",
    "löschen entfernen",
    "sehen ansehen anzeigen zeigen",
    "handy mobiltelefon",
    "nummer rufnummer telefonnummer",
    "anruf gespräch telefonat",
    "weiterleiten umleiten weiterleitung umleitung leite",
    "sperren blockieren",
    "person mitarbeiter kollege",
    "nicht kein keine keinen nichts",
  ],
  tasks: {
    setUp: `Ein neues Büro einrichten
      erste Schritte, Assistent, Ersteinrichtung`,
    addPerson: `Eine Person oder Nebenstelle anlegen
      neuer Mitarbeiter, Benutzer anlegen, Teilnehmer, SIP-Konto`,
    importPeople: `Viele Personen aus einer Liste importieren
      Massenimport, Nebenstellen importieren, Tabelle`,
    removePerson: `Eine Person entfernen
      Nebenstelle löschen, Benutzer löschen, ausgeschieden, Nachfolger`,
    editExtensions: `Eine oder mehrere Nebenstellen ändern
      umbenennen, Anzeigename, SIP-Passwort`,
    users: `Benutzer einladen oder eine Rolle ändern
      Rechte, Berechtigungen, Zugriff, Zugang`,
    resetLogin: `Passwort oder zweiten Faktor eines Benutzers zurücksetzen
      Passwort vergessen, ausgesperrt`,
    ownLogin: `Ihr Passwort oder die Zwei-Faktor-Anmeldung ändern
      mein Konto, Kennwort, Wiederherstellungscodes`,
    softphone: `Ein Softphone oder die Handy-App verbinden
      SIP-Zugangsdaten, QR-Code, Homeoffice`,
    phonesOnline: `Sehen, welche Telefone online sind
      Registrierungen, angemeldete Telefone, IP-Adresse des Telefons`,
    networks: `Eine Nebenstelle auf bestimmte Netze beschränken
      erlaubte Netze, IP-Beschränkung`,
    browserPhone: `Im Browser telefonieren
      Webtelefon, Wähltastatur`,
    push: `Anrufe bei geschlossener App erhalten
      Push-Benachrichtigung, Hintergrund, Sperrbildschirm`,
    provision: `Ein Tischtelefon provisionieren
      Telefon einrichten, Provisionierung, MAC-Adresse`,
    dect: `Eine DECT-Basis oder einen Analogadapter anlegen
      schnurlos, Mobilteil, Basisstation, analoges Telefon, Faxgerät`,
    keys: `Die BLF-Tasten der Tischtelefone belegen
      Besetztlampenfeld, Funktionstasten, Tastenprofil, Erweiterungsmodul`,
    hotDesk: `Sich am Telefon eines anderen Platzes anmelden
      wechselnder Arbeitsplatz, Desksharing`,
    phoneBook: `Kontakte im Telefonbuch pflegen
      Adressbuch, Verzeichnis, Name des Anrufers, Kontakt hinzufügen`,
    emergency: `Die Adresse für Notrufe festlegen
      Notruf, 110, Standort, Feuerwehr, Polizei`,

    routeNumber: `Festlegen, wohin die Anrufe einer Nummer gehen
      eingehende Route, Durchwahl, Nummer zuweisen, Hauptnummer, Ziel`,
    ringGroup: `Eine Rufgruppe anlegen
      Sammelanschluss, Sammelruf, Gruppenruf, mehrere Telefone klingeln, gleichzeitig`,
    groupFallback: `Mitglieder oder Ausweichziel einer Rufgruppe ändern
      Abwurf, niemand nimmt ab, aus der Gruppe abmelden`,
    callLabel: `Anzeigen, welche Gruppe oder Nummer angerufen wurde
      Namenspräfix, Klingelton, Rufton`,
    rota: `Einen Bereitschaftsplan anlegen
      Rufbereitschaft, Notdienst, Dienstplan, Eskalation, Schicht tauschen`,
    hours: `Anrufe nach Öffnungszeiten leiten
      Geschäftszeiten, Bürozeiten, Zeitsteuerung, Zeitplan, Feierabend, Wochenende, Mittagspause, geschlossen`,
    holidays: `An Feiertagen schließen
      Feiertag, Betriebsferien, Brückentag, Weihnachten`,
    nightMode: `Mit einem Nachtmodus von Hand schließen
      Nachtschaltung, Tag Nacht, manuell umschalten`,
    menu: `Ein Sprachmenü anlegen
      Auswahlmenü, automatische Zentrale, Tastenmenü, drücken Sie 1`,
    dialByName: `Anrufer einen Namen oder eine Nebenstelle wählen lassen
      Namenswahl, Nachwahl`,
    byCaller: `Anrufe nach Anrufer leiten
      Herkunft, Vorwahl des Anrufers, Positivliste`,
    flow: `Einen Anrufablauf erstellen
      Rufplan, Schritte, Ansage abspielen`,
    audio: `Eine Ansage hochladen oder aufnehmen
      Begrüßung, Audiodatei, Sprachsynthese`,
    holdMusic: `Die Wartemusik ändern
      Haltemusik, Warteschleifenmusik, Musik`,
    language: `Die Sprache der Ansagen ändern
      Stimme, Deutsch, Englisch`,
    block: `Einen Anrufer sperren
      Sperrliste, Nummer sperren, Werbeanrufe, schwarze Liste, anonyme Anrufer abweisen`,

    forward: `Anrufe weiterleiten
      Rufumleitung, Weiterleitung, aufs Handy umleiten, besetzt, nicht erreichbar, Urlaub`,
    followMe: `Auch ein Handy klingeln lassen
      Parallelruf, Telefon und Handy gleichzeitig`,
    fromMobile: `Vom Handy mit der Firmennummer anrufen
      Büronummer, Rückruf aufs Handy`,
    handover: `Ein laufendes Gespräch aufs Handy oder zurück holen
      Übergabe, Gespräch mitnehmen`,
    ringTime: `Ändern, wie lange ein Telefon klingelt
      Klingeldauer, Rufdauer, Sekunden, länger`,
    dnd: `„Nicht stören“ ein- oder ausschalten
      Anrufschutz, Ruhe, abwesend, Kalender`,
    quietHours: `Ruhezeiten festlegen
      Nachtruhe, Unterricht, Klassenzimmer`,
    callWaiting: `Anklopfen ein- oder ausschalten
      Zweitanruf, besetzt bei besetzt`,
    speedDial: `Kurzwahlen festlegen
      Kurzwahl, Zielwahl, Schnellwahl`,
    presence: `Sehen, wer frei ist oder telefoniert
      Präsenz, Empfang, Vermittlungsplatz, Zentrale, besetzt`,
    transfer: `Einen Anruf weiterverbinden
      verbinden, vermitteln, durchstellen, Rückfrage, makeln`,
    park: `Einen Anruf parken oder zurückholen
      Parkplatz, Parkposition, geparkt`,
    pickup: `Den Anruf eines Kollegen heranholen
      Anrufübernahme, übernehmen, Übernahmegruppe`,
    intercom: `Einen Intercom-Anruf führen
      Gegensprechen, Direktansprechen, automatische Annahme`,
    paging: `Eine Durchsagegruppe anlegen
      Durchsage, Sammeldurchsage, Ausruf, Lautsprecher`,
    bells: `Einen Gong nach Zeitplan spielen
      Pausengong, Schulglocke, Pausenzeichen, Stundenplan`,
    lockdown: `Eine Notfalldurchsage auf allen Telefonen abspielen
      Amokalarm, Evakuierung, Räumung, Alarmdurchsage`,
    conference: `Eine Konferenz anlegen
      Telefonkonferenz, Konferenzraum, Telko, Besprechung`,
    codes: `Die Funktionscodes ansehen oder ändern
      Sterncodes, Kennziffern, Steuercodes`,
    wakeUp: `Einen Anruf planen
      Weckruf, Wecker, Terminruf, Erinnerung`,
    clickToCall: `Per Klick auf eine Nummer wählen
      Wählhilfe, anklicken`,
    callerId: `Die angezeigte Rufnummer festlegen
      ausgehende Nummer, Absendernummer, Rufnummernanzeige, signalisieren`,
    withhold: `Ihre Rufnummer unterdrücken
      Rufnummernunterdrückung, anonym anrufen, verbergen`,
    barring: `Einschränken, was eine Nebenstelle wählen darf
      Wahlsperre, Ausland sperren, Amtsberechtigung, Sonderrufnummern`,
    accountCodes: `Einen Anruf mit einem Projektcode versehen
      Kostenstelle, Projektnummer`,
    dialRules: `Die Wahlregeln festlegen
      Amtsholung, Amtskennziffer, Vorwahl, Wählplan, ausgehende Route`,

    voicemail: `Die Voicemail einer Nebenstelle ein- oder ausschalten
      Anrufbeantworter, Mailbox einrichten`,
    playVoicemail: `Voicemail abhören
      Nachrichten, Sprachnachricht`,
    voicemailMail: `Voicemail per E-Mail senden
      Sprachnachricht per E-Mail, Benachrichtigung, Anhang`,
    voicemailGreeting: `Die Ansage einer Mailbox ändern
      Abwesenheitsansage, Urlaubsansage, Begrüßung`,
    voicemailPin: `Die PIN der Voicemail festlegen
      Fernabfrage, Mailbox-Passwort`,
    sharedMailbox: `Eine gemeinsame Mailbox anlegen
      Gruppenmailbox, Team-Mailbox`,
    transcripts: `Voicemail und Aufzeichnungen transkribieren
      Transkription, Abschrift, Spracherkennung`,
    receiveFax: `Faxe empfangen
      Faxempfang, Fax per E-Mail`,
    sendFax: `Ein Fax senden
      Faxversand, faxen`,
    sms: `SMS senden und lesen
      Kurznachricht, Textnachricht`,

    queue: `Eine Warteschlange anlegen
      Warteschleife, Wartefeld, Callcenter, Anrufverteilung, Hotline`,
    queueWait: `Ändern, was beim Warten in einer Warteschlange geschieht
      Überlauf, Wartezeit, Rückruf, Position ansagen, Nachbearbeitung`,
    agents: `Agenten anmelden, abmelden oder pausieren
      Pause, Agentenstatus`,
    outcomes: `Ergebniscodes oder die Umfrage einer Warteschlange festlegen
      Zufriedenheit, Bewertung, Anrufgrund`,
    whisper: `Mithören, einflüstern oder aufschalten
      flüstern, Aufschaltung, reinhören`,
    wallboard: `Warteschlangen auf einem Wallboard zeigen
      Wandanzeige, Bildschirm, Echtzeit`,
    queueReports: `Warteschlangen und Agenten auswerten
      Statistik, Bericht, Servicelevel, Erreichbarkeit`,
    record: `Die Aufzeichnung ein- oder ausschalten
      Gespräche aufzeichnen, mitschneiden, Anrufe aufnehmen`,
    recordings: `Aufzeichnungen abspielen oder herunterladen
      Mitschnitt, Aufnahme anhören`,
    siprec: `Anrufe an einen eigenen Aufzeichnungsserver senden
      externer Rekorder`,
    liveCalls: `Die laufenden Anrufe sehen
      aktive Gespräche, aktuelle Anrufe, auflegen`,
    history: `Sehen, wer angerufen hat
      Anrufliste, Anrufverlauf, Journal`,
    missed: `Verpasste Anrufe sehen
      entgangene Anrufe, unbeantwortet, zurückrufen`,
    missedNotice: `Nach einem verpassten Anruf eine E-Mail oder SMS senden
      Benachrichtigung, automatische Antwort`,
    callNote: `Eine Notiz zu einem Anruf schreiben
      Gesprächsnotiz, Kommentar, Vermerk`,
    contactHistory: `Anrufe, SMS und Notizen eines Kontakts ansehen
      Kontaktverlauf, Kundenhistorie`,
    cdrs: `Verbindungsdaten suchen und exportieren
      Einzelverbindungsnachweis, EVN, Gesprächsdaten, Anrufliste exportieren`,
    usage: `Anrufe, Minuten und Kosten auswerten
      Nutzung, Verbrauch, Statistik, Bericht`,

    failedCall: `Herausfinden, warum ein Anruf scheiterte
      nicht raustelefonieren, Fehler, Abbruch, fehlgeschlagen`,
    testRoute: `Testen, wohin ein Anruf ginge
      Routing-Test, Anrufe kommen nicht an, klingelt nicht`,
    registration: `Herausfinden, warum sich ein Telefon nicht registriert
      Registrierung fehlgeschlagen, nicht angemeldet`,
    noAudio: `Herausfinden, warum ein Anruf keinen Ton hat
      einseitig, nichts hören, Stille`,
    quality: `Die Sprachqualität prüfen
      abgehackt, Aussetzer, schlecht, Paketverlust`,
    undo: `Eine Änderung finden und rückgängig machen
      Änderungsverlauf, wer hat geändert`,
    restore: `Gelöschtes wiederherstellen
      Papierkorb, versehentlich gelöscht`,
    personalData: `Die Daten einer Person exportieren oder löschen
      DSGVO, Datenschutz, Auskunft`,
    timeZone: `Die Zeitzone oder die SIP-Domain festlegen
      Uhrzeit, Sommerzeit`,
    limits: `Ausgaben und gleichzeitige Anrufe begrenzen
      Betrug, Missbrauch, Kostenlimit, Kreditlimit, Kanäle`,

    buyNumber: `Eine Rufnummer kaufen
      neue Nummer, Nummer bestellen`,
    port: `Rufnummern von einem anderen Anbieter portieren
      Portierung, Rufnummernmitnahme, Nummer mitnehmen, Anbieterwechsel`,
    pay: `Aufladen oder bezahlen
      Guthaben, Kontostand, Kreditkarte, Zahlungsmethode`,
    mandate: `Per Lastschrift bezahlen
      Mandat, Bankeinzug, Einzugsermächtigung, Bankverbindung`,
    invoices: `Eine Rechnung abrufen
      Beleg, Gutschrift, Abrechnung`,
    shop: `Den Tarif wechseln oder ein Telefon bestellen
      Zusatzoption, Abo, Telefon kaufen`,
    crm: `Ein CRM anbinden
      Anrufererkennung, CTI`,
    microsoft: `Microsoft Teams oder Outlook anbinden
      Outlook-Kalender`,
    sso: `Single Sign-on einrichten
      Einmalanmeldung, mit Google anmelden`,
    api: `Einem Programm Zugriff auf die API geben
      API-Schlüssel, Schnittstelle`,
    webhooks: `Ereignisse an eine URL senden
      HTTP-Benachrichtigung`,
    voiceAgent: `Einen Sprachassistenten anbinden
      KI, Sprachbot, Telefonassistent`,
    certificates: `Ein TLS-Zertifikat beziehen
      eigene Domain, erneuern`,

    addCustomer: `Einen Kunden anlegen
      Mandant, neue Firma`,
    rates: `Gesprächspreise festlegen oder importieren
      Preisliste, Minutenpreis, Taktung, Aufschlag`,
    plans: `Einen Tarif definieren
      Paket, Freiminuten, Grundgebühr`,
    resale: `Die Preise eines Resellers festlegen
      Verkaufspreise, Wiederverkäufer`,
    collect: `Eine Lastschriftdatei erstellen
      Lastschriften einziehen, Mandate, Rücklastschrift`,
    effect: `Die Wirkung einer Änderung sehen
      Auswirkung, Probelauf, vor dem Speichern`,
    changeCustomers: `Viele Kunden auf einmal ändern
      Sammeländerung, Massenänderung, Kunden umstellen`,
    raisePrices: `Alle Gesprächspreise erhöhen
      Preiserhöhung, Preisanpassung, Prozent`,
    specialPrice: `Einem Kunden einen Sonderpreis geben
      Sondertarif, individueller Preis, Sonderkondition`,
    numberBlock: `Einen Rufnummernblock zuweisen
      Nummernblock, Rufnummernbereich`,
    recurringRevenue: `Wiederkehrenden Umsatz und Abwanderung sehen
      MRR, Churn, verlorene Kunden`,
    margin: `Umsatz und Marge sehen
      Gewinn, Verlust, Ertrag`,
    brand: `Die eigene Marke verwenden
      Farbe, Erscheinungsbild`,
  },
};
