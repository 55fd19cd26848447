//! A feed's connection to PostgreSQL. The CDR's ID is the table's primary key, so a repeated batch adds no row.

mod tls;

use std::error::Error as _;
use std::time::Duration;

use serde_json::Value;
use tandem_billing::cdr::CdrView;
use tandem_integrations::{Egress, ErrorKind, RemoteError};
use tandem_state::TenantId;
use tandem_state::config::{CdrFeed, DatabaseUrl};
use tokio::task::JoinHandle;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Config, NoTls};

/// Bounds the login, and each batch.
const TIMEOUT: Duration = Duration::from_secs(20);
/// The server gives up first, so that abandoned statements do not pile up behind a lock. The feed's position advances
/// after the commit, so the commit must be durable whatever the server's default is.
const BEGIN: &str = "BEGIN; SET LOCAL statement_timeout = '15s'; \
    SELECT set_config('synchronous_commit', 'on', true) WHERE current_setting('synchronous_commit') = 'off'";

/// Each column with its type, and the field of the CDR's JSON that fills it. The column `cdr` holds all of that JSON.
const COLUMNS: [(&str, &str, &str); 22] = [
    ("id", "text", "id"),
    ("call_id", "text", "call"),
    ("interaction_id", "text", "interaction"),
    ("tenant", "text", "tenant"),
    ("direction", "text", "direction"),
    ("from_number", "text", "from"),
    ("from_name", "text", "from_name"),
    ("to_number", "text", "to"),
    ("to_name", "text", "to_name"),
    ("started_at", "timestamptz", "start"),
    ("answered_at", "timestamptz", "answer"),
    ("ended_at", "timestamptz", "end"),
    ("duration_s", "bigint", "duration_s"),
    ("billed_s", "bigint", "billed_s"),
    ("status", "text", "status"),
    ("cause", "text", "cause"),
    ("sip_code", "integer", "sip_code"),
    ("trunk", "text", "trunk"),
    ("cost", "numeric", "cost"),
    ("currency", "text", "currency"),
    ("carrier_cost", "numeric", "carrier_cost"),
    ("carrier_currency", "text", "carrier_currency"),
];

/// An open connection whose table exists. After an error other than a rejection, drop it.
pub(super) struct Database {
    client: Client,
    insert: String,
    _socket: SocketTask,
}

/// Closes the socket when it is dropped, even if the server has not answered.
struct SocketTask(JoinHandle<()>);

impl Drop for SocketTask {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Database {
    /// Logs in, and creates the feed's table if it does not exist.
    pub(super) async fn open(egress: &Egress, feed: &CdrFeed) -> Result<Database, RemoteError> {
        within_timeout(async {
            let database = Database::connect(egress, feed).await?;
            database.check_encoding().await?;
            database.ensure_table(&quoted(&feed.table)).await.map_err(describe)?;
            Ok(database)
        })
        .await
    }

    async fn connect(egress: &Egress, feed: &CdrFeed) -> Result<Database, RemoteError> {
        let url = DatabaseUrl::parse(&feed.url).map_err(|error| error.why.to_string())?;
        let tcp = egress.connect(TenantId::PROVIDER, &url.host, url.port).await;
        let tcp = tcp.map_err(|error| error.context("cannot connect to the database"))?;
        let stream = tls::negotiate(tcp, &url, &feed.ca).await?;
        let mut config = Config::new();
        config.user(&url.user).dbname(&url.database).application_name("tandem");
        if !feed.secret.is_none() {
            config.password(&feed.secret.0);
        }
        let (client, connection) = config.connect_raw(stream, NoTls).await.map_err(describe)?;
        // The client's next request fails if the connection has ended.
        let socket = SocketTask(tokio::spawn(async move { drop(connection.await) }));
        Ok(Database { client, insert: insert_statement(&quoted(&feed.table)), _socket: socket })
    }

    /// In another encoding, the first caller's name that it cannot store would stop the feed. `SQL_ASCII` stores any.
    async fn check_encoding(&self) -> Result<(), RemoteError> {
        let query = "SELECT 1 WHERE current_setting('server_encoding') IN ('UTF8', 'SQL_ASCII')";
        if self.client.query_typed(query, &[]).await.map_err(describe)?.is_empty() {
            return Err("the database does not use UTF-8: create one with ENCODING 'UTF8'".into());
        }
        Ok(())
    }

    /// `CREATE TABLE IF NOT EXISTS` alone would need the right to create tables even if the table exists.
    async fn ensure_table(&self, table: &str) -> Result<(), tokio_postgres::Error> {
        let query = "SELECT 1 WHERE to_regclass($1) IS NOT NULL";
        if self.client.query_typed(query, &[(&table, Type::TEXT)]).await?.is_empty() {
            self.client.batch_execute(&format!("{BEGIN}; {}; COMMIT", create_statement(table))).await?;
        }
        // An empty batch reveals missing rights and columns before the first call.
        self.commit("[]").await
    }

    pub(super) fn is_open(&self) -> bool {
        !self.client.is_closed()
    }

    /// Returns once the CDRs are committed.
    pub(super) async fn insert(&self, cdrs: &[CdrView]) -> Result<(), RemoteError> {
        let mut json = serde_json::to_value(cdrs).map_err(|error| error.to_string())?;
        replace_nul(&mut json);
        let json = json.to_string();
        within_timeout(async {
            let result = self.commit(&json).await.map_err(describe);
            if result.as_ref().is_err_and(RemoteError::is_rejected) {
                self.client.batch_execute("ROLLBACK").await.map_err(describe)?;
            }
            result
        })
        .await
    }

    /// Uses no prepared statement and no session setting, so that a pooler may stand in between.
    async fn commit(&self, json: &str) -> Result<(), tokio_postgres::Error> {
        self.client.batch_execute(BEGIN).await?;
        self.client.query_typed(&self.insert, &[(&json, Type::TEXT)]).await?;
        self.client.batch_execute("COMMIT").await
    }
}

async fn within_timeout<T>(work: impl Future<Output = Result<T, RemoteError>>) -> Result<T, RemoteError> {
    let text = format!("the database did not answer within {} s", TIMEOUT.as_secs());
    let late = |_| RemoteError::new(ErrorKind::OutcomeUnknown, text);
    tokio::time::timeout(TIMEOUT, work).await.map_err(late)?
}

/// A valid name has no quotes, but it may be a keyword.
fn quoted(table: &str) -> String {
    format!("\"{}\"", table.replace('.', "\".\""))
}

fn create_statement(table: &str) -> String {
    let columns = COLUMNS.map(|(name, kind, _)| format!("{name} {kind}")).join(", ");
    format!(
        "CREATE TABLE {table} ({columns}, cdr jsonb NOT NULL, PRIMARY KEY (id)); CREATE INDEX ON {table} (started_at)"
    )
}

fn insert_statement(table: &str) -> String {
    let names = COLUMNS.map(|(name, ..)| name).join(", ");
    let values = COLUMNS.map(|(_, kind, field)| format!("(one->>'{field}')::{kind}")).join(", ");
    format!(
        "INSERT INTO {table} ({names}, cdr) SELECT {values}, one FROM jsonb_array_elements($1::jsonb) AS one \
         ON CONFLICT (id) DO NOTHING"
    )
}

/// PostgreSQL cannot store U+0000, and one caller's name with it would stop the feed for good.
fn replace_nul(json: &mut Value) {
    match json {
        Value::String(text) if text.contains('\0') => *text = text.replace('\0', "\u{fffd}"),
        Value::Array(items) => items.iter_mut().for_each(replace_nul),
        Value::Object(fields) => fields.values_mut().for_each(replace_nul),
        _ => {}
    }
}

/// Leaves out the server's `DETAIL`, which can quote a CDR.
fn describe(error: tokio_postgres::Error) -> RemoteError {
    let kind = match error.code().and_then(|state| state.code().get(..2)) {
        // The SQLSTATE classes for bad data and for a violated constraint.
        Some("22" | "23") => ErrorKind::Rejected,
        Some(_) => ErrorKind::Retry,
        None => ErrorKind::OutcomeUnknown,
    };
    let text: String = match (error.as_db_error(), error.source().map(ToString::to_string)) {
        (Some(refusal), _) => format!("the database refused: {}", refusal.message()),
        (None, Some(cause)) if cause == "password missing" => {
            "the database asks for a password: set `secret`".into()
        }
        (None, Some(cause)) => format!("the connection to the database failed: {cause}"),
        (None, None) => format!("the connection to the database failed: {error}"),
    };
    RemoteError::new(kind, text)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_column_is_filled_from_a_field_of_the_cdr() {
        let carrier = Some(String::new());
        let cdr = CdrView { carrier_cost: carrier.clone(), carrier_currency: carrier, ..CdrView::default() };
        let json = serde_json::to_value(cdr).unwrap();
        for (_, _, field) in COLUMNS {
            assert!(json.get(field).is_some(), "{field}");
        }
    }

    #[test]
    fn a_nul_character_is_replaced_at_any_depth() {
        let mut json = json!([{"from_name": "a\0b", "carriers": [{"trunk": "\\u0000\0"}], "attempt": 1}]);
        replace_nul(&mut json);
        let expected =
            json!([{"from_name": "a\u{fffd}b", "carriers": [{"trunk": "\\u0000\u{fffd}"}], "attempt": 1}]);
        assert_eq!(json, expected);
    }
}
