// The search's Spanish words. They are model-translated, and no native speaker has reviewed them.

import type { TaskId, Vocabulary } from "../table";

export const vocabulary: Vocabulary<TaskId> = {
  fillers: `a al como con cuál cuando de del desde donde el en es esta este hacer hago hay la las le lo los me mi mis
    necesito nuestra nuestro o para por puede puedo que quiero se si su sus u un una unas unos y`,
  endings: "aciones ación ar er ir as os a o",
  synonyms: [
    "añadir crear agregar configurar definir nuevo",
    "cambiar modificar editar",
    "eliminar borrar quitar",
    "ver mostrar consultar",
    "móvil celular",
    "desviar desvío reenviar redirigir",
    "bloquear restringir impedir prohibir",
    "persona empleado compañero",
    "email correo",
  ],
  tasks: {
    setUp: `Configurar una oficina nueva
      primeros pasos, asistente, puesta en marcha`,
    addPerson: `Añadir una persona o una extensión
      nuevo empleado, crear usuario, anexo, interno, cuenta SIP`,
    importPeople: `Importar muchas personas de una lista
      alta masiva, importar extensiones, hoja de cálculo`,
    removePerson: `Quitar a una persona
      eliminar extensión, eliminar usuario, dar de baja, sucesor`,
    editExtensions: `Cambiar una o varias extensiones
      renombrar, nombre visible, contraseña SIP`,
    users: `Invitar a un usuario o cambiar un rol
      permisos, derechos, acceso, administrador`,
    resetLogin: `Restablecer la contraseña o el segundo factor de un usuario
      contraseña olvidada, cuenta bloqueada`,
    ownLogin: `Cambiar su contraseña o la verificación en dos pasos
      mi cuenta, doble factor, códigos de recuperación`,
    softphone: `Conectar un softphone o la aplicación móvil
      credenciales SIP, código QR, teletrabajo`,
    phonesOnline: `Ver qué teléfonos están conectados
      teléfonos registrados, dirección IP del teléfono`,
    networks: `Limitar una extensión a ciertas redes
      redes permitidas, restricción de IP`,
    browserPhone: `Llamar desde el navegador
      teléfono web, teclado, auriculares`,
    push: `Recibir llamadas con la aplicación cerrada
      notificación push, segundo plano, pantalla bloqueada`,
    provision: `Aprovisionar un teléfono de mesa
      añadir teléfono, aprovisionamiento, dirección MAC`,
    dect: `Añadir una base DECT o un adaptador analógico
      inalámbrico, estación base, pasarela analógica`,
    keys: `Configurar las teclas BLF de los teléfonos
      luz de ocupado, teclas programables, perfil de teclas, botonera`,
    hotDesk: `Iniciar sesión en el teléfono de otro puesto
      puesto compartido, movilidad de extensión`,
    phoneBook: `Guardar contactos en la agenda
      directorio, libreta de direcciones, nombre del llamante, añadir contacto`,
    emergency: `Definir la dirección de las llamadas de emergencia
      emergencias, urgencias, ubicación`,

    routeNumber: `Elegir adónde van las llamadas de un número
      ruta entrante, número directo, asignar número, destino`,
    ringGroup: `Crear un grupo de llamada
      grupo de salto, grupo de timbrado, sonar varios teléfonos, a la vez`,
    groupFallback: `Cambiar los miembros o el destino alternativo de un grupo
      desborde del grupo, nadie contesta, salir del grupo`,
    callLabel: `Mostrar a qué grupo o número se llamó
      prefijo del nombre, timbre distintivo, tono de llamada`,
    rota: `Crear un turno de guardia
      guardias, retén, rotación, escalado, cambiar turno`,
    hours: `Dirigir las llamadas según el horario
      horario comercial, horario de oficina, fuera de horario, cerrado, fin de semana`,
    holidays: `Cerrar los días festivos
      festivo, feriado, cierre por vacaciones, Navidad`,
    nightMode: `Cerrar a mano con un modo nocturno
      modo noche, día noche, servicio nocturno, manualmente`,
    menu: `Crear un menú IVR
      operadora automática, menú de voz, recepcionista virtual, pulse 1`,
    dialByName: `Dejar que el llamante marque un nombre o una extensión
      marcación por nombre, marcación directa`,
    byCaller: `Dirigir las llamadas según quién llama
      enrutar por llamante, lista blanca`,
    flow: `Crear un flujo de llamada
      pasos, diagrama, reproducir locución`,
    audio: `Subir o grabar una locución
      saludo, mensaje de bienvenida, archivo de audio, texto a voz`,
    holdMusic: `Cambiar la música en espera
      música de espera`,
    language: `Cambiar el idioma de las locuciones
      voz, español, inglés`,
    block: `Bloquear a un llamante
      lista negra, lista de bloqueo, bloquear número, llamadas no deseadas`,

    forward: `Desviar llamadas
      desvío, desviar al móvil, ocupado, no contesta, no disponible`,
    followMe: `Hacer sonar también un móvil
      sígueme, timbre simultáneo`,
    fromMobile: `Llamar desde su móvil con el número de la empresa
      número de la oficina`,
    handover: `Pasar una llamada en curso al móvil
      continuar la llamada, cambiar de teléfono`,
    ringTime: `Cambiar cuánto tiempo suena un teléfono
      tiempo de timbre, número de tonos, segundos`,
    dnd: `Activar o desactivar «No molestar»
      ausente, calendario`,
    quietHours: `Definir horas de silencio
      aula, durante las clases, silencio nocturno`,
    callWaiting: `Activar o desactivar la llamada en espera
      segunda llamada`,
    speedDial: `Definir marcaciones rápidas
      marcación abreviada`,
    presence: `Ver quién está libre o hablando
      presencia, recepción, panel de operadora, ocupado`,
    transfer: `Transferir una llamada
      transferencia ciega, transferencia atendida, pasar llamada`,
    park: `Aparcar o recuperar una llamada
      aparcamiento, estacionar, parqueo`,
    pickup: `Capturar la llamada de un compañero
      captura, grupo de captura`,
    intercom: `Hacer una llamada de intercomunicador
      interfono, respuesta automática`,
    paging: `Crear un grupo de megafonía
      voceo, aviso general, altavoz, perifoneo`,
    bells: `Programar timbres
      timbre escolar, recreo, campana, aviso programado`,
    lockdown: `Emitir un mensaje de emergencia en todos los teléfonos
      confinamiento, evacuación, encierro`,
    conference: `Crear una conferencia
      sala de conferencias, multiconferencia, reunión`,
    codes: `Ver o cambiar los códigos de servicio
      códigos de función, asterisco`,
    wakeUp: `Programar una llamada
      despertador, recordatorio`,
    clickToCall: `Marcar con un clic en un número
      enlace telefónico`,
    callerId: `Definir el número mostrado
      identificador de llamada, número saliente`,
    withhold: `Ocultar su número
      número oculto, llamada anónima, número privado`,
    barring: `Restringir lo que puede marcar una extensión
      restricción de llamadas, bloquear internacionales, tarificación especial`,
    accountCodes: `Marcar una llamada con un código de cuenta
      código de proyecto, centro de costes`,
    dialRules: `Definir las reglas de marcación
      plan de marcación, prefijo de salida, ruta saliente`,

    voicemail: `Activar o desactivar el buzón de una extensión
      contestador, buzón de voz, correo de voz`,
    playVoicemail: `Escuchar el buzón de voz
      mensajes de voz`,
    voicemailMail: `Enviar el buzón de voz por correo
      mensajes por correo electrónico, adjunto`,
    voicemailGreeting: `Cambiar el saludo de un buzón
      mensaje de ausencia, vacaciones`,
    voicemailPin: `Definir el PIN del buzón de voz
      acceso remoto, clave del buzón`,
    sharedMailbox: `Crear un buzón compartido
      buzón de grupo, buzón general`,
    transcripts: `Transcribir mensajes y grabaciones
      transcripción, voz a texto`,
    receiveFax: `Recibir faxes
      fax a correo, fax virtual`,
    sendFax: `Enviar un fax
      mandar fax`,
    sms: `Enviar y leer SMS
      mensaje de texto`,

    queue: `Crear una cola
      cola de llamadas, centro de llamadas, distribución de llamadas, habilidades`,
    queueWait: `Cambiar lo que ocurre durante la espera en una cola
      desbordamiento, espera máxima, devolución de llamada, anunciar posición`,
    agents: `Conectar, desconectar o pausar agentes
      pausa, estado del agente, salir de la cola`,
    outcomes: `Definir los códigos de resultado o la encuesta de una cola
      tipificación, satisfacción, valoración`,
    whisper: `Escuchar, susurrar o intervenir
      susurro, escucha silenciosa, espiar, intrusión`,
    wallboard: `Mostrar las colas en un panel
      pantalla mural, tiempo real`,
    queueReports: `Analizar colas y agentes
      estadísticas, informe, nivel de servicio, abandonadas`,
    record: `Activar o desactivar la grabación
      grabar llamadas, grabar conversaciones`,
    recordings: `Reproducir o descargar grabaciones
      escuchar grabación, llamadas grabadas`,
    siprec: `Enviar las llamadas a su servidor de grabación
      grabador externo`,
    liveCalls: `Ver las llamadas en curso
      llamadas activas, en directo, colgar`,
    history: `Ver quién ha llamado
      historial de llamadas, llamadas recientes`,
    missed: `Ver las llamadas perdidas
      no atendidas, devolver llamada`,
    missedNotice: `Enviar un correo o un SMS tras una llamada perdida
      notificación, respuesta automática`,
    callNote: `Escribir una nota en una llamada
      comentario, anotar, observación`,
    contactHistory: `Ver las llamadas, SMS y notas de un contacto
      ficha de contacto, historial del cliente`,
    cdrs: `Buscar y exportar registros de llamadas
      detalle de llamadas, exportar historial`,
    usage: `Analizar llamadas, minutos y cargos
      consumo, tráfico, estadísticas, informe`,

    failedCall: `Averiguar por qué falló una llamada
      no puedo llamar, fallo, se corta`,
    testRoute: `Probar adónde iría una llamada
      prueba de rutas, no entran llamadas, no suena`,
    registration: `Averiguar por qué un teléfono no se registra
      registro fallido, sin conexión`,
    noAudio: `Averiguar por qué una llamada no tiene audio
      un solo sentido, no se oye, no se escucha, silencio`,
    quality: `Comprobar la calidad del audio
      entrecortado, mala, pérdida de paquetes`,
    undo: `Ver quién cambió un ajuste, y deshacerlo
      historial de cambios, revertir, deshacer`,
    restore: `Restaurar un elemento eliminado
      papelera, recuperar, por error`,
    personalData: `Exportar o borrar los datos de una persona
      RGPD, datos personales, derecho al olvido`,
    timeZone: `Definir la zona horaria o el dominio SIP
      hora incorrecta, huso horario`,
    limits: `Limitar el gasto y las llamadas simultáneas
      fraude, límite de crédito, canales`,

    buyNumber: `Comprar un número
      número nuevo, contratar número, número gratuito`,
    port: `Portar números de otro operador
      portabilidad, conservar número`,
    pay: `Recargar o pagar
      saldo, crédito, tarjeta, método de pago`,
    mandate: `Domiciliar los pagos
      adeudo directo, domiciliación, mandato, cuenta bancaria`,
    invoices: `Obtener una factura
      recibo, abono, facturación`,
    shop: `Cambiar de plan o pedir un teléfono
      tienda, complemento, suscripción`,
    crm: `Conectar un CRM
      ficha del llamante, CTI`,
    microsoft: `Conectar Microsoft Teams u Outlook
      calendario de Outlook`,
    sso: `Configurar el inicio de sesión único
      acceder con Google`,
    api: `Dar a un programa acceso a la API
      clave de API`,
    webhooks: `Enviar eventos a una URL
      notificación HTTP`,
    voiceAgent: `Conectar un agente de voz
      IA, asistente de voz`,
    certificates: `Obtener un certificado TLS
      dominio propio, renovar`,

    addCustomer: `Añadir un cliente
      nueva empresa, inquilino`,
    rates: `Definir o importar las tarifas de llamadas
      tabla de tarifas, precio por minuto, recargo`,
    plans: `Definir un plan
      paquete, minutos incluidos, bono, cuota mensual`,
    resale: `Definir los precios de un revendedor
      precios de reventa, distribuidor`,
    collect: `Crear una remesa
      adeudos directos, mandatos, recibo devuelto`,
    effect: `Ver el efecto de un cambio
      impacto, antes de guardar`,
    changeCustomers: `Cambiar muchos clientes a la vez
      cambio masivo, cambio en bloque`,
    raisePrices: `Subir todos los precios de las llamadas
      subida de precios, porcentaje`,
    specialPrice: `Dar un precio especial a un cliente
      tarifa especial, tarifa negociada, precio personalizado`,
    numberBlock: `Asignar un bloque de números
      rango de números, números consecutivos`,
    recurringRevenue: `Ver los ingresos recurrentes y las bajas
      MRR, churn, clientes perdidos`,
    margin: `Ver los ingresos y el margen
      beneficio, pérdida, ganancia`,
    brand: `Usar su propia marca
      marca blanca, logotipo`,
  },
};
