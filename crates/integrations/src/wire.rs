//! Reads loosely typed JSON and writes multipart bodies, for the APIs of suppliers and redirect services.

pub(crate) use base16ct::lower::encode_string as hex;
use reqwest::RequestBuilder;
use reqwest::header::CONTENT_TYPE;
use ring::digest::{SHA256, digest};
use serde_json::Value;
use tandem_state::ClusterTime;

/// The string at a JSON pointer, or an empty one.
pub(crate) fn text<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// The string or number at a JSON pointer, as text.
pub(crate) fn scalar(value: &Value, pointer: &str) -> String {
    match value.pointer(pointer) {
        Some(Value::Number(number)) => number.to_string(),
        _ => text(value, pointer).to_owned(),
    }
}

/// The array at a JSON pointer, or an empty one.
pub(crate) fn items<'a>(value: &'a Value, pointer: &str) -> &'a [Value] {
    value.pointer(pointer).and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default()
}

pub(crate) fn flag(value: &Value, pointer: &str) -> Option<bool> {
    value.pointer(pointer).and_then(Value::as_bool)
}

/// The time at a JSON pointer. A time without an offset is in UTC.
pub(crate) fn time(value: &Value, pointer: &str) -> Option<ClusterTime> {
    let written = text(value, pointer);
    let in_utc = || jiff::tz::Offset::UTC.to_timestamp(written.parse().ok()?).ok();
    let stamp = written.parse::<jiff::Timestamp>().ok().or_else(in_utc)?;
    u64::try_from(stamp.as_millisecond()).ok().map(ClusterTime)
}

/// Removes the null and empty fields of an object at all levels, because the APIs validate each field that is present.
pub(crate) fn without_blanks(value: Value) -> Value {
    let is_blank =
        |value: &Value| value.is_null() || value == "" || value.as_object().is_some_and(|map| map.is_empty());
    match value {
        Value::Object(fields) => {
            let fields = fields.into_iter().map(|(name, value)| (name, without_blanks(value)));
            Value::Object(fields.filter(|(_, value)| !is_blank(value)).collect())
        }
        Value::Array(values) => values.into_iter().map(without_blanks).collect(),
        other => other,
    }
}

pub(crate) fn sha256(bytes: &[u8]) -> String {
    hex(digest(&SHA256, bytes).as_ref())
}

/// The file of a multipart body.
pub(crate) struct FilePart<'a> {
    pub(crate) field: &'a str,
    pub(crate) name: &'a str,
    pub(crate) media_type: &'a str,
    pub(crate) bytes: &'a [u8],
}

/// Sets a `multipart/form-data` body (RFC 7578) of text fields and one file.
pub(crate) fn multipart(
    request: RequestBuilder,
    fields: &[(&str, &str)],
    file: &FilePart<'_>,
) -> RequestBuilder {
    // A file cannot contain its own digest.
    let boundary = sha256(file.bytes);
    let start = format!("--{boundary}\r\nContent-Disposition: form-data; name=");
    let mut parts: Vec<String> =
        fields.iter().map(|(name, value)| format!("{start}\"{name}\"\r\n\r\n{value}\r\n")).collect();
    let (FilePart { field, media_type, bytes, .. }, name) = (file, file.name.replace(['"', '\\'], "_"));
    parts.push(format!("{start}\"{field}\"; filename=\"{name}\"\r\nContent-Type: {media_type}\r\n\r\n"));
    let body = [parts.concat().as_bytes(), *bytes, format!("\r\n--{boundary}--\r\n").as_bytes()].concat();
    request.header(CONTENT_TYPE, format!("multipart/form-data; boundary={boundary}")).body(body)
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tandem_transport::http::{HttpClient, Policy};

    use super::*;

    #[test]
    fn times_are_read_with_an_offset_or_in_utc() {
        for written in
            ["1970-01-02T00:00:00Z", "1970-01-02T01:00:00+01:00", "1970-01-02T00:00:00", "1970-01-02"]
        {
            assert_eq!(time(&json!({"at": written}), "/at"), Some(ClusterTime(86_400_000)), "{written}");
        }
        assert_eq!(time(&json!({"at": null}), "/at"), None);
    }

    #[test]
    fn blank_fields_are_removed_at_all_levels() {
        let body = json!({"a": "", "b": {"c": null}, "d": [{"e": "", "f": false}]});
        assert_eq!(without_blanks(body), json!({"d": [{"f": false}]}));
    }

    #[test]
    fn a_multipart_body_has_its_fields_and_its_file() {
        let file = FilePart { field: "File", name: "a\".pdf", media_type: "application/pdf", bytes: b"%PDF" };
        let request = HttpClient::default()
            .request(Policy::Provider, reqwest::Method::POST, "http://127.0.0.1/")
            .unwrap();
        let request = multipart(request, &[("kind", "bill")], &file).build().unwrap();
        let body = String::from_utf8_lossy(request.body().unwrap().as_bytes().unwrap())
            .replace(&sha256(b"%PDF"), "B");
        let expected = "--B\r\nContent-Disposition: form-data; name=\"kind\"\r\n\r\nbill\r\n\
            --B\r\nContent-Disposition: form-data; name=\"File\"; filename=\"a_.pdf\"\r\n\
            Content-Type: application/pdf\r\n\r\n%PDF\r\n--B--\r\n";
        assert_eq!(body, expected);
    }
}
