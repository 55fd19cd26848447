use serde_json::{Value, json};

use crate::asterisk::tests::assert_report;
use crate::folder::Outcome::{Approximated, Exact, NotTaken};
use crate::{Conversion, System, testing};

const TRUNKS: &str = "[telco]\ntype=peer\nhost=192.0.2.1\ncontext=in\n";
const MAILBOXES: &str =
    "[default]\n201 => 2580,Ann\n202 => 2580,Bob\n290 => 2580,Office\n[branch]\n290 => 1470,Cleo\n";
const AUDIO: &str = "Any bytes are audio in a file that has no header, as this one.";

/// Each phone is its name, and further settings after a space. Its context is `staff` unless they say otherwise.
fn office(phones: &[&str], dialplan: &str) -> Conversion {
    let friend = |phone: &&str| {
        let (name, more) = phone.split_once(' ').unwrap_or((phone, ""));
        format!("[{name}]\ntype=friend\nhost=dynamic\nsecret=plum-kettle-47\ncontext=staff\n{more}\n")
    };
    let sip = phones.iter().map(friend).collect::<String>() + TRUNKS;
    let files = [
        ("sip.conf", sip.as_str()),
        ("extensions.conf", dialplan),
        ("voicemail.conf", MAILBOXES),
        ("queues.conf", "[support]\nmember => SIP/201\n"),
        ("sounds/en/menu.ulaw", AUDIO),
    ];
    testing::convert(System::Asterisk, &files)
}

/// The step that follows an outcome of a flow's first step.
fn next<'a>(all: &'a Conversion, flow: &Value, outcome: &str) -> &'a Value {
    let flow = all.resource("flows", flow.as_str().unwrap());
    &flow["steps"][flow["steps"][flow["start"].as_str().unwrap()]["then"][outcome].as_str().unwrap()]
}

fn rules(all: &Conversion) -> Vec<String> {
    let rules = all.tenant(0)["outbound_rules"].as_array().into_iter().flatten();
    rules
        .map(|one| format!("{} -{} {}", one["match"], one["strip"], one["prepend"]).replace('"', ""))
        .collect()
}

fn warns(all: &Conversion, text: &str) -> bool {
    all.manifest.warnings.iter().any(|warning| warning.contains(text))
}

#[test]
fn a_did_leads_through_hours_and_an_ivr_to_a_group_and_a_queue() {
    let all = office(
        &["201", "202"],
        "[globals]\nSALES=SIP/201&SIP/202
        [in]\nexten => 02079460100,1,GotoIfTime(09:00-16:59,mon-fri,*,*?menu,s,1)\nsame => n,VoiceMail(290@default,u)
        [menu]\nexten => s,1,Answer()\nsame => n(again),Background(menu)\nsame => n,WaitExten(4)
        exten => 1,1,Goto(staff,600,1)\nexten => 2,1,Queue(support,t,,,90)\nsame => n,VoiceMail(290)
        exten => t,1,Goto(s,again)\ninclude => phones
        [phones]\nexten => _2XX,1,Dial(SIP/${EXTEN},20)
        [staff]\ninclude => phones\nexten => 600,1,Dial(${SALES},15)\nsame => n,VoiceMail(290)
        exten => 0,1,Goto(201,1)",
    );
    let hours = &all.resource("numbers", "+442079460100")["to"]["flow"];
    assert_eq!(next(&all, hours, "closed"), &json!({"voicemail": {"of": "290"}}));
    let menu = &next(&all, hours, "open")["transfer"]["flow"];
    let expected = json!({"prompt": "menu", "direct_dial": true, "timeout": "4s", "tries": 1});
    assert_eq!(next(&all, menu, "timeout")["menu"], expected);
    assert_eq!(next(&all, menu, "1"), &json!({"dial": {"ring_group": "group-600"}}));
    assert_eq!(next(&all, menu, "2"), &json!({"transfer": {"flow": "queue-support"}}));
    assert_eq!(all.resource("queues", "queue-support")["longest_wait"], "90s");
    let group = all.resource("ring_groups", "group-600");
    assert_eq!(
        [&group["members"][1]["to"], &group["ring"], &group["overflow"]["mailbox"]],
        ["202", "15s", "290"]
    );
    assert_eq!(all.resource("numbers", "0")["to"], json!({"extension": "201"}));
    assert!(all.resource("extensions", "201")["forward"].is_null());
    assert_report(&all, &[("600@staff (extensions.conf:", Exact, ""), ("_2XX@phones", Exact, "")]);
}

#[test]
fn a_macro_and_a_subroutine_give_named_phones_their_numbers_and_forwards() {
    let all = office(
        &["ann", "bob"],
        "[globals]\nBOB=SIP/bob
        [macro-user]\nexten => s,1,Dial(${ARG1},12)\nsame => n,Goto(s-${DIALSTATUS},1)
        exten => s-BUSY,1,Busy()\nexten => _s-.,1,VoiceMail(${MACRO_EXTEN})
        [user]\nexten => s,1,Set(LOCAL(who)=${ARG1})\nsame => n,Dial(${who},30)
        same => n,GotoIf($[\"${DIALSTATUS}\" = \"BUSY\"]?busy)\nsame => n,Return()\nsame => n(busy),VoiceMail(290)
        [staff]\nexten => 201,1,Macro(user,SIP/ann)\nexten => 23,1,Gosub(user,s,1(${BOB}))\nsame => n,Hangup()",
    );
    let forward = json!({"no_answer": "voicemail", "unreachable": "voicemail", "after": "12s"});
    assert_eq!(all.resource("extensions", "201")["forward"], forward);
    assert_eq!(all.resource("extensions", "23")["forward"], json!({"busy": "290"}));
}

#[test]
fn a_phone_has_the_number_that_its_colleagues_dial() {
    let all = office(
        &["5001 callerid=Sales <201>", "front callerid=Front <202>", "spare callerid=<203>", "a", "b"],
        "[in]\nexten => 0100,1,Dial(SIP/front)
        [staff]\nexten => 201,hint,SIP/5001\nexten => 201,1,Dial(SIP/5001)\nexten => 202,1,Dial(SIP/front)
        exten => 204,hint,SIP/a&SIP/b\nexten => 204,1,Dial(${HINT})",
    );
    let login = |number| &all.resource("extensions", number)["logins"][0]["username"];
    assert_eq!(["201", "202", "203", "204"].map(login), ["5001", "front", "spare", "a"]);
    assert_report(
        &all,
        &[
            ("[front]", Exact, ""),
            ("[spare]", Approximated, "from its caller ID"),
            ("[b]", Approximated, "shares the extension 204"),
            ("0100@in", NotTaken, "route it to 202"),
        ],
    );
}

#[test]
fn outbound_patterns_become_rules_in_the_order_in_which_asterisk_tries_them() {
    let all = office(
        &["201"],
        "[staff]\nexten => _9X.,1,Goto(out,${EXTEN:1},1)\nexten => 999,1,Dial(SIP/telco/999)
        [out]\nexten => _0X.,1,Set(CALLERID(num)=02079460100)\nsame => n,Dial(SIP/+44${EXTEN:1}@telco)
        exten => _00X.,1,Set(CALLERID(num)=02079460100)\nsame => n,Dial(SIP/telco/+${EXTEN:2},60,T)",
    );
    assert_eq!(rules(&all), ["999 -0 ", "900X. -3 +", "90X. -2 +44"]);
    assert_eq!(all.trunks[0]["emergency_preferred"], true);
    assert_eq!(all.resource("extensions", "201")["caller_id"], "+442079460100");
}

#[test]
fn a_phone_gets_no_calls_that_its_context_lacks() {
    let all = office(
        &[
            "201",
            "202 context=national",
            "203 context=landlines",
            "204 context=lobby",
            "205 context=pin",
            "206",
        ],
        "[lobby]\nexten => _2XX,1,Dial(SIP/${EXTEN})
        [landlines]\ninclude => national\nexten => _07X.,1,Congestion()
        [national]\ninclude => lobby\nexten => _0Z.,1,Dial(SIP/telco/${EXTEN})
        [pin]\ninclude => lobby\nexten => _0X.,1,Authenticate(86420)\nsame => n,Dial(SIP/telco/${EXTEN})
        [staff]\ninclude => national\nexten => _00X.,1,Dial(SIP/telco/${EXTEN})\nexten => _00X./206,1,Hangup()
        exten => 500,1,Dial(SIP/201&SIP/202)",
    );
    let allow = |number| all.resource("extensions", number)["allow"].clone();
    assert_eq!(["201", "202", "204", "205"].map(allow), [Value::Null, Value::Null, json!([]), json!([])]);
    let barring = |number| all.resource("extensions", number)["call_barring"].clone();
    assert_eq!(barring("201"), Value::Null);
    assert_eq!(barring("202"), json!(["deny 500", "permit +44Z.", "deny +."]));
    assert_eq!(barring("203"), json!(["deny 500", "deny +447X.", "permit +44Z.", "deny +."]));
    assert_eq!(barring("204"), json!(["deny 500"]));
    assert_eq!(barring("206"), json!(["permit +44Z.", "deny +."]));
    assert_report(
        &all,
        &[("_0X.@pin", NotTaken, "Authenticate"), ("_07X.@landlines", NotTaken, "call_barring")],
    );
    assert!(!serde_json::to_string(&all.manifest.objects).unwrap().contains("86420"));
}

#[test]
fn each_exten_that_is_not_translated_is_listed_with_its_line() {
    let all = office(
        &["201"],
        "[staff]\nexten => 201,1,Dial(SIP/201,10)\nsame => n,AGI(missed.py)\nexten => 700,1,DISA(1234)
        exten => 701,1,GotoIf(${DB(night/on)}?201,1)\nexten => 702,1,Goto(702,1)
        exten => 703,1,GotoIf($[${NIGHT} = 1]?201,1:201,1)\nexten => 704,1,Set(GLOBAL(NIGHT)=1)
        [unused]\nexten => 800,1,Dial(SIP/201)\n[in]\nexten => _X.,1,Dial(SIP/201,10)\n[globals]\nNIGHT=0",
    );
    assert_report(
        &all,
        &[
            ("201@staff (extensions.conf:2)", Approximated, "AGI at extensions.conf:3"),
            ("700@staff (extensions.conf:4)", NotTaken, "DISA"),
            ("701@staff (extensions.conf:5)", NotTaken, "DB"),
            ("702@staff (extensions.conf:6)", NotTaken, "loop"),
            ("703@staff (extensions.conf:7)", NotTaken, "NIGHT"),
            ("800@unused (extensions.conf:10)", NotTaken, "No translated call"),
            ("_X.@in (extensions.conf:12)", NotTaken, "Add each DID"),
        ],
    );
    assert!(warns(&all, "extens are not translated") && warns(&all, "no DID"), "{:?}", all.manifest.warnings);
}

#[test]
fn an_include_with_times_and_a_range_of_dids_are_followed() {
    let all = office(
        &["201", "202"],
        "[staff]\nexten => _2XX,1,Dial(SIP/${EXTEN})
        [in]\nexten => _020794602XX,1,Goto(staff,${EXTEN:-3},1)\ninclude => day,09:00-16:59,mon-fri,*,*
        include => night
        [day]\nexten => 02079460100,1,Dial(SIP/201)\n[night]\nexten => 02079460100,1,VoiceMail(290)",
    );
    assert_eq!(all.resource("numbers", "+442079460202")["to"], json!({"extension": "202"}));
    assert_eq!(all.tenant(0)["numbers"].as_array().unwrap().len(), 3);
    let hours = &all.resource("numbers", "+442079460100")["to"]["flow"];
    assert_eq!(next(&all, hours, "open"), &json!({"dial": {"to": ["201"]}}));
    assert_eq!(next(&all, hours, "closed"), &json!({"voicemail": {"of": "290"}}));
}

#[test]
fn users_conf_gives_phones_mailboxes_and_their_extens() {
    let users = "[general]\nhassip=yes\ncontext=default\n[6001]\nfullname=Ann Lee\nsecret=plum-kettle-47
        hasvoicemail=yes\nvmsecret=2580\nemail=ann@example.com\n[6002]\nsecret=plum-kettle-48\nalternateexten=0
        [6003]\nhassip=no\nhasiax=yes";
    let all =
        testing::convert(System::Asterisk, &[("users.conf", users), ("extensions.conf", "[default]\n")]);
    let ann = all.resource("extensions", "6001");
    assert_eq!([&ann["name"], &ann["pin"], &ann["logins"][0]["username"]], ["Ann Lee", "2580", "6001"]);
    assert!(all.tenant(0)["numbers"][0].is_null(), "Asterisk 16 ignores `alternateexten`");
    assert_report(&all, &[("[6003]", NotTaken, "only SIP")]);
}

#[test]
fn a_dialplan_cannot_multiply_its_branches_without_limit() {
    let branches = "same => n,GotoIfTime(9:00-10:00,*,*,*?)\nsame => n,Playback(menu)\n".repeat(200);
    let all = office(&["201"], &format!("[staff]\nexten => _5XX,1,NoOp()\n{branches}"));
    assert_report(&all, &[("_5XX@staff", NotTaken, "too many steps")]);
}

#[test]
fn no_internal_number_hides_an_emergency_number() {
    let all = office(
        &["201", "202 context=lobby"],
        "[staff]\nexten => 999,1,Dial(SIP/telco/999)\nexten => 112,1,Dial(SIP/telco/112&SIP/201)
        [lobby]\nexten => 999,1,Playback(menu)",
    );
    assert!(all.tenant(0)["numbers"].is_null(), "{}", all.yaml());
    assert_report(&all, &[("999@lobby", NotTaken, "emergency"), ("112@staff", NotTaken, "emergency")]);
}

#[test]
fn phones_may_overflow_to_each_other() {
    let all = office(
        &["201", "202"],
        "[staff]\nexten => 201,1,Dial(SIP/201,9)\nsame => n,Dial(SIP/202,9)
        exten => 202,1,Dial(SIP/202,9)\nsame => n,Dial(SIP/201,9)\n[in]\nexten => 02079460100,1,Dial(SIP/201,9)",
    );
    assert_eq!(all.resource("numbers", "+442079460100")["to"], json!({"ring_group": "group-02079460100"}));
    assert_eq!(all.resource("ring_groups", "group-201")["members"][0]["to"], "202");
}

#[test]
fn a_phone_keeps_the_number_whose_exten_is_not_translated() {
    let all = office(&["201"], "[staff]\nexten => 201,1,AGI(user.py)\nexten => 500,1,Dial(SIP/201)");
    assert_eq!(all.resource("extensions", "201")["logins"][0]["username"], "201");
}

#[test]
fn a_global_variable_that_a_phone_overrides_opens_no_route() {
    let all = office(
        &["201 setvar=MAY=0"],
        "[globals]\nMAY=1\n[staff]\nexten => _0X.,1,ExecIf(${MAY}?Dial(SIP/telco/${EXTEN}))",
    );
    assert_eq!(all.resource("extensions", "201")["allow"], json!([]));
}

#[test]
fn a_test_for_a_busy_phone_is_followed_for_an_idle_one_and_reported() {
    let all = office(
        &["201"],
        "[in]\nexten => 02079460100,1,GotoIf($[${DEVICE_STATE(SIP/201)} = BUSY]?9)\nsame => n,Dial(SIP/201)",
    );
    assert_report(&all, &[("02079460100@in", Approximated, "not idle")]);
}

#[test]
fn an_exten_behind_an_outside_line_has_its_own_reason() {
    let all = office(
        &["201"],
        "[staff]\nexten => _9X.,1,Goto(out,${EXTEN:1},1)
        [out]\nexten => _0Z.,1,Dial(SIP/telco/${EXTEN})\nexten => _00X.,1,Authenticate(1)",
    );
    assert_report(&all, &[("_00X.@out", NotTaken, "Authenticate")]);
}

#[test]
fn a_queue_that_refuses_callers_without_agents_is_not_exact() {
    let queues = "[support]\njoinempty=strict\n";
    let all = testing::convert(System::Asterisk, &[("sip.conf", TRUNKS), ("queues.conf", queues)]);
    assert_report(&all, &[("[support]", Approximated, "joinempty")]);
}

#[test]
fn a_step_of_which_a_part_is_dropped_is_not_exact() {
    for (steps, result, note) in [
        ("Wait(2)\nsame => n,Dial(SIP/201&SIP/202)", Exact, ""),
        ("Wait(15)\nsame => n,Dial(SIP/201&SIP/202)", Approximated, "The pause"),
        ("Wait(${DELAY})\nsame => n,Dial(SIP/201&SIP/202)", Approximated, "The pause"),
        ("Dial(SIP/201&SIP/202,9)\nsame => n,VoiceMail(u290@default)", Exact, ""),
        ("VoiceMail(290@branch,u)", NotTaken, "another voicemail context"),
        ("VoiceMailMain(290@branch)", NotTaken, "another voicemail context"),
        ("Dial(${Desk})", NotTaken, "only in case"),
        ("Dial(${sales})", NotTaken, "only in case"),
        ("Set(to=SIP/201)\nsame => n,Set(TO=SIP/202)\nsame => n,Dial(${to})", NotTaken, "only in case"),
        ("Dial(${SALES})", Exact, ""),
    ] {
        let globals = "[globals]\nDesk=SIP/201\nDESK=SIP/202\nSALES=SIP/201&SIP/202";
        let all = office(&["201", "202"], &format!("{globals}\n[staff]\nexten => 600,1,{steps}"));
        assert_report(&all, &[("600@staff", result, note)]);
    }
}
