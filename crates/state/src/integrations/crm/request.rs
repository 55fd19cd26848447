//! One step of a CRM template: an HTTP request, and the variables that its response sets.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;
use tandem_encoding::Record;
use utoipa::ToSchema;

/// The HTTP method of a CRM request: `GET`, `POST`, `PUT` or `PATCH`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum CrmMethod {
    #[default]
    #[n(1)]
    Get,
    #[n(2)]
    Post,
    #[n(3)]
    Put,
    #[n(4)]
    Patch,
}

/// One step of a CRM template. Its texts can have placeholders such as `{{number}}`, whose values are escaped for the
/// place where they stand.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CrmRequest {
    /// Only when. The step runs only if all of these variables have a value. Example: `["id"]`.
    #[n(1)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub when: Vec<String>,
    /// Unless. The step is skipped if one of these variables has a value. Example: `["logged"]`.
    #[n(2)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unless: Vec<String>,
    /// Method. The request's HTTP method.
    #[n(3)]
    pub method: CrmMethod,
    /// Path. Follows the CRM's URL, or is a whole URL. A step without a path only sets variables.
    /// Example: `"/api/contacts"`.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub path: String,
    /// Query. The URL's parameters. Empty ones are left out. Example: `{"phone":"{{number}}"}`.
    #[n(5)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub query: BTreeMap<String, String>,
    /// Headers. Further request headers. Empty ones are left out. Example: `{"Accept":"application/json"}`.
    #[n(6)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    /// JSON body. Its strings can have placeholders. A member whose string becomes empty is left out.
    /// Example: `{"phone":"{{number}}"}`.
    #[n(7)]
    #[serde(skip_serializing_if = "JsonText::is_empty")]
    #[schema(value_type = Value)]
    pub json: JsonText,
    /// Form body. Sent as `application/x-www-form-urlencoded`, in place of `json`. Example: `{}`.
    #[n(8)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub form: BTreeMap<String, String>,
    /// Ignored statuses. HTTP error statuses that count as an empty response. Example: `[404]`.
    #[n(9)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ignore: Vec<u32>,
    /// Records. The JSON path of a list in the response, or `$` if the response is the list. `read` then applies to
    /// its first record that passes `phones`. Example: `"results"`.
    #[n(10)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub records: String,
    /// Phone fields. JSON paths within a record, one of which must hold the number in some spelling. They weed out the
    /// false hits of a loose search. Example: `["phone","mobile"]`.
    #[n(11)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub phones: Vec<String>,
    /// Read. The variables to take from the response, each with its JSON path. Example: `{"name":"full_name"}`.
    #[n(12)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub read: BTreeMap<String, String>,
    /// Required variables. The step fails unless the response has set these. Example: `[]`.
    #[n(13)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub require: Vec<String>,
    /// Set. The variables to compute last, each from a text. Example: `{"link":"{{url}}/contacts/{{id|url}}"}`.
    #[n(14)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub set: BTreeMap<String, String>,
}

/// A JSON value that is stored as its text. `null` is stored as the empty text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct JsonText(String);

impl JsonText {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn value(&self) -> Value {
        serde_json::from_str(&self.0).unwrap_or_default()
    }
}

impl Serialize for JsonText {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.value().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for JsonText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<JsonText, D::Error> {
        let value = Value::deserialize(deserializer)?;
        Ok(JsonText(if value.is_null() { String::new() } else { value.to_string() }))
    }
}
