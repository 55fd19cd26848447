use super::*;

fn message(start: &str, to_tag: &str) -> Message {
    let text = format!(
        "{start}\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK1\r\nFrom: <sip:a@x>;tag=1\r\nTo: <sip:b@x>{to_tag}\r\n\
         Call-ID: 1\r\nCSeq: 1 INVITE\r\nContact: <sip:a@192.0.2.1>\r\n\r\n"
    );
    Message::parse(text.into()).unwrap()
}

fn progress(dialog: &LegDialog) -> u8 {
    match dialog.stage {
        Stage::New => 0,
        Stage::Invited { .. } | Stage::Inviting { cancel: None, .. } => 1,
        Stage::Confirmed => 2,
        Stage::Inviting { .. } => 3,
        Stage::Cancelling { .. } | Stage::ByeAfterAck { .. } => 4,
        Stage::Over => 5,
    }
}

/// Tries each order of `depth` transitions.
fn explore(before: &LegDialog, invite: &OwnInvite, answer: &Message, depth: u64) {
    let transitions: [&dyn Fn(&mut LegDialog); 10] = [
        &|dialog| _ = dialog.begin_inviting(),
        &|dialog| _ = dialog.on_provisional(),
        &|dialog| _ = dialog.cancel(invite, Cause::Cancelled),
        &|dialog| _ = dialog.confirm(ClusterTime(depth), invite, answer),
        &|dialog| dialog.accept(ClusterTime(depth)),
        &|dialog| dialog.defer_bye(Cause::NormalClearing),
        &|dialog| dialog.end(None),
        &|dialog| dialog.present(LegId(1), "", "sip:c@x", Some("sip:d@x")),
        &|dialog| dialog.present_verstat("No-TN-Validation"),
        &|dialog| dialog.use_epoch(CallEpoch(depth)),
    ];
    for transition in transitions.iter().filter(|_| depth > 0) {
        let mut after = before.clone();
        transition(&mut after);
        let fixed = |dialog: &LegDialog| (dialog.answered, dialog.local.clone(), dialog.remote.clone());
        assert!(progress(&after) >= progress(before), "{before:?} {after:?}");
        assert!(before.answered.is_none() || fixed(&after) == fixed(before), "{before:?} {after:?}");
        assert!(after.local_cseq >= before.local_cseq);
        explore(&after, invite, answer, depth - 1);
    }
}

#[test]
fn no_order_of_transitions_revives_a_leg_or_changes_its_answer() {
    let (invite, answer) = (message("INVITE sip:b@x SIP/2.0", ""), message("SIP/2.0 200 OK", ";tag=2"));
    let (sip, mut own) = (Dialog::uas(&invite, "2").unwrap(), OwnInvite::default());
    own.begin(
        crate::Now { steady_ms: 0, cluster: ClusterTime(0), steps_ms: 0, stalled_ms: 0 },
        invite.clone(),
    );
    for stage in [Stage::New, Stage::Invited { key: ServerKey::of(&invite), invite }] {
        explore(&LegDialog::new(sip.clone(), stage), &own, &answer, 4);
    }
}
