//! Reads the busy times of Outlook and Exchange Online calendars through Microsoft Graph.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use jiff::civil::{DateTime, Time};
use jiff::tz::TimeZone;
use reqwest::{Method, Url};
use serde_json::Value;
use tandem_state::Counterpart;
use tandem_state::config::MicrosoftApp;
use tandem_state::{ClusterTime, TenantId};

use crate::access_token::{AccessToken, TokenCache, error_code};
use crate::{Egress, RemoteError, Response};

const LOGIN_URL: &str = "https://login.microsoftonline.com";
const GRAPH_URL: &str = "https://graph.microsoft.com";
const TIMEOUT: Duration = Duration::from_secs(20);
const RESPONSE_BYTES_MAX: usize = 1024 * 1024;
const PAGES_MAX: usize = 20;
const DESCRIPTION_CHARS_MAX: usize = 160;
/// The pause after a 429 without `Retry-After`, and the longest pause.
const PAUSE: Duration = Duration::from_secs(60);
const PAUSE_MAX: Duration = Duration::from_secs(3_600);
/// The largest UTC offset. Graph may select all-day events by their dates in another zone than the tenant's.
const OFFSET_MAX_MS: u64 = 14 * 3_600_000;
const THROTTLED: &str = "Microsoft Graph limits the requests; Tandem tries again later";

/// The start and the end of a period.
pub type Period = (ClusterTime, ClusterTime);

/// A mailbox, with the app that may read it.
pub struct Mailbox<'a> {
    pub tenant: TenantId,
    pub app: &'a MicrosoftApp,
    pub address: &'a str,
    /// The time zone of all-day events.
    pub zone: &'a str,
}

impl Mailbox<'_> {
    fn graph_url(&self) -> &str {
        if self.app.graph_url.is_empty() { GRAPH_URL } else { self.app.graph_url.trim_end_matches('/') }
    }

    fn account(&self) -> [&str; 5] {
        let app = self.app;
        [&app.login_url, &app.graph_url, &app.directory_id, &app.client_id, &app.client_secret.0]
    }

    /// The first page of the events around a window. Graph expands series itself. Subjects and attendees are not
    /// requested.
    fn calendar_view(&self, (from, until): Period) -> Result<Url, RemoteError> {
        let invalid = || "the app's `graph_url` is invalid".to_owned();
        let mut url = Url::parse(self.graph_url()).map_err(|_| invalid())?;
        let path = ["v1.0", "users", self.address, "calendarView"];
        url.path_segments_mut().map_err(|()| invalid())?.pop_if_empty().extend(path);
        let from = ClusterTime(from.0.saturating_sub(OFFSET_MAX_MS)).rfc3339();
        let until = until.plus_ms(OFFSET_MAX_MS).rfc3339();
        url.query_pairs_mut()
            .extend_pairs([("startDateTime", from.as_str()), ("endDateTime", until.as_str())])
            .extend_pairs([("$select", "start,end,isAllDay,showAs,isCancelled"), ("$top", "100")]);
        Ok(url)
    }
}

/// A client of Microsoft Graph for all tenants.
pub struct Graph {
    egress: Egress,
    tokens: TokenCache,
    /// The tenants that Graph has asked to pause, and until when.
    paused: Mutex<BTreeMap<TenantId, Instant>>,
}

impl Graph {
    pub fn new(egress: Egress) -> Graph {
        Graph { egress, tokens: TokenCache::default(), paused: Mutex::default() }
    }

    /// The periods within `window` in which the mailbox's owner is busy or out of office. The error is for that owner.
    pub async fn busy_periods(
        &self,
        mailbox: &Mailbox<'_>,
        window: Period,
    ) -> Result<Vec<Period>, RemoteError> {
        let mut url = mailbox.calendar_view(window)?;
        let (mut periods, zone) = (Vec::new(), TimeZone::get(mailbox.zone).unwrap_or(TimeZone::UTC));
        let is_in_window = |(start, end): &Period| *start < window.1 && *end > window.0;
        for _ in 0..PAGES_MAX {
            let page = self.page(mailbox, &url).await?;
            periods.extend(busy_periods_of(&page, &zone)?.into_iter().filter(is_in_window));
            let Some(next) = page.get("@odata.nextLink").and_then(Value::as_str) else { return Ok(periods) };
            // The access token must not go to another server.
            let next = Url::parse(next).ok().filter(|next| next.origin() == url.origin());
            url = next.ok_or("Microsoft Graph names a next page at another server")?;
        }
        Err(format!("the calendar has more than {PAGES_MAX} pages of events around today").into())
    }

    async fn page(&self, mailbox: &Mailbox<'_>, url: &Url) -> Result<Value, RemoteError> {
        if self.paused().contains_key(&mailbox.tenant) {
            return Err(THROTTLED.into());
        }
        let response = self.get(mailbox, url).await;
        let app = Counterpart::of::<MicrosoftApp>(mailbox.tenant, &mailbox.app.name);
        self.egress.report(app, response.as_ref().err().map(|error| error.text.as_str()));
        let response = response?;
        match response.status.as_u16() {
            200 => response.json(),
            403 => {
                Err(failure(&response, "grant the app Calendars.Read for this mailbox, with admin consent"))
            }
            _ => Err(failure(&response, "check the mailbox's address")),
        }
    }

    /// An error concerns the app. A response with 200, 400, 403 or 404 concerns the mailbox.
    async fn get(&self, mailbox: &Mailbox<'_>, url: &Url) -> Result<Response, RemoteError> {
        let token = self.tokens.get(&mailbox.account(), self.log_in(mailbox)).await?;
        let request = self.egress.request(mailbox.tenant, Method::GET, url.as_str())?.bearer_auth(token);
        let response = self.send(mailbox, request.header("Prefer", "outlook.timezone=\"UTC\"")).await?;
        match response.status.as_u16() {
            200 | 400 | 403 | 404 => Ok(response),
            401 => {
                self.tokens.forget(&mailbox.account()).await;
                Err(failure(&response, "grant the app Calendars.Read, with admin consent"))
            }
            _ => Err(failure(&response, "Tandem tries again later")),
        }
    }

    /// The client credentials grant (RFC 6749 section 4.4).
    async fn log_in(&self, mailbox: &Mailbox<'_>) -> Result<AccessToken, RemoteError> {
        let app = mailbox.app;
        let login_url =
            if app.login_url.is_empty() { LOGIN_URL } else { app.login_url.trim_end_matches('/') };
        let url = format!("{login_url}/{}/oauth2/v2.0/token", app.directory_id);
        let scope = format!("{}/.default", mailbox.graph_url());
        let form = [
            ("grant_type", "client_credentials"),
            ("client_id", app.client_id.as_str()),
            ("client_secret", app.client_secret.0.as_str()),
            ("scope", scope.as_str()),
        ];
        let request = self.egress.request(mailbox.tenant, Method::POST, &url)?.form(&form);
        let response = self.send(mailbox, request).await?;
        let body = response.json().unwrap_or_default();
        AccessToken::from_response(response)
            .map_err(|error| format!("{error}; {}", login_advice(&body, &app.client_secret.0)).into())
    }

    /// Sends a request. After a 429, the tenant's requests pause for as long as `Retry-After` says.
    async fn send(
        &self,
        mailbox: &Mailbox<'_>,
        request: reqwest::RequestBuilder,
    ) -> Result<Response, RemoteError> {
        let response = crate::send(request, TIMEOUT, RESPONSE_BYTES_MAX).await;
        let response = response.map_err(|error| error.context("cannot reach Microsoft"))?;
        let pause = match response.status.as_u16() {
            429 => response.retry_after().or(Some(PAUSE)),
            503 => response.retry_after(),
            _ => None,
        };
        let Some(pause) = pause else { return Ok(response) };
        self.paused().insert(mailbox.tenant, Instant::now() + pause.min(PAUSE_MAX));
        Err(response.error(THROTTLED))
    }

    /// The pauses that have not ended.
    fn paused(&self) -> MutexGuard<'_, BTreeMap<TenantId, Instant>> {
        let mut paused = self.paused.lock().unwrap_or_else(PoisonError::into_inner);
        paused.retain(|_, until| *until > Instant::now());
        paused
    }
}

/// Microsoft's own explanation of a failed login, without the secret and the trace IDs that change with each request.
fn login_advice(body: &Value, secret: &str) -> String {
    let description = body.get("error_description").and_then(Value::as_str).unwrap_or_default();
    let description =
        if secret.is_empty() { description.to_owned() } else { description.replace(secret, "***") };
    let line = description.lines().next().unwrap_or_default();
    let sentence = line.split(". ").next().unwrap_or_default().trim().trim_end_matches('.');
    let sentence: String = sentence.chars().filter(|c| !c.is_control()).take(DESCRIPTION_CHARS_MAX).collect();
    if sentence.is_empty() {
        "check the Microsoft app's IDs, and whether its secret has expired".to_owned()
    } else if sentence.starts_with("AADSTS7000215") {
        format!("{sentence}; enter the client secret's value, not its ID")
    } else {
        sentence
    }
}

fn failure(response: &Response, advice: &str) -> RemoteError {
    let body = response.json().unwrap_or_default();
    let code = error_code(body.pointer("/error/code").and_then(Value::as_str).unwrap_or_default());
    response.error(format!("Microsoft Graph responded with {}{code}; {advice}", response.status))
}

fn busy_periods_of(page: &Value, zone: &TimeZone) -> Result<Vec<Period>, RemoteError> {
    let malformed = || RemoteError::from("Microsoft Graph sent a malformed list of events");
    let is_busy = |event: &&Value| {
        let shown = event.get("showAs").and_then(Value::as_str);
        matches!(shown, Some("busy" | "oof")) && event.get("isCancelled") != Some(&Value::Bool(true))
    };
    let events = page.get("value").and_then(Value::as_array).ok_or_else(malformed)?;
    let period = |event: &Value| time(event, "/start/dateTime", zone).zip(time(event, "/end/dateTime", zone));
    events.iter().filter(is_busy).map(|event| period(event).ok_or_else(malformed)).collect()
}

/// Graph writes UTC without an offset. An all-day event has midnight whichever zone was asked for.
fn time(event: &Value, field: &str, zone: &TimeZone) -> Option<ClusterTime> {
    let written: DateTime = event.pointer(field)?.as_str()?.trim_end_matches('Z').parse().ok()?;
    let is_date = event.get("isAllDay") == Some(&Value::Bool(true)) && written.time() == Time::midnight();
    let zone = if is_date { zone.clone() } else { TimeZone::UTC };
    let instant = zone.to_timestamp(written).ok()?;
    Some(ClusterTime(u64::try_from(instant.as_millisecond()).unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn event(shown: &str, is_cancelled: bool) -> Value {
        let at = |time: &str| json!({"dateTime": format!("1970-01-01T{time}.0000000"), "timeZone": "UTC"});
        json!({"showAs": shown, "isCancelled": is_cancelled, "start": at("00:00:01"), "end": at("00:01:00")})
    }

    #[test]
    fn only_busy_and_out_of_office_events_that_take_place_count() {
        let shown = ["busy", "oof", "free", "tentative", "workingElsewhere"].map(|shown| event(shown, false));
        let page = json!({"value": shown.into_iter().chain([event("busy", true)]).collect::<Vec<_>>()});
        assert_eq!(
            busy_periods_of(&page, &TimeZone::UTC),
            Ok(vec![(ClusterTime(1_000), ClusterTime(60_000)); 2])
        );
    }

    #[test]
    fn garbage_is_an_error_and_not_a_free_day() {
        for page in [json!([]), json!({"value": 7}), json!({"value": [{"showAs": "busy", "start": "soon"}]})]
        {
            assert!(busy_periods_of(&page, &TimeZone::UTC).is_err(), "{page}");
        }
    }

    #[test]
    fn a_failed_login_quotes_the_first_sentence_of_microsoft_without_the_secret() {
        let advice = |text: &str| login_advice(&json!({"error_description": text}), "s3cret");
        assert_eq!(
            advice(
                "AADSTS7000215: Invalid client secret provided. Ensure the secret is the value. Trace ID: 1"
            ),
            "AADSTS7000215: Invalid client secret provided; enter the client secret's value, not its ID"
        );
        assert_eq!(advice("AADSTS1: s3cret has expired.\r\nTrace ID: 1"), "AADSTS1: *** has expired");
        assert!(advice("").starts_with("check the Microsoft app's IDs"));
    }

    #[test]
    fn a_mailbox_cannot_leave_its_path() {
        let mailbox = Mailbox {
            tenant: TenantId(1),
            app: &MicrosoftApp::default(),
            address: "../a?b#@example.com",
            zone: "UTC",
        };
        let url = mailbox.calendar_view((ClusterTime(0), ClusterTime(1))).unwrap();
        assert_eq!(url.path(), "/v1.0/users/..%2Fa%3Fb%23@example.com/calendarView");
    }

    #[test]
    fn an_all_day_event_lasts_from_midnight_to_midnight_in_the_tenants_zone() {
        let start_and_hours = |zone: &str, is_all_day: bool| {
            let at =
                |day: u8| json!({"dateTime": format!("2027-01-{day}T00:00:00.0000000"), "timeZone": "UTC"});
            let page =
                json!({"value": [{"showAs": "oof", "isAllDay": is_all_day, "start": at(11), "end": at(12)}]});
            let (start, end) = busy_periods_of(&page, &TimeZone::get(zone).unwrap()).unwrap()[0];
            format!(
                "{} for {} h",
                start.rfc3339().split(':').next().unwrap(),
                end.since_ms(start) / 3_600_000
            )
        };
        assert_eq!(start_and_hours("America/Los_Angeles", true), "2027-01-11T08 for 24 h");
        assert_eq!(start_and_hours("Australia/Sydney", true), "2027-01-10T13 for 24 h");
        assert_eq!(start_and_hours("Australia/Sydney", false), "2027-01-11T00 for 24 h");
    }
}
