//! Text-to-speech in a call flow, and the transcript of a voicemail. The server is a stand-in; `speech_faults` has
//! real models.

use serde_json::json;

use crate::support::baresip::Baresip;
use crate::support::demo::Demo;
use crate::support::disk_search::files_with;
use crate::support::mails::MailServer;
use crate::support::speech::{SpeechServer, await_mail_text, await_transcript, hang_up_after};
use crate::support::{SOON, eventually, web};

const CODE: &str = "90817263";

#[test]
fn a_flow_speaks_without_storing_variables_and_the_voicemail_arrives_as_text() {
    let (demo, server, mails) =
        (Demo::start(), SpeechServer::with_tones("speech"), MailServer::start("speech-mails"));
    let (desk, a) = (demo.account(), demo.account());
    let (bank, _requests) =
        web::serve(|_| (200, json!({"outcome": "ok", "values": {"code": CODE}}).to_string()));
    demo.apply(&json!({"inner_networks": [{"network": "127.0.0.0/8"}]}));
    server.serve(
        &demo,
        (&desk, &mails),
        &json!({
            "start": {"say": {"speak": "Good morning."}, "then": {"done": "ask"}},
            "ask": {"http": {"url": format!("http://{bank}/"), "returns": ["code"], "timeout": "10s"},
                "then": {"ok": "read"}},
            "read": {"say": {"speak": "Your code is {code}."}, "then": {"done": "box"}},
            "box": {"voicemail": {"of": desk.number, "greeting": "beep"}},
        }),
    );

    let caller = Baresip::start(&a, demo.host(), demo.sip(1), 500.0);
    demo.await_registrations(1, &a, 1);
    caller.command("dial", &format!("sip:600@{}", a.domain));
    let heard = eventually(SOON * 3, "both texts and the beep", || {
        let heard = caller.received_audio()?;
        let part =
            |chunk: &[i16]| crate::support::tone::Recording { rate: heard.rate, samples: chunk.to_vec() };
        let has =
            |hertz: f64| heard.samples.chunks_exact(1_000).any(|chunk| part(chunk).energy_share(hertz) > 0.8);
        (has(900.0) && has(1_700.0) && has(1_000.0)).then(|| heard.seconds())
    });
    hang_up_after(&caller, heard + 4.0);

    let message = await_transcript(&demo, 2, "messages", "done");
    assert_eq!(message["transcript"]["text"], "A tone of 500 hertz.");
    let mail = await_mail_text(&mails);
    assert!(mail.contains("Automatic transcript:") && mail.contains("A tone of 500 hertz."), "{mail}");

    let inputs: Vec<_> = server.requests("speech").iter().map(|request| request["input"].clone()).collect();
    assert_eq!(inputs, [json!("Good morning."), json!(format!("Your code is {CODE}."))]);
    let objects = demo.items(2, "/v1/tenants/acme/objects");
    let texts: Vec<_> = objects.iter().map(|object| &object["text"]).filter(|text| *text != "").collect();
    assert_eq!(texts, ["Good morning."]);
    let holders = files_with(&demo.dir, &["Good morning."]);
    assert!(holders.iter().any(|file| file.contains("/raft/")), "the search covers the Raft log");
    assert_eq!(files_with(&demo.dir, &[CODE]), Vec::<String>::new());
}
