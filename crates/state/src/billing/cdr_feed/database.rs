//! The URL and the table name of a CDR feed to PostgreSQL.

use tandem_callflow::{Reason, reason};

use crate::bounds::{URI_MAX, excerpt};
use crate::config::ValidationError;

const SCHEMES: [&str; 2] = ["postgres://", "postgresql://"];
const DEFAULT_PORT: u16 = 5432;
/// PostgreSQL truncates a longer identifier.
const IDENTIFIER_MAX: usize = 63;

/// The parts of `postgres://USER@HOST:PORT/DATABASE?sslmode=MODE`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DatabaseUrl {
    pub user: String,
    /// A host name, or an IP address without brackets.
    pub host: String,
    pub port: u16,
    pub database: String,
    pub ssl_mode: SslMode,
}

/// The values of `sslmode`, with the meaning that they have in libpq.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SslMode {
    /// No TLS.
    Disable,
    /// TLS if the server offers it, with any certificate.
    Prefer,
    /// TLS with any certificate.
    Require,
    /// TLS with a trusted certificate for the host.
    VerifyFull,
}

/// The URL without its scheme, if it names a PostgreSQL server.
pub(super) fn without_scheme(url: &str) -> Option<&str> {
    SCHEMES.iter().find_map(|scheme| url.strip_prefix(scheme))
}

impl DatabaseUrl {
    /// An error never repeats a part of the URL that may be a password.
    pub fn parse(url: &str) -> Result<DatabaseUrl, ValidationError> {
        let rest = without_scheme(url).ok_or_else(malformed)?;
        let (user, rest) = rest.rsplit_once('@').unwrap_or(("", rest));
        if user.contains(':') || url.contains("password=") {
            return Err(wrong(reason!(
                BadUrl,
                "must not contain the password: remove it, and give it in `secret`"
            )));
        }
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (address, database) = rest.split_once('/').unwrap_or((rest, ""));
        let is_plain = url.len() <= URI_MAX && url.bytes().all(|b| b.is_ascii_graphic());
        let (host, port) = host_and_port(address).filter(|_| is_plain).ok_or_else(malformed)?;
        let user = unescape(user).filter(|user| !user.is_empty()).ok_or_else(malformed)?;
        let database = unescape(database).ok_or_else(malformed)?;
        let database = if database.is_empty() { user.clone() } else { database };
        Ok(DatabaseUrl { user, host: host.to_owned(), port, database, ssl_mode: ssl_mode(query)? })
    }
}

fn wrong(why: Reason) -> ValidationError {
    ValidationError::new("url", why)
}

fn malformed() -> ValidationError {
    wrong(reason!(
        BadUrl,
        "must have the form postgres://USER@HOST:PORT/DATABASE, where the port is optional"
    ))
}

fn host_and_port(address: &str) -> Option<(&str, u16)> {
    let (host, port) = match address.rsplit_once(':').filter(|_| !address.ends_with(']')) {
        Some((host, port)) => (host, port.parse().ok().filter(|port| *port > 0)?),
        None => (address, DEFAULT_PORT),
    };
    if let Some(inner) = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')) {
        return inner.parse::<std::net::Ipv6Addr>().is_ok().then_some((inner, port));
    }
    let is_name = !host.is_empty() && host.bytes().all(|b| b.is_ascii_alphanumeric() || b"-._".contains(&b));
    is_name.then_some((host, port))
}

/// Decodes `%XX` escapes.
fn unescape(text: &str) -> Option<String> {
    let mut parts = text.split('%');
    let mut bytes = parts.next()?.as_bytes().to_vec();
    for part in parts {
        let (digits, rest) = part.split_at_checked(2)?;
        bytes.push(u8::from_str_radix(digits, 16).ok()?);
        bytes.extend_from_slice(rest.as_bytes());
    }
    String::from_utf8(bytes).ok().filter(|text| !text.contains(char::is_control))
}

fn ssl_mode(query: &str) -> Result<SslMode, ValidationError> {
    let mut mode = SslMode::Prefer;
    for pair in query.split('&').filter(|pair| !pair.is_empty()) {
        mode = match pair.split_once('=').unwrap_or((pair, "")) {
            ("sslmode", "disable") => SslMode::Disable,
            ("sslmode", "prefer") => SslMode::Prefer,
            ("sslmode", "require") => SslMode::Require,
            ("sslmode", "verify-full") => SslMode::VerifyFull,
            ("sslmode", _) => {
                return Err(wrong(reason!(
                    BadUrl,
                    "must have `sslmode` disable, prefer, require or verify-full"
                )));
            }
            (name, _) => {
                return Err(wrong(reason!(
                    BadUrl,
                    "has the parameter {:?}, but only `sslmode` is supported; the feed has the fields `table` and `ca`",
                    excerpt(name)
                )));
            }
        };
    }
    Ok(mode)
}

/// Accepts `table` and `schema.table`. Such names are safe in SQL, and mean the same with and without quotes.
pub(super) fn check_table(table: &str) -> Result<(), ValidationError> {
    let is_identifier = |name: &str| {
        let is_plain = name.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_');
        is_plain
            && (1..=IDENTIFIER_MAX).contains(&name.len())
            && !name.starts_with(|c: char| c.is_ascii_digit())
    };
    if table.splitn(2, '.').all(is_identifier) {
        return Ok(());
    }
    let why = reason!(
        BadName as expects(example = "cdrs"),
        "must be a name such as {example} or billing.cdrs, in lower-case letters, digits and `_`"
    );
    Err(ValidationError::new("table", why))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn why(url: &str) -> String {
        DatabaseUrl::parse(url).unwrap_err().why.to_string()
    }

    #[test]
    fn a_url_gives_its_parts_and_the_defaults_of_libpq() {
        let full =
            DatabaseUrl::parse("postgresql://a%40b@[2001:db8::1]:6432/c%20d?sslmode=verify-full").unwrap();
        assert_eq!((&*full.user, &*full.host, full.port), ("a@b", "2001:db8::1", 6432));
        assert_eq!((&*full.database, full.ssl_mode), ("c d", SslMode::VerifyFull));
        let short = DatabaseUrl::parse("postgres://tandem@db.example").unwrap();
        assert_eq!((short.port, &*short.database, short.ssl_mode), (5432, "tandem", SslMode::Prefer));
        assert_eq!(DatabaseUrl::parse("postgres://tandem@[::1]/cdrs").unwrap().host, "::1");
    }

    #[test]
    fn a_password_in_the_url_is_refused_and_not_repeated() {
        for url in
            ["postgres://u:hunter2@db/x", "postgres://u:hunter2/?@@db", "postgres://u@db?password=hunter2"]
        {
            assert_eq!(why(url), "must not contain the password: remove it, and give it in `secret`");
        }
    }

    #[test]
    fn a_malformed_url_or_an_unknown_parameter_is_refused() {
        for rest in
            ["", "db/x", "u@/x", "u@db:0/x", "u@db:port", "u@a,b/x", "u@db/%0", "u@db/%00", "u@db/a b"]
        {
            assert!(why(&format!("postgres://{rest}")).starts_with("must have the form"), "{rest}");
        }
        assert!(why("postgres://u@db?sslmode=allow").contains("verify-full"));
        assert!(why("postgres://u@db?sslrootcert=ca.pem").contains("\"sslrootcert\""));
    }

    #[test]
    fn a_table_name_cannot_hold_sql() {
        for table in ["cdrs", "billing.cdrs_2", "_"] {
            assert_eq!(check_table(table), Ok(()));
        }
        for table in ["", "CDRs", "a.b.c", "a.", "2a", "a\"; --", &"a".repeat(64)] {
            assert!(check_table(table).is_err(), "{table}");
        }
    }
}
