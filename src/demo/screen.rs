//! The instructions that the demo prints when it is ready.

use super::credentials::Credentials;
use super::layout::Layout;
use crate::output::bold;

/// Builds the instructions. The first line starts with `ready`. `menu` is a number that routes to a call flow.
pub(super) fn ready(layout: &Layout, credentials: &Credentials, menu: Option<&str>, console: &str) -> String {
    let sip: Vec<String> = layout.full_nodes().map(|node| node.sip()).collect();
    let head = format!("ready: {} nodes with a quorum, SIP on {}\n\n", layout.nodes.len(), sip.join(", "));
    head + console
        + &super::sample::logins(credentials)
        + &super::sandbox::paragraph(layout, credentials)
        + &nodes(layout)
        + &phones(layout, credentials, menu)
        + &failures(layout)
        + &inspection_commands(layout)
}

/// The paragraph about the console. `link` logs the reader in.
pub(super) fn console(is_built_in: bool, link: Option<&str>, has_colleague: bool) -> String {
    match link {
        _ if !is_built_in => "This binary has no web console, because it was built without Node.js.\n  \
            To get the console, install Node.js 20 or later and build again.\n\n"
            .to_owned(),
        Some(link) if !has_colleague => format!("console  {link}\n  Open it once in a browser.\n\n"),
        Some(link) => {
            format!(
                "console  {link}\n  Open it once in a browser: it rings, and a colleague talks to you.\n\n"
            )
        }
        None => String::new(),
    }
}

fn nodes(layout: &Layout) -> String {
    let rows = layout.nodes.iter().map(|node| {
        let none = || "none (witness)".to_owned();
        let (sip, media) = if node.is_witness() { (none(), none()) } else { (node.sip(), node.media()) };
        let api = node.api_url();
        format!("  {:<4} {:<5} {sip:<20} {api:<24} {media}\n", node.name, node.site)
    });
    let head = format!(
        "  {:<4} {:<5} {:<20} {:<24} {}\n",
        "node", "site", "SIP (UDP, TCP)", "HTTP API", "media (RTP)"
    );
    bold("What runs where") + "\n" + &head + &rows.collect::<String>() + "\n"
}

fn phones(layout: &Layout, credentials: &Credentials, menu: Option<&str>) -> String {
    let proxies: Vec<String> = layout.full_nodes().map(|node| node.sip()).collect();
    let all = format!("  All logins: {}\n\n", layout.dir.join("credentials.json").display());
    let current =
        credentials.extensions.iter().filter(|login| !credentials.outdated.contains(&login.address()));
    let shown: Vec<_> = current.take(2).collect();
    let logins = shown.iter().zip(&proxies).map(|(login, proxy)| {
        let (number, domain, password) = (&login.number, &login.domain, &login.password);
        format!("  sip:{number}@{domain}  user {number}  password {password}  outbound proxy {proxy}\n")
    });
    let logins = logins.collect::<String>();
    let call = match shown.as_slice() {
        [from, to] => {
            format!("  then dial {} from {}; they may register at different nodes.\n", to.number, from.number)
        }
        _ => "  no extension with a known password\n".to_owned(),
    };
    let menu = menu.map(|number| format!("  Dial {number} for a menu.\n")).unwrap_or_default();
    bold("Point two softphones at it") + "\n" + &logins + &call + &menu + &all
}

fn failures(layout: &Layout) -> String {
    let Some(last) = layout.full_nodes().last() else { return String::new() };
    let (name, pid, config) = (&last.name, last.pid_file(), last.config());
    bold("Kill a node, start it again")
        + &format!(
            "\n  kill -9 $(cat {})\n  tandem node run --config {} &\n",
            pid.display(),
            config.display()
        )
        + &format!(
            "  The other nodes continue without {name}. After its restart, it rejoins and catches up.\n\n"
        )
}

fn inspection_commands(layout: &Layout) -> String {
    let credentials = layout.dir.join("credentials.json");
    let apis: Vec<String> = layout.nodes.iter().map(|node| node.api_url()).collect();
    let first = apis.first().cloned().unwrap_or_default();
    let program =
        std::env::current_exe().ok().and_then(|program| Some(program.parent()?.display().to_string()));
    let path = program.map(|folder| format!("\n  export PATH={folder}:$PATH")).unwrap_or_default();
    let token = format!("sed -n 's/.*\"admin_token\": *\"\\([^\"]*\\)\".*/\\1/p' {}", credentials.display());
    bold("Inspect the cluster from another terminal")
        + &path
        + &format!("\n  export TANDEM_API={}\n  export TANDEM_TOKEN=$({token})\n", apis.join(","))
        + "  tandem cluster status --watch\n  tandem registrations\n  tandem calls\n  tandem cdrs --layout classic\n"
        + &format!("  curl -s -H \"Authorization: Bearer $TANDEM_TOKEN\" {first}/v1/calls\n")
        + &format!("  curl -sN -H \"Authorization: Bearer $TANDEM_TOKEN\" {first}/v1/events\n")
        + &format!("  curl -s {first}/metrics | grep ^tandem_\n\n")
        + "Ctrl-C ends calls and stops all nodes; the data is kept.\n"
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::{DemoArgs, DemoLayout};
    use crate::demo::credentials::Login;
    use crate::testing::Scratch;

    #[test]
    fn a_binary_without_a_console_says_so_and_shows_no_link() {
        let text = console(false, Some("http://127.0.0.1:8080/#link=x"), true);
        assert!(
            text.contains("no web console") && text.contains("Node.js") && !text.contains("#link"),
            "{text}"
        );
    }

    #[test]
    fn the_first_line_says_ready_and_the_rest_what_a_newcomer_needs() {
        let dir = Scratch::new();
        let args = DemoArgs {
            dir: dir.path().to_owned(),
            layout: DemoLayout::TwoPlusOne,
            file: None,
            sample_data: false,
            sandbox: false,
            write_sample_history: false,
            no_people: false,
            no_fast_detection: false,
            subnet: "127.0.0".into(),
            public: None,
        };
        let layout = Layout::of(&args).unwrap();
        let login = |number: &str| Login {
            tenant: "acme".into(),
            domain: "acme.example".into(),
            number: number.into(),
            password: "secret".into(),
        };
        let credentials = Credentials {
            admin_token: "hidden".into(),
            extensions: vec![login("101"), login("102")],
            ..Credentials::default()
        };
        let screen = ready(
            &layout,
            &credentials,
            Some("600"),
            &console(true, Some("http://127.0.0.1:8080/#link=x"), true),
        );
        assert!(screen.starts_with("ready: 3 nodes with a quorum, SIP on 127.0.0.1:5060, 127.0.0.2:5060"));
        let second = "sip:102@acme.example  user 102  password secret  outbound proxy 127.0.0.2:5060";
        assert!(screen.contains(second), "{screen}");
        assert!(screen.contains("export TANDEM_API=http://127.0.0.1:8080,http://127.0.0.2:8080"));
        assert!(screen.contains("\n  Dial 600 for a menu"));
        assert!(screen.contains("\nconsole  http://127.0.0.1:8080/#link=x\n"));
        assert!(!screen.contains("hidden"));
    }
}
