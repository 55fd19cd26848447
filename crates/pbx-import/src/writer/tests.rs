use std::os::unix::fs::PermissionsExt;

use jiff::civil::date;
use serde_json::json;

use crate::folder::{Folder, Manifest, Outcome};
use crate::model::*;
use crate::report::Report;
use crate::{Conversion, Options, System, Tree};

/// Writes the British tenant `acme` with the extensions 101 and 102, and with what `fill` adds.
fn written(fill: impl FnOnce(&mut Pbx, &Report)) -> Conversion {
    let (report, mut conversion) = (Report::default(), Conversion::new(System::Asterisk, None));
    let mut pbx = Pbx {
        extensions: ["101", "102"].map(|number| extension(&report, number, number)).into(),
        ..Pbx::default()
    };
    fill(&mut pbx, &report);
    super::write(
        &mut [pbx],
        &Tree::default(),
        &report,
        &crate::testing::options(System::Asterisk),
        &mut conversion,
    )
    .unwrap();
    conversion.manifest.objects = report.objects(None);
    conversion
}

fn extension(report: &Report, number: &str, username: &str) -> Extension {
    let logins =
        vec![Login { username: username.into(), password: "plum-kettle-47".into(), ..Login::default() }];
    Extension { item: report.add("extension", number), number: number.into(), logins, ..Extension::default() }
}

fn route(report: &Report, id: &str, action: Action) -> Route {
    Route { item: report.add("route", id), id: id.into(), name: id.into(), numbers: Vec::new(), action }
}

#[test]
fn a_refused_field_entry_or_object_costs_only_itself() {
    let all = written(|pbx, report| {
        pbx.extensions.push(extension(report, "reception", "reception"));
        let emails = ["ann@acme.example", "no address", "desk@acme.example"].map(String::from).into();
        pbx.mailboxes.push(Mailbox {
            item: report.add("mailbox", "box"),
            number: "101".into(),
            pin: "1".into(),
            emails,
            ..Mailbox::default()
        });
        let blocked = |caller: &str| Blocked {
            item: report.add("blocked", caller),
            caller: caller.into(),
            ..Blocked::default()
        };
        pbx.blocklist = ["07700 900666", "spam", "anonymous"].map(blocked).into();
    });
    let ann = all.resource("extensions", "101");
    assert_eq!((&ann["email"], ann.get("pin")), (&json!("ann@acme.example"), None));
    assert_eq!(all.tenant(0)["blocklist"], json!(["+447700900666", "anonymous"]));
    let results = ["101", "reception", "box", "07700", "spam"].map(|source| all.object(source).result);
    use Outcome::*;
    assert_eq!(results, [Exact, NotTaken, Approximated, Exact, NotTaken]);
}

#[test]
fn a_login_that_two_extensions_have_is_named() {
    let all = written(|pbx, report| {
        pbx.extensions.extend(["103", "104"].map(|number| extension(report, number, "desk")))
    });
    assert_eq!(all.resource("extensions", "103")["logins"][0]["username"], "desk");
    assert_eq!(
        (all.object("104").result, &all.manifest.tenants[0].without_login),
        (Outcome::Approximated, &vec!["104".into()])
    );
    let named =
        |warning: &String| warning.contains("login desk at acme.example") && warning.contains("acme/103");
    assert!(all.manifest.warnings.iter().any(named), "{:?}", all.manifest.warnings);
}

#[test]
fn routes_may_form_circles_and_lead_nowhere() {
    let all = written(|pbx, report| {
        let group =
            |to: &str| Action::Group(Group { overflow: Target::Route(to.into()), ..Group::default() });
        let menu = Menu {
            choices: vec![
                ("1".into(), Target::Route("a".into())),
                ("2".into(), Target::Route("gone".into())),
            ],
            ..Menu::default()
        };
        let spin = Hours {
            cases: vec![(vec![Period::default()], Target::None)],
            otherwise: Target::Route("spin".into()),
        };
        let actions =
            [("a", group("B")), ("B", group("b")), ("b", Action::Menu(menu)), ("spin", Action::Hours(spin))];
        pbx.routes = actions.map(|(id, action)| route(report, id, action)).into();
    });
    assert_eq!(all.resource("ring_groups", "a")["overflow"], json!({"ring_group": "b"}));
    let menu = all.resource("ring_groups", "b")["overflow"]["flow"].as_str().unwrap();
    assert_eq!(all.resource("flows", menu)["steps"]["start"]["then"]["2"], "hangup");
    assert!(all.object("b").note.as_deref().unwrap().contains("`gone` does not exist"));
    let start = all.resource("flows", "spin")["start"].as_str().unwrap();
    assert_eq!((start, all.object("spin").result), ("hangup", Outcome::NotTaken));
}

#[test]
fn a_range_of_times_becomes_its_first_day_its_whole_days_and_its_last_day() {
    let all = written(|pbx, report| {
        let between = Some((date(2027, 12, 24).at(13, 0, 0, 0), date(2028, 1, 2).at(8, 0, 0, 0)));
        let night = Period { weekdays: vec![5, 6, 1], minutes: Some((1_320, 360)), ..Period::default() };
        let cases = [Period { between, ..Period::default() }, night]
            .map(|one| (vec![one], Target::Number("101".into())));
        pbx.routes.push(route(
            report,
            "h",
            Action::Hours(Hours { cases: cases.into(), otherwise: Target::None }),
        ));
    });
    let steps = &all.resource("flows", "h")["steps"];
    let parts = [1, 2, 3].map(|nth| {
        let days = &all.resource("holiday_lists", &format!("h-1-{nth}"))["days"][0];
        json!([days["date"], days["until"], steps[format!("hours-1-{nth}")]["schedule"]["open"][0]])
    });
    let expected = [
        json!(["2027-12-25", "2028-01-01", null]),
        json!(["2028-01-02", null, "Mon-Sun 00:00-08:00"]),
        json!(["2027-12-24", null, "Mon-Sun 13:00-24:00"]),
    ];
    assert_eq!(parts, expected);
    let nights = ["Mon 00:00-06:00", "Fri-Sat 00:00-06:00", "Mon 22:00-24:00", "Fri-Sat 22:00-24:00"];
    assert_eq!(steps["hours-2-1"]["schedule"]["open"], json!(nights));
}

#[test]
fn a_trunk_gets_the_format_of_the_digits_that_its_rules_send() {
    for (pattern, strip, prepend, format, written_prepend) in [
        ("0X.", 0, "", "national", ""),
        ("0Z.", 1, "44", "digits", "+44"),
        ("00X.", 2, "+", "e164", "+"),
        ("00X.", 2, "", "digits", "+"),
        ("9X.", 1, "", "national", ""),
    ] {
        let all = written(|pbx, _| {
            pbx.trunks.push(Trunk { id: "a".into(), host: "192.0.2.1".into(), ..Trunk::default() });
            let (pattern, prepend, trunks) = (pattern.into(), prepend.into(), vec!["a".into()]);
            pbx.dial_rules.push(DialRule { pattern, strip, prepend, trunks, ..DialRule::default() });
        });
        assert_eq!(
            (&all.trunks[0]["called_format"], &all.tenant(0)["outbound_rules"][0]["prepend"]),
            (&json!(format), &json!(written_prepend))
        );
    }
}

#[test]
fn a_trunk_without_dids_can_share_its_carrier() {
    let all = written(|pbx, _| {
        pbx.trunks.push(Trunk { id: "a".into(), host: "192.0.2.1:5080".into(), ..Trunk::default() })
    });
    assert_eq!(
        (&all.trunks[0]["from"], &all.trunks[0]["domain"]),
        (&json!(["192.0.2.1"]), &json!("192.0.2.1"))
    );
}

#[test]
fn a_further_emergency_number_joins_those_of_the_country() {
    let all = written(|pbx, _| {
        pbx.dial_rules.push(DialRule {
            pattern: "92222".into(),
            strip: 1,
            emergency: true,
            ..DialRule::default()
        })
    });
    assert_eq!(all.tenant(0)["dial_rules"]["emergency"], json!(["999", "112", "2222"]));
}

#[test]
fn gsm_frames_are_repacked_with_their_low_bit_first() {
    // The first field of each frame is 1, and the last field of the second is 6.
    let mut frames = [0; 66];
    (frames[0], frames[1], frames[33], frames[34], frames[65]) = (0xd0, 0x40, 0xd0, 0x40, 6);
    let mut block = [0; 65];
    (block[0], block[32], block[64]) = (1, 0x10, 0xc0);
    let file = super::audio::uploadable("a.gsm", frames.into());
    assert_eq!((&file[..4], &file[20..22], &file[48..113]), (&b"RIFF"[..], &[0x31, 0][..], &block[..]));
}

#[test]
fn the_folder_is_private_and_replaces_only_an_earlier_import() {
    let root = tempfile::tempdir().unwrap();
    let (dump, out) = (root.path().join("pbx.sql"), root.path().join("out"));
    std::fs::write(&dump, include_str!("../../../../tests/fuzz/seeds/fusionpbx/copy")).unwrap();
    assert!(Folder::open(root.path(), "a").unwrap_err().why.starts_with("is neither empty"));
    for seed in ["first", "second"] {
        let folder = Folder::open(&out, seed).unwrap();
        let tree = folder.tree(Default::default());
        tree.add(root.path(), "").unwrap();
        folder.write(&crate::convert(System::FusionPbx, &tree, &Options::default()).unwrap(), &tree).unwrap();
        assert_eq!(
            (folder.seed.as_str(), tree.paths().iter().any(|path| path.starts_with("out"))),
            ("first", false)
        );
    }
    let audio = Manifest::read(&out).unwrap().tenants[0].files[0].path.clone();
    let modes = ["", "apply.yaml", "report.md", "import.json", "audio", &audio]
        .map(|name| out.join(name).metadata().unwrap().permissions().mode() & 0o777);
    assert_eq!((modes, out.read_dir().unwrap().count()), ([0o700, 0o600, 0o600, 0o600, 0o700, 0o600], 5));
}
