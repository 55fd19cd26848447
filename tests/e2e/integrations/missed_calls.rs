//! The e-mail about a missed call and the text to its caller, through a real SMTP server and an SMSC.

use serde_json::json;

use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::{Account, Demo};
use crate::support::eventually;
use crate::support::mails::{MailServer, header};
use crate::support::phone::Phone;
use crate::support::sms::{DID, PATIENCE, Smsc, Texter};

const MOBILE: &str = "+447700900101";
const STOPPED: &str = "+447700900102";
const SERVED: &str = "+447700900103";
const LANDLINE: &str = "+441632960111";
const ABROAD: &str = "+4915112345678";

#[test]
fn each_missed_call_is_mailed_and_only_a_domestic_mobile_gets_one_text() {
    let demo = Demo::start();
    let (smsc, texter, mail) = (Smsc::start(&demo, false), Texter(&demo, 2), MailServer::start("missed"));
    texter.create();
    let notices = json!({"emails": ["office@texter.example"], "text": "Sorry that we missed you."});
    let mut pstn = add_carrier(
        &demo,
        json!({
            "sms_gateways": [smsc.gateway],
            "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", mail.port), "from": "pbx@provider.example"}],
            "tenants": [{"name": "texter", "numbers": [{"number": DID, "missed_calls": notices}]}],
        }),
    );
    smsc.await_count("binds", 1);
    demo.await_applied();
    assert_eq!(smsc.deliver(STOPPED, json!({"short_message": "STOP"})), 0);
    texter.await_received(STOPPED, &["STOP"]);
    let confirmations = smsc.submissions(STOPPED).len();

    let uri = format!("sip:{DID}@127.0.0.1");
    let mut out = pstn.call_as(LANDLINE, &uri);
    pstn.expect(&mut out, 480);
    let (domain, password) = ("texter.example".to_owned(), "texter-password".to_owned());
    let user = Account { domain, password, tenant: "texter".into(), ..demo.account_of("acme", "101") };
    let mut desk = Phone::registered(&demo, &user, 1);
    let mut out = pstn.call_as(SERVED, &uri);
    let inc = answer_next_call(&mut desk);
    pstn.expect(&mut out, 200);
    pstn.hang_up(&mut out);
    desk.await_bye(&inc);
    for caller in [STOPPED, ABROAD, MOBILE, MOBILE] {
        let mut out = pstn.call_as(caller, &uri);
        let mut inc = desk.ring_incoming();
        desk.answer(&mut inc, 486, "Busy Here");
        pstn.expect(&mut out, 486);
    }

    let mails = eventually(PATIENCE, "five e-mails", || Some(mail.mails()).filter(|all| all.len() >= 5));
    let mut subjects = Vec::from_iter(mails.iter().map(|one| header(one, "Subject")));
    subjects.sort_unstable();
    assert_eq!(
        subjects,
        [LANDLINE, MOBILE, MOBILE, STOPPED, ABROAD].map(|from| format!("Missed call from {from}"))
    );
    eventually(PATIENCE, "the text", || smsc.submissions(MOBILE).pop());
    eventually(PATIENCE, "no task is left", || demo.items(1, "/v1/tasks").is_empty().then_some(()));
    let texts = [MOBILE, STOPPED, SERVED, LANDLINE, ABROAD].map(|to| smsc.submissions(to).len());
    assert_eq!(texts, [1, confirmations, 0, 0, 0]);
}
