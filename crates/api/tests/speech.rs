//! Tests the speech settings, the access to transcripts, and prompt sets.

use crate::node::{Node, Reply};
use serde_json::{Value, json};
use tandem_state::IntegrationAction;
use tandem_state::config::{ConfigChange, Recording, VoicemailMessage};
use tandem_state::speech::{AudioKey, AudioKind, SpeechAction, Transcript};
use tandem_state::{Command, Party, Principal};

const SPEECH: &str = "/v1/tenants/acme/speech";
const MP3: &[u8] = include_bytes!("data/tone.mp3");
const GERMAN: &[u8] = include_bytes!("../../prompts/de.zip");

/// Nothing listens at the services' address, and this node runs no jobs.
async fn with_services() -> Node {
    let node = Node::with_tenants().await;
    let service =
        |name, restricted| json!({"name": name, "url": "http://127.0.0.1:1/v1", "restricted": restricted});
    node.apply(json!({"speech_services": [service("local", false), service("paid", true)]})).await;
    node
}

async fn upload(node: &Node, path: &str, file: &[u8]) -> Reply {
    let head = format!(
        "PUT /v1/prompt-sets/{path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\
         authorization: Bearer {}\r\ncontent-length: {}\r\n\r\n",
        node.operator,
        file.len()
    );
    node.raw(&[head.as_bytes(), file].concat()).await
}

async fn status(node: &Node, method: &str, path: &str, token: &str) -> u16 {
    node.request(method, path, token, None, &[]).await.status
}

async fn commit(node: &Node, command: Command) {
    let principal = Principal::Node(node.cluster.node_id());
    node.cluster.propose(principal, None, command).await.unwrap().outcome.unwrap();
}

#[tokio::test]
async fn a_tenant_opts_in_to_an_unrestricted_service_and_sees_its_error() {
    let node = with_services().await;
    let admin = node.tenant_token("acme").await;
    let shown = node.request("GET", SPEECH, &admin, None, &[]).await;
    assert_eq!((&shown.body["language"], &shown.body["speech"]["service"]), (&json!("en"), &json!("")));
    assert!(
        shown.text.contains("local") && !shown.text.contains("paid") && !shown.text.contains("127.0.0.1")
    );
    let (preview, text) = (format!("{SPEECH}/preview"), json!({"text": "Hello."}));
    assert!(node.send("POST", &preview, &admin, text.clone()).await.text.contains("select one first"));
    for invalid in [
        json!({"speech": {"service": "paid"}}),
        json!({"speech": {"voicemail": true}}),
        json!({"language": "ES"}),
    ] {
        assert_eq!(node.send("PUT", SPEECH, &admin, invalid).await.status, 422);
    }

    let wanted = json!({"language": "es", "speech": {"service": "local", "voicemail": true}});
    assert_eq!(node.send("PUT", SPEECH, &admin, wanted).await.status, 200);
    let failed = node.send("POST", &preview, &admin, text).await;
    assert!(failed.status == 409 && failed.text.contains("text-to-speech failed"), "{}", failed.text);
    assert_eq!(status(&node, "DELETE", "/v1/speech-services/local", &node.operator).await / 100, 4);

    let tenant =
        node.send("PUT", "/v1/tenants/acme", &node.operator, json!({"domain": "acme.example"})).await;
    assert_eq!((&tenant.body["language"], &tenant.body["speech"]["voicemail"]), (&json!("es"), &json!(true)));
    assert_eq!(node.send("PUT", SPEECH, &admin, json!({"speech": {}})).await.body["speech"]["service"], "");
    assert_eq!(status(&node, "DELETE", "/v1/speech-services/local", &node.operator).await, 204);
    node.stop().await;
}

#[tokio::test]
async fn a_transcript_has_the_access_rights_of_its_audio() {
    let node = with_services().await;
    let extensions =
        ["701", "702"].map(|number| json!({"number": number, "password": "correct-horse-battery"}));
    let speech = json!({"service": "local", "voicemail": true, "recordings": true});
    node.apply(json!({"tenants": [{"name": "acme", "speech": speech, "extensions": extensions}]})).await;
    let message = VoicemailMessage { id: "a".into(), extension: "701".into(), ..VoicemailMessage::default() };
    let parties = vec![Party { number: "701".into(), name: String::new() }];
    let recording = Recording { id: "a".into(), parties, ..Recording::default() };
    let changes = vec![ConfigChange::put("acme", message), ConfigChange::put("acme", recording)];
    commit(&node, Command::Configure { changes }).await;
    let mut tokens = vec![node.tenant_token("globex").await];
    for extension in ["702", "701"] {
        let user = json!({"tenant": "acme", "role": "user", "extension": extension});
        tokens.push(node.send("POST", "/v1/tokens", &node.operator, user).await.field("token"));
    }
    for (kind, list) in [(AudioKind::Voicemail, "messages"), (AudioKind::Recording, "recordings")] {
        let path = format!("/v1/tenants/acme/{list}/a/transcript");
        assert_eq!(status(&node, "GET", &path, &node.operator).await, 404);
        let file = node.cluster.store_file(br#"[{"text": "Call me."}]"#.to_vec()).await.ok();
        let key = AudioKey::new(node.tenant_id("acme"), kind, "a");
        let finish = SpeechAction::Finish(key, Transcript { file, ..Transcript::default() });
        commit(&node, IntegrationAction::Speech(finish).into()).await;
        for other in &tokens[..2] {
            assert_eq!(status(&node, "GET", &path, other).await, 404);
            assert_eq!(status(&node, "POST", &path, other).await / 100, 4);
        }
        assert_eq!(node.request("GET", &path, &tokens[2], None, &[]).await.body["text"], "Call me.");
        assert_eq!(node.request("POST", &path, &node.operator, None, &[]).await.body["status"], "done");
    }
    node.stop().await;
}

async fn source(node: &Node, language: &str, name: &str) -> Value {
    let set = node.get(&format!("/v1/prompt-sets/{language}")).await.body;
    set["prompts"].as_array().unwrap().iter().find(|one| one["name"] == name).unwrap()["source"].clone()
}

#[tokio::test]
async fn a_provider_uploads_prompts_for_a_new_language() {
    let node = Node::with_tenants().await;
    assert_eq!(
        [source(&node, "it", "goodbye").await, source(&node, "fr", "goodbye").await],
        ["missing", "shipped"]
    );
    for (path, file, cause) in
        [("it", MP3, "not a ZIP"), ("it/goodbye", GERMAN, "format"), ("it/ciao", MP3, "no prompt")]
    {
        let refused = upload(&node, path, file).await;
        assert!(refused.status / 100 == 4 && refused.text.contains(cause), "{}", refused.text);
    }

    let uploaded = upload(&node, "it", GERMAN).await;
    assert!(
        uploaded.body["ignored"].as_array().unwrap().contains(&json!("say-uhr.wav")),
        "{}",
        uploaded.text
    );
    assert_eq!(
        [source(&node, "it", "goodbye").await, source(&node, "it", "say-oh").await],
        ["uploaded", "missing"]
    );
    assert_eq!(upload(&node, "it/say-oh", MP3).await.status, 200);
    assert_eq!(source(&node, "it", "say-oh").await, "uploaded");
    assert_eq!(node.get("/v1/prompt-sets").await.column("language"), ["de", "en", "es", "fr", "it"]);

    assert_eq!(status(&node, "DELETE", "/v1/prompt-sets/it", &node.tenant_token("acme").await).await, 403);
    assert_eq!(status(&node, "DELETE", "/v1/prompt-sets/it", &node.operator).await, 204);
    assert_eq!(node.get("/v1/prompt-sets").await.column("language"), ["de", "en", "es", "fr"]);
    node.stop().await;
}
