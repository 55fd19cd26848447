// The search's French words. They are model-translated, and no native speaker has reviewed them.

import type { TaskId, Vocabulary } from "../table";

export const vocabulary: Vocabulary<TaskId> = {
  fillers: `à au aux avec c ce ces cette comment d dans de depuis des du elle en est et faire faut il j je l la le les
    leur lorsque m ma mes mon n ne nos notre nous on ou où par peut peux pour pourquoi puis qu quand que quel quelle
    quels s sa se ses si sont sur un une vers veux vos votre vous y`,
  endings: "ements ement ées és ée er ez é",
  synonyms: [
    "ajouter créer configurer définir nouveau nouvel nouvelle",
    "modifier changer régler",
    "supprimer effacer retirer",
    "voir afficher consulter",
    "mobile portable",
    "renvoyer renvoi rediriger dévier",
    "bloquer interdire empêcher",
    "personne employé collègue collaborateur",
    "email courriel",
  ],
  tasks: {
    setUp: `Configurer un nouveau bureau
      premiers pas, assistant, démarrage`,
    addPerson: `Ajouter une personne ou un poste
      nouvel employé, créer un utilisateur, compte SIP`,
    importPeople: `Importer plusieurs personnes d’une liste
      import en masse, importer des postes, tableur`,
    removePerson: `Retirer une personne
      supprimer un poste, supprimer un utilisateur, départ, successeur`,
    editExtensions: `Modifier un ou plusieurs postes
      renommer, nom affiché, mot de passe SIP`,
    users: `Inviter un utilisateur ou changer un rôle
      droits, autorisations, accès, administrateur`,
    resetLogin: `Réinitialiser le mot de passe ou le second facteur d’un utilisateur
      mot de passe oublié, compte bloqué`,
    ownLogin: `Changer votre mot de passe ou la double authentification
      mon compte, deux facteurs, codes de secours`,
    softphone: `Connecter un softphone ou l’application mobile
      identifiants SIP, code QR, télétravail`,
    phonesOnline: `Voir quels téléphones sont en ligne
      téléphones enregistrés, adresse IP du téléphone`,
    networks: `Limiter un poste à certains réseaux
      réseaux autorisés, restriction IP`,
    browserPhone: `Appeler depuis le navigateur
      téléphone web, clavier, casque`,
    push: `Recevoir les appels quand l’application est fermée
      notification push, arrière-plan, écran verrouillé`,
    provision: `Provisionner un téléphone de bureau
      ajouter un téléphone, provisionnement, adresse MAC`,
    dect: `Ajouter une base DECT ou un adaptateur analogique
      sans fil, borne, passerelle analogique, télécopieur`,
    keys: `Régler les touches BLF des téléphones
      supervision de ligne, voyant, profil de touches, module d’extension`,
    hotDesk: `Se connecter au téléphone d’un autre bureau
      bureau partagé, poste nomade, flex office`,
    phoneBook: `Gérer les contacts du répertoire
      annuaire, carnet d’adresses, nom de l’appelant, ajouter un contact`,
    emergency: `Définir l’adresse des appels d’urgence
      numéros d’urgence, secours, localisation, SAMU, pompiers`,

    routeNumber: `Choisir où vont les appels d’un numéro
      route entrante, SDA, ligne directe, attribuer un numéro, destination`,
    ringGroup: `Créer un groupe d’appel
      groupement de postes, groupe de sonnerie, sonner plusieurs téléphones, en même temps`,
    groupFallback: `Modifier les membres ou le renvoi d’un groupe d’appel
      débordement du groupe, non-réponse, quitter le groupe`,
    callLabel: `Afficher le groupe ou le numéro appelé
      préfixe du nom, sonnerie distinctive`,
    rota: `Créer une astreinte
      garde, permanence, roulement, escalade, échanger un tour`,
    hours: `Acheminer les appels selon les horaires
      heures d’ouverture, heures ouvrées, plage horaire, fermé, soir, week-end`,
    holidays: `Fermer les jours fériés
      jour férié, fermeture annuelle, congés, Noël`,
    nightMode: `Fermer à la main avec un mode nuit
      service de nuit, jour nuit, renvoi de nuit, manuellement`,
    menu: `Créer un menu SVI
      serveur vocal interactif, standard automatique, menu vocal, tapez 1`,
    dialByName: `Laisser l’appelant composer un nom ou un poste
      appel par nom, annuaire vocal`,
    byCaller: `Acheminer les appels selon l’appelant
      routage par appelant, liste blanche`,
    flow: `Construire un scénario d’appel
      flux d’appel, étapes, jouer une annonce`,
    audio: `Téléverser ou enregistrer une annonce
      message d’accueil, prédécroché, fichier audio, synthèse vocale`,
    holdMusic: `Changer la musique d’attente
      attente musicale`,
    language: `Changer la langue des annonces
      voix, français, anglais`,
    block: `Bloquer un appelant
      liste noire, liste de blocage, bloquer un numéro, démarchage, indésirable`,

    forward: `Renvoyer les appels
      renvoi d’appel, renvoi vers un mobile, occupation, non-réponse, injoignable`,
    followMe: `Faire sonner aussi un mobile
      sonnerie simultanée, suivez-moi, jumelage`,
    fromMobile: `Appeler de votre mobile avec le numéro de l’entreprise
      numéro du bureau, numéro professionnel`,
    handover: `Basculer un appel en cours vers le mobile
      reprendre l’appel, changer de téléphone`,
    ringTime: `Changer la durée de sonnerie
      nombre de sonneries, délai, secondes`,
    dnd: `Activer ou désactiver « Ne pas déranger »
      NPD, absent, calendrier`,
    quietHours: `Définir des heures de silence
      salle de classe, pendant les cours, silence la nuit`,
    callWaiting: `Activer ou désactiver le signal d’appel
      double appel, second appel`,
    speedDial: `Définir des numéros abrégés
      numérotation abrégée, numérotation rapide`,
    presence: `Voir qui est libre ou en ligne
      présence, accueil, standardiste, poste opérateur, occupé`,
    transfer: `Transférer un appel
      transfert aveugle, transfert accompagné, passer un appel`,
    park: `Parquer ou reprendre un appel
      parcage, garer`,
    pickup: `Intercepter l’appel d’un collègue
      interception, groupe d’interception`,
    intercom: `Passer un appel interphone
      interphonie, décroché automatique`,
    paging: `Créer un groupe d’annonce
      appel général, diffusion, haut-parleur, sonorisation`,
    bells: `Programmer des sonneries
      sonnerie d’école, récréation, carillon, annonce programmée`,
    lockdown: `Diffuser un message d’urgence sur tous les téléphones
      confinement, PPMS, évacuation, alerte intrusion`,
    conference: `Créer une conférence
      pont de conférence, salle, audioconférence, réunion`,
    codes: `Voir ou modifier les codes de service
      codes étoile, codes de fonction`,
    wakeUp: `Programmer un appel
      réveil, rappel de rendez-vous`,
    clickToCall: `Appeler en cliquant sur un numéro
      clic, lien téléphonique`,
    callerId: `Définir le numéro présenté
      numéro sortant, présentation du numéro, numéro affiché`,
    withhold: `Masquer votre numéro
      appel masqué, anonyme, cacher, secret d’appel`,
    barring: `Limiter ce qu’un poste peut composer
      interdiction d’appels, bloquer l’international, numéros surtaxés, étranger`,
    accountCodes: `Associer un code d’affaire à un appel
      code projet, centre de coûts`,
    dialRules: `Définir les règles de numérotation
      plan de numérotation, préfixe de sortie, indicatif, route sortante`,

    voicemail: `Activer ou désactiver la messagerie d’un poste
      répondeur, boîte vocale, messagerie vocale`,
    playVoicemail: `Écouter la messagerie
      messages vocaux, consulter le répondeur`,
    voicemailMail: `Envoyer les messages vocaux par e-mail
      messagerie par e-mail, pièce jointe`,
    voicemailGreeting: `Changer l’annonce d’une messagerie
      annonce d’absence, message du répondeur, vacances`,
    voicemailPin: `Définir le code PIN de la messagerie
      consultation à distance, code secret`,
    sharedMailbox: `Créer une boîte vocale partagée
      messagerie de groupe, messagerie commune`,
    transcripts: `Transcrire les messages et les enregistrements
      transcription, reconnaissance vocale`,
    receiveFax: `Recevoir des fax
      télécopie, fax par e-mail`,
    sendFax: `Envoyer un fax
      télécopie, faxer`,
    sms: `Envoyer et lire des SMS
      texto, discussion`,

    queue: `Créer une file d’attente
      centre d’appels, distribution des appels, compétences`,
    queueWait: `Régler l’attente dans une file
      débordement, attente maximale, rappel, annoncer la position, post-appel`,
    agents: `Connecter, déconnecter ou mettre en pause des agents
      état des agents, quitter la file`,
    outcomes: `Définir les codes de résultat ou l’enquête d’une file
      qualification, satisfaction, évaluation`,
    whisper: `Écouter, chuchoter ou intervenir
      écoute discrète, double écoute, chuchotement, souffler, intrusion`,
    wallboard: `Afficher les files sur un écran de supervision
      écran mural, bandeau, temps réel`,
    queueReports: `Analyser les files et les agents
      statistiques, rapport, niveau de service, abandons`,
    record: `Activer ou désactiver l’enregistrement
      enregistrer les appels, enregistrer les conversations`,
    recordings: `Écouter ou télécharger des enregistrements
      appels enregistrés, réécouter`,
    siprec: `Envoyer les appels à votre serveur d’enregistrement
      enregistreur externe`,
    liveCalls: `Voir les appels en cours
      appels actifs, en direct, raccrocher`,
    history: `Voir qui a appelé
      historique des appels, journal des appels`,
    missed: `Voir les appels manqués
      appels perdus, appels en absence, rappeler`,
    missedNotice: `Envoyer un e-mail ou un SMS après un appel manqué
      notification, réponse automatique`,
    callNote: `Écrire une note sur un appel
      commentaire, compte rendu, annoter`,
    contactHistory: `Voir les appels, SMS et notes d’un contact
      fiche contact, historique client`,
    cdrs: `Chercher et exporter le détail des appels
      relevé d’appels, tickets, exporter l’historique`,
    usage: `Analyser les appels, les minutes et les coûts
      consommation, trafic, statistiques, rapport`,

    failedCall: `Comprendre pourquoi un appel a échoué
      impossible d’appeler, échec, erreur, coupure`,
    testRoute: `Tester où irait un appel
      test de routage, appels n’arrivent pas, ne sonne pas`,
    registration: `Comprendre pourquoi un téléphone ne s’enregistre pas
      enregistrement SIP refusé, hors ligne`,
    noAudio: `Comprendre pourquoi un appel n’a pas de son
      un seul sens, n’entend pas, blanc`,
    quality: `Vérifier la qualité audio
      voix hachée, mauvaise, gigue, perte de paquets`,
    undo: `Voir qui a modifié un réglage, et l’annuler
      historique des modifications, revenir en arrière`,
    restore: `Restaurer un élément supprimé
      corbeille, récupérer, par erreur`,
    personalData: `Exporter ou effacer les données d’une personne
      RGPD, données personnelles, droit à l’oubli`,
    timeZone: `Définir le fuseau horaire ou le domaine SIP
      mauvaise heure, heure d’été`,
    limits: `Limiter les dépenses et les appels simultanés
      fraude, piratage, plafond, canaux`,

    buyNumber: `Acheter un numéro
      nouveau numéro, commander un numéro, numéro vert`,
    port: `Porter des numéros d’un autre opérateur
      portabilité, conserver son numéro, garder son numéro`,
    pay: `Recharger ou payer
      solde, crédit, carte bancaire, moyen de paiement`,
    mandate: `Payer par prélèvement
      mandat, RIB, compte bancaire`,
    invoices: `Obtenir une facture
      reçu, avoir, facturation`,
    shop: `Changer de forfait ou commander un téléphone
      boutique, option, abonnement`,
    crm: `Connecter un CRM
      remontée de fiche, CTI`,
    microsoft: `Connecter Microsoft Teams ou Outlook
      calendrier Outlook`,
    sso: `Configurer l’authentification unique
      connexion avec Google`,
    api: `Donner à un programme l’accès à l’API
      jeton, clé d’API`,
    webhooks: `Envoyer des événements à une URL
      notification HTTP`,
    voiceAgent: `Connecter un agent vocal
      IA, robot vocal, callbot`,
    certificates: `Obtenir un certificat TLS
      domaine personnalisé, renouveler`,

    addCustomer: `Ajouter un client
      nouvelle entreprise, locataire`,
    rates: `Définir ou importer les tarifs des appels
      grille tarifaire, prix à la minute, majoration`,
    plans: `Définir un forfait
      offre, minutes incluses, frais mensuels`,
    resale: `Définir les prix d’un revendeur
      prix de revente`,
    collect: `Créer un fichier de prélèvements
      mandats, rejet de prélèvement`,
    effect: `Voir l’effet d’une modification
      impact, avant d’enregistrer`,
    changeCustomers: `Modifier plusieurs clients à la fois
      modification groupée, modification en masse`,
    raisePrices: `Augmenter tous les prix des appels
      hausse des prix, indexation, pourcentage`,
    specialPrice: `Accorder un prix spécial à un client
      tarif spécial, tarif négocié, prix personnalisé`,
    numberBlock: `Attribuer un bloc de numéros
      tranche SDA, plage de numéros`,
    recurringRevenue: `Voir le revenu récurrent et l’attrition
      MRR, churn, clients perdus`,
    margin: `Voir le chiffre d’affaires et la marge
      bénéfice, perte, revenus`,
    brand: `Utiliser votre propre marque
      marque blanche, couleur`,
  },
};
