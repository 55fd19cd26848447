//! Whether a config file fits the role that the join token gave the node.

use std::net::Ipv4Addr;

use tandem_state::Role;

use super::Config;

impl Config {
    /// A warning if the file seems to be written for the other role. Without `[sip]`, SIP is on 127.0.0.1.
    pub(crate) fn role_warning(&self, role: Role) -> Option<&'static str> {
        let has_sip = self.sip_advertise.parse::<Ipv4Addr>().ok() != Some(Ipv4Addr::LOCALHOST);
        match role {
            Role::Witness => has_sip.then_some("this node is a witness, so it ignores [sip] and [rtp]"),
            Role::Full => (!has_sip && self.cluster.ip() != Ipv4Addr::LOCALHOST).then_some(
                "this is a full node, but it directs phones to 127.0.0.1: configure [sip]. For a witness, join \
                 with an empty data directory and a token from `tandem cluster invite --role witness`",
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_for_the_other_role_gets_a_warning() {
        let warns = |more: &str| {
            let config = Config::parse(&format!("[node]\nname = \"n1\"\n{more}"), "/t.toml".into()).unwrap();
            [Role::Full, Role::Witness].map(|role| config.role_warning(role).is_some())
        };
        let witness = "[cluster]\nlisten = \"10.0.2.1:7400\"\n";
        assert_eq!(warns(witness), [true, false]);
        assert_eq!(warns(&format!("{witness}[sip]\nudp = [\"192.0.2.1:5060\"]\n")), [false, true]);
        assert_eq!(warns(""), [false, false], "the default addresses are valid on a single machine");
    }
}
