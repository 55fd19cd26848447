//! Kamailio as a registering client. Like many gateways, it reads only the first challenge and supports only MD5. Its
//! first attempt fails, and its retry succeeds.

use crate::support::demo::Demo;
use crate::support::proxy::kamailio;
use std::net::SocketAddrV4;

/// The columns of Kamailio's `uacreg` table, and that table's version.
const COLUMNS: &str = "id(int,auto) l_uuid(string) l_username(string) l_domain(string) r_username(string) \
    r_domain(string) realm(string) auth_username(string) auth_password(string) auth_ha1(string,null) \
    auth_proxy(string) \
    expires(int) flags(int) reg_delay(int) contact_addr(string,null) socket(string,null)\n";
const VERSIONS: &str = "id(int,auto) table_name(string) table_version(int)\n1:uacreg:5\n";

#[test]
fn a_client_that_supports_only_md5_registers() {
    let demo = Demo::start();
    let account = demo.account();
    let (number, domain, password) = (&account.number, &account.domain, &account.password);
    let proxy = format!("sip\\:{}", demo.sip(1).to_string().replace(':', "\\:"));
    let row = format!(
        "1:gateway:{number}:gateway:{number}:{domain}:{domain}:{number}:{password}::{proxy}:60:0:0::\n"
    );
    let dir = demo.dir.join("gateway");
    std::fs::create_dir_all(&dir).expect("a folder");
    std::fs::write(dir.join("uacreg"), format!("{COLUMNS}{row}")).expect("its account");
    std::fs::write(dir.join("version"), VERSIONS).expect("its table of versions");

    let config_text = include_str!("../../data/gateway.cfg")
        .replace("@LISTEN@", &SocketAddrV4::new(demo.host(), 5060).to_string())
        .replace("@TABLES@", &dir.to_string_lossy());
    let _gateway = kamailio(&dir, &config_text);
    demo.await_registrations(2, &account, 1);
}
